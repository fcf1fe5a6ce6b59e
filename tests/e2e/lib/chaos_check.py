# SPDX-License-Identifier: Apache-2.0
"""Compares the trace of one client with the history that a node has stored.

Each event is {"id": ID}, and a handler adds "user" in the namespace `signed`.
A trace is a list of records in the order in which the application saw them.
These types count, and the others only explain a failure:

    publish    id, channel; `queue` if call order is promised among publishes
               with that value
    owner      id, users: the users as whom the event may be stored
    acked      id, identifiers
    subscribe  reader, channels; `all` if it replays from the beginning
    ready      reader
    event      reader, channel, id, identifier
    wrong      text: a fault that the driver has found itself
    done       the driver has finished

The driver waits until each open reader has got an event that was published
after all others. A missing event therefore always shows as one that a later
event has overtaken."""
import collections
import math


class Checker:
    def __init__(self, trace, history, one_node):
        """`history` has the list of stored events for each channel."""
        self.history, self.one_node = history, one_node
        self.records = collections.defaultdict(list)
        for at, record in enumerate(trace):
            self.records[record["type"]].append({**record, "at": at})
        self.published = {r["id"]: r for r in self.records["publish"]}
        self.acked = {r["id"]: r["at"] for r in self.records["acked"]}

    def faults(self):
        yield from (record["text"] for record in self.records["wrong"])
        if not self.records["done"]:
            yield "the run did not finish"
        seen = {r["id"]: r["identifier"] for r in self.records["event"]
                if r["identifier"] and self.one_node}
        for ack in self.records["acked"]:
            if ack["id"] in seen and ack["identifiers"] != [seen[ack["id"]]]:
                yield f"{ack['id']} got the response to another publish"
        for channel in self.history:
            yield from self.check_stored(channel)
        for reader in self.records["subscribe"]:
            yield from self.check_reader(reader)

    def stored(self, channel):
        return [event["id"] for event in self.history[channel]]

    def owed(self, channel, since=-1):
        return {name for name in self.acked
                if self.published[name]["channel"] == channel and
                self.published[name]["at"] > since}

    def precedes(self, first, second):
        """Whether the manual promises this order. `first` is acknowledged."""
        a, b = self.published[first], self.published[second]
        return self.acked[first] < b["at"] or (
            a["at"] < b["at"] and a.get("queue") is not None and
            a["queue"] == b.get("queue"))

    def check_order(self, who, names, owed):
        seen = set()
        for name in names:
            if name in seen:
                yield f"{who} has {name} twice"
            seen.add(name)
            for other in sorted(owed - seen):
                if self.precedes(other, name):
                    how = "before" if other in names else "without"
                    yield f"{who} has {name} {how} {other}"
                    return

    def check_stored(self, channel):
        names, owed = self.stored(channel), self.owed(channel)
        for name in sorted(owed - set(names)):
            yield f"{name} was acknowledged, but is not stored"
        yield from self.check_order("the history", names, owed)
        owners = {r["id"]: r["users"] for r in self.records["owner"]}
        for event in self.history[channel]:
            name = event["id"]
            if (channel.startswith("/signed/") and
                    int(event["user"]) not in owners[name]):
                yield (f"{name} of user {owners[name]} is stored as user "
                       f"{event['user']}")

    def check_reader(self, reader):
        who = reader["reader"]
        since = -1 if reader["all"] else min(
            (r["at"] for r in self.records["ready"] if r["reader"] == who),
            default=math.inf)
        got = collections.defaultdict(list)
        copies = collections.defaultdict(set)
        for event in self.records["event"]:
            if event["reader"] != who:
                continue
            # Two nodes can store one idempotency key under two identifiers, and
            # a reader that moves can get both: edge-cases.md, "Retries".
            known = copies[event["id"]]
            if self.one_node or not known or event["identifier"] in known:
                got[event["channel"]].append(event["id"])
            known.add(event["identifier"])
        for channel, names in got.items():
            if channel not in reader["channels"]:
                yield f"{who} has {names[0]} of another channel"
                continue
            stored = self.stored(channel)
            if unknown := set(names) - set(stored):
                yield f"{who} has {min(unknown)}, which is not stored"
                continue
            yield from self.check_order(who, names, self.owed(channel, since))
            # On one node, concurrent and unacknowledged events have an order.
            first = 0 if reader["all"] else stored.index(names[0])
            for name, wanted in zip(names, stored[first:]):
                if self.one_node and name != wanted:
                    yield f"{who} has {name} where the history has {wanted}"
                    break
