# SPDX-License-Identifier: Apache-2.0
"""The library of the end-to-end tests. Most tests need only these modules:

tap      cases, assertions, waits and the report
node     Node: starts, reloads and stops a node, and runs commands
cluster  Cluster: several nodes
client   the methods with which a Node publishes and reads
reader   Reader: a subscription with its events, gaps and cursor
backend  Backend: an HTTP server for handlers and sinks

stream, http, websocket and sse send and read exact bytes, for tests of the
protocols themselves. Their events are JSON texts. tests/README has an example.
"""
from lib import toolchains

toolchains.guard()
