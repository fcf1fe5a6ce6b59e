# SPDX-License-Identifier: Apache-2.0
"""What a reader gets, according to doc/reference. This module does no I/O.

A reader is a Request. Its messages are tuples:

    ("event", NUMBER, END)  ("gap", REASON, MISSED)  ("live",)  ("end",)

Time is a round of publishes. A cursor or a time is the number of the round
that follows it."""
import dataclasses

WEBSOCKET, STREAM, HISTORY = "websocket", "event stream", "history"
RETAINED, EXPIRED, ERASED = "retained", "retention", "erased"
PAGE_EVENTS = 100  # the default of `limit`


@dataclasses.dataclass
class Event:
    number: int
    round: int
    channel: str
    body: object
    end: bool = False
    state: str = RETAINED  # or the reason of its gap


@dataclasses.dataclass(frozen=True)
class Request:
    route: str
    base: str               # its channels are below this path
    values: bool            # the namespace has keep = latest
    channel: tuple = ("a",)
    start: tuple = (None, None)
    until: bool = False
    filter: dict = None
    notBefore: int = 0
    intervalMs: int = None
    presence: object = None
    resume: bool = False    # it disconnects, and returns a round later
    progress: bool = False
    live: bool = False
    batch: bool = False
    shallow: bool = False
    confirm: bool = None
    raw: bool = False
    name: str = None
    cursors: bool = None
    failover: bool = False
    avoid: str = None
    limit: int = None
    wait: int = None

    @property
    def patterns(self):
        return [f"{self.base}/{name}" for name in self.channel]

    @property
    def has_cursors(self):
        return bool(self.route != WEBSOCKET or self.start[0] or self.until
                    or self.batch)

    @property
    def watches(self):
        return self.presence is True or bool(
            self.presence and self.presence.get("watch", True))

    @property
    def may_get_progress(self):
        return self.has_cursors and bool(
            self.filter or self.progress and not self.until)


def is_refused(r):
    backwards = r.start[0] == "before"
    return bool(
        r.until and r.channel != ("a",)
        or r.presence and r.channel == ("*",)
        or r.values and (r.filter or backwards)
        or not r.values and r.intervalMs is not None
        or backwards and (r.until or r.wait)
        or r.raw and r.batch)


def members(value, name):
    """The values that a filter's name reaches in an event."""
    if not isinstance(value, dict):
        return []
    found = []
    for key, member in value.items():
        if key == name:
            found += member if isinstance(member, list) else [member]
        elif name.startswith(f"{key}."):
            found += members(member, name[len(key) + 1:])
    return found


def matches(conditions, body):
    for name, condition in (conditions or {}).items():
        negated = isinstance(condition, dict)
        listed = condition["not"] if negated else condition
        if any(value in listed for value in members(body, name)) == negated:
            return False
    return True


def is_subscribed(r, event):
    if r.channel != ("*",):
        return event.channel in r.patterns
    parent = event.channel.rpartition("/")[0]
    if r.shallow:
        return parent == r.base
    return f"{parent}/".startswith(f"{r.base}/")


def readable(r, log):
    return [e for e in log if is_subscribed(r, e) and e.round >= r.notBefore]


def passes(r, event):
    return event.state == RETAINED and (event.end
                                        or matches(r.filter, event.body))


def since(events, first_round):
    return [e for e in events if e.round >= first_round]


def unexpired(events):
    return [e for e in events if e.state != EXPIRED]


def last(r, events, count):
    """The events from the `count`th last that passes, or None if fewer do."""
    found = [at for at, event in enumerate(events) if passes(r, event)]
    if len(found) < count:
        return None
    return events[found[-count]:] if count else []


def replayed(r, events):
    """The stored events that the reader's start covers, even if it gets a gap
    or nothing for them."""
    kind, value = r.start
    kept = unexpired(events)
    if kind == "after":
        return since(events, value)
    if kind == "complete":
        return events
    if kind == "before":
        kept = [e for e in kept if e.round < value]
        return last(r, kept, r.limit or PAGE_EVENTS) or kept
    if kind == "cursor" or kind is None and r.route != HISTORY:
        return []
    if kind == "last" and last(r, kept, value) is not None:
        return last(r, kept, value)
    if kind == "last" and not r.until:
        return last(r, kept, sum(passes(r, event) for event in kept))
    if kind == "since" and since(kept, value) != kept:
        return since(kept, value)
    # The reader starts at the oldest retained event.
    expired = [e for e in events if e.state == EXPIRED]
    return events if r.until and expired and not expired[-1].end else kept


def messages(r, events):
    for event in events:
        if event.state != RETAINED:
            yield "gap", event.state, 1
        elif passes(r, event):
            yield "event", event.number, event.end and r.has_cursors
        # The node does not know that an expired event was an end.
        if event.end and r.until and event.state != EXPIRED:
            yield ("end",)
            return


def snapshot(r, events):
    """The first messages of a reader of values, in any order."""
    newest = {event.channel: event for event in events}.values()
    if r.start == ("last", 0):
        return []
    if r.start[0] == "after":
        return since(newest, r.start[1])
    return [e for e in newest if not e.end and e.state == RETAINED]


def with_live(r, replay):
    """`live` follows a replay, but nothing follows `end`."""
    at = len(replay) - (("end",) in replay)
    return replay[:at] + [("live",)] * r.live + replay[at:]


def at_start(r, log):
    """The messages of a reader that starts when `log` is visible."""
    events = readable(r, log)
    if r.values:
        result = list(messages(r, snapshot(r, events)))
    else:
        covered = replayed(r, events)
        result = list(messages(r, covered))
        if r.until and not covered and events and events[-1].end:
            result.append(("end",))
    return with_live(r, result)


def later(r, events):
    """The messages for events that become visible after the reader's start."""
    return list(messages(r, readable(r, events)))


def on_return(r, log, missed):
    """The messages of a reader that resumes, and has missed these events."""
    if r.values and not r.has_cursors:
        return at_start(r, log)
    return with_live(r, later(r, missed))
