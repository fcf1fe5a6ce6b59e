# SPDX-License-Identifier: Apache-2.0
"""Starts nodes and runs the probes that find routes, JSON and metrics.

To cover a new response or output, add a function to the PROBES of the module
that it belongs to. A probe must wait for optional members, so that it records
the same entries in every run."""
import traceback

from lib.backend import Backend
from lib.cluster import Cluster
from lib.control import administered
from lib.node import ONE_SHARD, Node
from surface import (backend_json, client_json, command_json, control_json,
                     explain_json, operations, routes)
from surface.recorder import Recorder

PROBES = [*client_json.PROBES, *backend_json.PROBES, *control_json.PROBES,
          *command_json.PROBES, *explain_json.PROBES, *operations.PROBES,
          *routes.PROBES]
FAILURES = []


def start_node(backend):
    return administered(Node(ONE_SHARD + f"""
        auth {{ publish = [API_KEY, AWS_LAMBDA]
                lambda.url = "{backend.url}/authorizer" }}
        namespace "default" {{}}
        namespace "brief" {{ events_max = 1 }}
        namespace "chat" {{ presence = true }}
        namespace "kept" {{ keep = latest }}
        namespace "weir" {{}}
        namespace "handled" {{
            on_publish.url = "{backend.url}/on_publish"
            on_subscribe.url = "{backend.url}/on_subscribe" }}
        """)).start()


def observe(listed):
    backend = Backend(backend_json.answer)
    recorder = Recorder(start_node(backend), backend, Cluster(2).start(),
                        listed)
    for probe in PROBES:
        try:
            probe(recorder)
        except Exception:
            FAILURES.append(traceback.format_exc())
    return recorder.entries
