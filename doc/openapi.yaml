openapi: 3.1.0
info:
  title: weir HTTP API
  version: '1'
  license: {name: Apache 2.0, identifier: Apache-2.0}
  description: |
    Publish events, read them, and operate a weir cluster. Any node serves the
    whole cluster. `asyncapi.yaml` describes the WebSocket API.

    Later releases add operations and fields, so ignore fields that you do
    not know. A field that ends in `_ms` is a duration or a Unix time in
    milliseconds. HEAD, OPTIONS and conditional requests follow RFC 9110.
    Responses carry `Cache-Control: no-store`, and with CORS `Vary: origin`.
    A boolean in a query can also be `1` or `0`. The operations for events
    respond with 400 to an option that is misspelled or has an unusable value.

    An operation that erases, revokes, closes, skips, deletes or forgets
    responds with 400 if a field is misspelled, has two values or is in the
    query instead of the body. It also refuses the common names of restrictions
    that it lacks, such as `dryRun`, or `ttl` in a revocation.
servers:
  - {url: /, description: The default API}
  - url: /apis/{api}
    description: Another API, which has only `/event`, the paths below it, and
      the operations that need no credential
    variables: {api: {default: default, description: The ID of the API}}
security: [{apiKey: []}, {bearer: []}]
tags:
  - {name: events, description: For applications.}
  - {name: node, description: Health checks and these descriptions.}
  - {name: monitor, description: Needs the permission `monitor` or `admin`.}
  - {name: admin, description: Needs the permission `admin`.}
  - {name: control, description: 'Needs `admin`, and only on `admin.listen`.'}
  - name: appsync
    description: The AWS AppSync operations of the same names, served like
      `control`. AWS defines their fields, and its SDKs have types for them.

paths:
  /event:
    post:
      operationId: publish
      tags: [events]
      summary: Publish events
      description: The events in `successful` are durable. Check `failed` even
        when the status is 200. With `ce-` headers, a body of any content type
        is the data of a binary CloudEvent.
      parameters:
        - name: Idempotency-Key
          in: header
          description: Makes a retry safe. Event number N gets the key `KEY/N`.
            Do not send it twice or with `idempotencyKeys`.
            It covers each channel of a raw publish, and each NDJSON line.
          schema: {$ref: '#/components/schemas/IdempotencyKey'}
        - name: Weir-Pace
          in: header
          description: Delay the publish instead of refusing it with 429.
          schema: {type: boolean}
        - name: Weir-Duplex
          in: header
          description: Send the results of NDJSON lines before the body has
            ended. A proxy that is not full duplex then loses lines.
          schema: {type: boolean}
        - name: channel
          in: query
          description: The channel of a raw publish, NDJSON lines or
            CloudEvents. Only a raw publish can have several. The body cannot
            publish to another channel.
          schema:
            type: array
            maxItems: 1000
            items: {$ref: '#/components/schemas/Channel'}
        - name: raw
          in: query
          description: The body is one event for each `channel`. A `text/*` body
            becomes a string, and any other must be JSON. A result's `index` is
            the position of its channel. Without `channel`, it is refused.
          schema: {type: boolean}
        - name: end
          in: query
          description: Only for NDJSON with `channel`. Ends the stream when the
            body is complete and no line has failed. The response has one more
            line, with `end` or an error.
          schema: {type: boolean}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              anyOf:
                - $ref: '#/components/schemas/Publish'
                - $ref: '#/components/schemas/RawEvent'
            example: {channel: /default/orders, events: ['{"order":17}']}
          application/x-ndjson:
            schema:
              type: string
              description: On each line a `Publish`, or one event if the query
                names a channel. UTF-8 of any length; empty lines, CRLF and a
                byte order mark are accepted.
          text/*:
            schema: {type: string, description: The event of a raw publish.}
          application/cloudevents+json:
            schema: {$ref: '#/components/schemas/CloudEvent'}
          application/cloudevents-batch+json:
            schema:
              type: array
              maxItems: 1000
              items: {$ref: '#/components/schemas/CloudEvent'}
      responses:
        '200':
          description: The result for each event.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PublishResult'}
            application/x-ndjson:
              schema:
                type: string
                description: A `PublishResult` or `Errors` for each line.
        '409':
          description: The node stopped reading an NDJSON body, of which it may
            have published a part. With `Idempotency-Key`, the status is 507 if
            the cause lies with the node.
          content:
            application/x-ndjson:
              schema:
                type: string
                description: The results so far, and `Errors` with the cause.
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
    get:
      operationId: readHistory
      security: [{apiKey: []}, {bearer: []}, {cookie: []}]
      tags: [events]
      summary: Read a page of stored events, or wait for one
      description: Give at most one of `after`, `before`, `last`, `seconds`,
        `since`, `all` and `complete`; the default is `all`. To follow a
        channel, pass each response's `next` as `after`, with `wait`. To read
        backwards, start with `last` and pass each `previous` as `before`.
      parameters:
        - $ref: '#/components/parameters/pattern'
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/last'
        - $ref: '#/components/parameters/seconds'
        - $ref: '#/components/parameters/since'
        - $ref: '#/components/parameters/all'
        - $ref: '#/components/parameters/complete'
        - name: before
          in: query
          description: The last `limit` events up to this cursor. Not with
            `wait` or `until`, nor in a namespace with `keep = latest`.
          schema: {$ref: '#/components/schemas/Cursor'}
        - $ref: '#/components/parameters/until'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/limit'
        - name: wait
          in: query
          description: Seconds to wait if there is no event. The setting
            `limits.history_wait_max` (45) caps it below proxy timeouts.
          schema: {type: integer, minimum: 0, maximum: 60}
      responses:
        '200':
          description: The events, oldest first. A page ends at about 1 MB.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/History'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
    delete:
      operationId: erase
      tags: [events]
      summary: Erase events from every node, for good
      description: Needs the permission `erase` or `admin`. Only the query
        selects events, and a body that might do so is refused.
      parameters:
        - $ref: '#/components/parameters/pattern'
        - name: identifier
          in: query
          description: Only these events. Without any, all events so far.
          schema:
            type: array
            maxItems: 100
            items: {type: string, format: uuid}
      responses:
        '200':
          description: The erasure is stored, and the events are hidden.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erasure'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/erasure:
    get:
      operationId: getErasure
      tags: [events]
      summary: Ask whether erased events have left every disk
      parameters:
        - $ref: '#/components/parameters/pattern'
        - name: id
          in: query
          required: true
          schema: {$ref: '#/components/schemas/HexId'}
      responses:
        '200':
          description: The erasure, with `complete`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erasure'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/recheck:
    post:
      operationId: recheck
      tags: [events]
      summary: Void earlier access decisions, so that nodes ask again
      description: Needs `admin`, or the permission `recheck` for the channel.
        Without a channel, it needs that permission for `*`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: Give either field, or both.
              additionalProperties: false
              minProperties: 1
              properties:
                user: {type: string, minLength: 1}
                channel:
                  type: string
                  description: A channel, a wildcard, or `*` for all.
            example: {user: ann, channel: /default/room}
      responses:
        '200':
          description: The recheck is stored, and in effect on the nodes that
            responded.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Recheck'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/stream:
    get:
      operationId: stream
      tags: [events]
      summary: Receive events as Server-Sent Events
      description: Starts with new events, or at one of `after`, `last`,
        `seconds`, `since`, `all` and `complete`.
      security: [{apiKey: []}, {bearer: []}, {streamToken: []}, {cookie: []}]
      parameters:
        - name: channel
          in: query
          required: true
          description: An event that matches several is sent once.
          schema:
            type: array
            minItems: 1
            maxItems: 16
            items: {$ref: '#/components/schemas/ChannelPattern'}
        - $ref: '#/components/parameters/after'
        - $ref: '#/components/parameters/last'
        - $ref: '#/components/parameters/seconds'
        - $ref: '#/components/parameters/since'
        - $ref: '#/components/parameters/all'
        - $ref: '#/components/parameters/complete'
        - $ref: '#/components/parameters/until'
        - $ref: '#/components/parameters/batch'
        - $ref: '#/components/parameters/filter'
        - name: intervalMs
          in: query
          description: With `keep = latest`, send at most one update of each
            channel in this time. Other namespaces refuse it, even if it is 0.
          schema: {type: integer, minimum: 0, maximum: 60000}
        - name: raw
          in: query
          description: Send only the event, a string as its text and any other
            value as JSON. It excludes `batch`.
          schema: {type: boolean}
        - name: name
          in: query
          description: With `raw`, the `event` field of each event, or `channel`
            for its channel. `open`, `error` and the names of the node's own
            messages are refused.
          schema: {type: string, pattern: '^[A-Za-z0-9_.:-]{0,64}$'}
        - name: live
          in: query
          description: Send `live` when the replay is over.
          schema: {type: boolean}
        - name: progress
          in: query
          description: Send newer cursors on quiet channels.
          schema: {type: boolean}
        - name: cursors
          in: query
          description: Whether a cursor without an event is a `weir/cursor`
            message. By default, it is for a browser.
          schema: {type: boolean}
        - name: failover
          in: query
          description: An isolated node sends `isolation` messages instead of
            closing the stream.
          schema: {type: boolean}
        - $ref: '#/components/parameters/avoid'
        - $ref: '#/components/parameters/avoidHeader'
        - name: Last-Event-ID
          in: header
          description: Acts as `after`, and overrides the query.
          schema: {$ref: '#/components/schemas/EventId'}
        - name: lastEventId
          in: query
          description: For polyfills that cannot send that header. They may
            also name it `Last-Event-ID` or `evs_last_event_id`.
          schema: {$ref: '#/components/schemas/EventId'}
        - name: presence
          in: query
          description: JSON, as `presence` in a WebSocket's `subscribe`.
          schema: {type: string}
      responses:
        '200':
          description: |
            The events. Each `id` is a cursor, and the first marks
            the start. A comment follows at least every 15 seconds. The headers
            `X-Accel-Buffering: no` and `no-transform` stop proxies' buffering.
            With a cookie, `Weir-Expires-In` has the seconds that its token has
            left.

            | `event` | `data` |
            |---|---|
            | None | `Event`, without `cursor` |
            | None, or as `name` says | The event alone, with `raw` |
            | `weir/cursor` | Empty; gives a cursor, see `cursors` |
            | `gap` | `Gap` |
            | `presence` | `Presence` |
            | `events` | `Batch`, with `batch` |
            | `live` | `Live`, with `live` |
            | `isolation` | `Isolation`, with `failover` |
            | `end` | `StreamEnd`, with `until`; or `Errors` for a failure |
          content: {text/event-stream: {}}
        '204':
          description: With `until`, the last event ID was that of a
            `StreamEnd`. An `EventSource` closes.
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/stream.js:
    get:
      operationId: getStreamScript
      tags: [node]
      summary: Get the script that reads an event stream in a page
      security: []
      responses:
        '200':
          description: An ES module.
          content: {text/javascript: {schema: {type: string}}}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/token:
    post:
      operationId: createStreamToken
      tags: [events]
      summary: Exchange a credential for a stream token
      description: The token has the credential's subscribe permissions, and
        opens event streams on any node. An open one outlives it. A query
        parameter that would restrict it, such as channel or ttl, is refused.
      requestBody:
        content:
          application/json:
            schema:
              type: [object, 'null']
              additionalProperties: false
              properties:
                seconds: {type: integer, minimum: 1, maximum: 3600}
            example: {seconds: 300}
      responses:
        '200':
          description: The token, by default for 300 seconds.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/StreamToken'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/presence:
    get:
      operationId: listMembers
      security: [{apiKey: []}, {bearer: []}, {cookie: []}]
      tags: [events]
      summary: List the members of a channel
      parameters:
        - name: channel
          in: query
          required: true
          schema: {$ref: '#/components/schemas/Channel'}
          example: /default/orders
      responses:
        '200':
          description: The members on all nodes.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Presence'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/can:
    get:
      operationId: checkPermission
      tags: [events]
      summary: Ask whether the request's credential allows an operation
      security: [{apiKey: []}, {bearer: []}, {}]
      parameters:
        - name: operation
          in: query
          required: true
          schema:
            type: string
            enum: [connect, monitor, admin, publish, subscribe, history,
                   presence, erase, recheck]
        - name: channel
          in: query
          description: For all operations but `connect`, `monitor` and `admin`.
          schema: {$ref: '#/components/schemas/ChannelPattern'}
      responses:
        '200':
          description: The decision, also for an invalid credential.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Permission'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /event/realtime:
    get:
      operationId: connect
      tags: [events]
      summary: Open a WebSocket, as `asyncapi.yaml` describes
      security: [{apiKey: []}, {bearer: []}, {}]
      parameters:
        - $ref: '#/components/parameters/avoid'
        - $ref: '#/components/parameters/avoidHeader'
      responses:
        '101': {description: The WebSocket is open.}
        '400':
          description: The handshake is malformed.
          content:
            text/plain: {}
            application/json: {schema: {$ref: '#/components/schemas/Errors'}}
        '426':
          description: The request is not a WebSocket handshake of version 13.
          content: {text/plain: {}}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /cluster/urls:
    get:
      operationId: listUrls
      tags: [events]
      summary: List the client URLs of live nodes
      description: Needs any subscribe permission.
      parameters:
        - name: channel
          in: query
          description: If this cell does not serve the channel, the response has
            the URLs of the cells that do, or is a 421 if none is known.
          schema: {$ref: '#/components/schemas/ChannelPattern'}
      responses:
        '200':
          description: The URLs.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Urls'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}

  /livez:
    get:
      operationId: checkLive
      tags: [node]
      summary: Check that the node responds
      security: []
      responses:
        '200': {$ref: '#/components/responses/Health'}
        4XX: {$ref: '#/components/responses/Error'}
  /readyz:
    get:
      operationId: checkReady
      tags: [node]
      summary: Check that the node can serve clients
      security: []
      responses:
        '200': {$ref: '#/components/responses/Health'}
        '503': {$ref: '#/components/responses/Health'}
        4XX: {$ref: '#/components/responses/Error'}
  /readyz/publish:
    get:
      operationId: checkPublishReady
      tags: [node]
      summary: Check that the node can also store publishes
      security: []
      responses:
        '200': {$ref: '#/components/responses/Health'}
        '503': {$ref: '#/components/responses/Health'}
        4XX: {$ref: '#/components/responses/Error'}
  /healthz:
    get:
      operationId: checkHealth
      tags: [node]
      summary: The same as `/readyz`
      security: []
      responses:
        '200': {$ref: '#/components/responses/Health'}
        '503': {$ref: '#/components/responses/Health'}
        4XX: {$ref: '#/components/responses/Error'}
  /openapi.yaml:
    get:
      operationId: getOpenApi
      tags: [node]
      summary: Get this description
      security: []
      responses:
        '200':
          description: OpenAPI 3.1.
          content: {application/yaml: {}}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /asyncapi.yaml:
    get:
      operationId: getAsyncApi
      tags: [node]
      summary: Get the description of the WebSocket API
      security: []
      responses:
        '200':
          description: AsyncAPI 3.
          content: {application/yaml: {}}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}

  /metrics:
    get:
      operationId: getMetrics
      tags: [monitor]
      summary: Get this node's metrics
      responses:
        '200':
          description: The Prometheus text format.
          content: {text/plain: {schema: {type: string}}}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /session:
    get:
      operationId: getSession
      tags: [monitor]
      summary: Describe the request's credential and this node
      responses:
        '200':
          description: The credential and the node.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /cluster:
    get:
      operationId: getCluster
      tags: [monitor]
      summary: Get this node's view of the cluster
      responses:
        '200':
          description: The nodes.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /cluster.txt:
    get:
      operationId: getClusterText
      tags: [monitor]
      summary: Get the same as a table for people
      responses:
        '200':
          description: The table.
          content: {text/plain: {schema: {type: string}}}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /cluster/cells:
    get:
      operationId: listCells
      tags: [monitor]
      summary: List the cells on the control topic, and their problems
      responses:
        '200':
          description: Both lists are empty without a control topic.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CellList'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /cluster/stats:
    get:
      operationId: getStats
      tags: [monitor]
      summary: Get the health of the cluster, and every node's counters
      parameters:
        - name: behind_ms_max
          in: query
          description: A node that is further behind is a problem.
          schema: {type: integer, format: int64, minimum: 1,
                   maximum: 86400000000, default: 30000}
      responses:
        '200':
          description: Counters are cumulative.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Stats'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /catalog:
    get:
      operationId: getCatalog
      tags: [monitor]
      summary: List the APIs with their namespaces and keys
      parameters:
        - $ref: '#/components/parameters/api'
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/page'
      responses:
        '200':
          description: A page of APIs.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Catalog'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /channels:
    get:
      operationId: listChannels
      tags: [monitor]
      summary: List channels with their events and subscribers
      parameters:
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/api'
        - name: order
          in: query
          description: '`rate` lists up to 50 of the busiest, on one page.'
          schema: {type: string, enum: [name, rate], default: name}
        - name: events
          in: query
          description: With `retained`, a list by name omits channels that have
            only expired events and no subscribers.
          schema: {type: string, enum: [stored, retained], default: stored}
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/page'
      responses:
        '200':
          description: A page of channels.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ChannelList'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /connections:
    get:
      operationId: listConnections
      tags: [monitor]
      summary: List WebSockets, event streams and refusals
      parameters:
        - name: state
          in: query
          description: '`ended` is `closed`, `unsubscribed` and `refused`, and
            `all` adds `open`. `paced` lists records of delayed publishes, with
            the limit in `message`.'
          schema:
            type: string
            enum: [open, closed, unsubscribed, refused, paced, ended, all]
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/api'
        - {name: node, in: query, schema: {$ref: '#/components/schemas/HexId'}}
        - name: address
          in: query
          description: An IP address, or a network such as `10.0.0.0/8`.
          schema: {type: string}
        - {name: id, in: query, schema: {type: string, format: uuid}}
        - name: skip
          in: query
          description: With `id`, the number of subscriptions to skip.
          schema: {type: integer, minimum: 0, maximum: 65535}
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/page'
      responses:
        '200':
          description: A page of records, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ConnectionList'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /connections/close:
    post:
      operationId: closeConnections
      tags: [admin]
      summary: Close one connection, or all of a user
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: Give either `id`, or `user` and optionally `api`.
              additionalProperties: false
              properties:
                id: {type: string, format: uuid}
                user: {type: string, minLength: 1}
                api: {type: string}
            example: {user: ann}
      responses:
        '200':
          description: The connections are closing. Clients may reconnect.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Closed'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /explain:
    get:
      operationId: explain
      tags: [monitor]
      summary: Explain what became of an event, or of those in a time range
      description: Give `identifier` and optionally `user`. Or, for a page of
        up to 50 events, give `channel` or `user` with the other parameters.
      parameters:
        - {name: identifier, in: query, schema: {type: string, format: uuid}}
        - $ref: '#/components/parameters/user'
        - $ref: '#/components/parameters/channel'
        - $ref: '#/components/parameters/api'
        - name: since
          in: query
          description: A time such as `2026-01-31T13:00:00+01:00`, or an age
            such as `15min`. The default is an hour before `until`.
          schema: {type: string}
        - name: until
          in: query
          description: In the same form. The default is now.
          schema: {type: string}
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/page'
      responses:
        '200':
          description: A verdict for each step of the event's way.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Explanation'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /sinks:
    get:
      operationId: listSinks
      tags: [monitor]
      summary: List the sinks
      responses:
        '200':
          description: The field `sinks`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SinkResult'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
    post:
      operationId: actOnSink
      tags: [admin]
      summary: Add, inspect or control a sink, as `weir sink` does
      description: A monitor may use `show` and `parked`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SinkAction'}
            example: {action: show, name: billing}
      responses:
        '200':
          description: The fields depend on the action.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SinkResult'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /sinks/attempts:
    get:
      operationId: listSinkAttempts
      tags: [monitor]
      summary: List a sink's latest requests
      parameters:
        - name: name
          in: query
          required: true
          schema: {$ref: '#/components/schemas/SinkName'}
        - $ref: '#/components/parameters/limit'
        - $ref: '#/components/parameters/page'
      responses:
        '200':
          description: A page of requests, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AttemptList'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /cluster/forget:
    post:
      operationId: forgetNode
      tags: [admin]
      summary: Remove a node that is gone for good
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [node]
              additionalProperties: false
              properties:
                node: {$ref: '#/components/schemas/HexId'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /revocations:
    get:
      operationId: listRevocations
      tags: [admin]
      summary: List the revoked credentials
      responses:
        '200':
          description: Those that are in force.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RevocationList'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
    post:
      operationId: revoke
      tags: [admin]
      summary: Revoke a credential on all nodes, or undo that
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Revoke'}
      responses:
        '200':
          description: The change is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Revocation'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
  /erasures:
    get:
      operationId: listErasures
      tags: [admin]
      summary: List all erasures
      parameters:
        - name: next
          in: query
          description: The `next` of the previous page.
          schema: {$ref: '#/components/schemas/HexId'}
      responses:
        '200':
          description: A page of erasures.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ErasureList'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}
    post:
      operationId: applyErasure
      tags: [admin]
      summary: Apply one item of that list again
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Erasure'}
      responses:
        '200':
          description: The erasure is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erasure'}
        4XX: {$ref: '#/components/responses/Error'}
        5XX: {$ref: '#/components/responses/Error'}

  /control/apply:
    post:
      operationId: applyStack
      tags: [control]
      summary: Plan, apply or delete a stack, as `weir apply` does
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Apply'}
      responses:
        '200':
          description: The changes.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Applied'}
        default: {$ref: '#/components/responses/ControlError'}
  /control/export:
    get:
      operationId: exportCatalog
      tags: [control]
      summary: Get the catalog as a CloudFormation template
      parameters:
        - {name: secrets, in: query, schema: {type: boolean}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /control/keys:
    post:
      operationId: importKey
      tags: [control]
      summary: Import an API key of AWS AppSync
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ImportKey'}
      responses:
        '200':
          description: The key is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ImportedKey'}
        default: {$ref: '#/components/responses/ControlError'}
  /control/reload:
    post:
      operationId: reload
      tags: [control]
      summary: Make this node read its configuration file again
      responses:
        '200':
          description: The configuration is in effect.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Reloaded'}
        default: {$ref: '#/components/responses/ControlError'}

  /v2/apis:
    get:
      operationId: ListApis
      tags: [appsync]
      summary: List APIs
      parameters:
        - $ref: '#/components/parameters/maxResults'
        - $ref: '#/components/parameters/nextToken'
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: CreateApi
      tags: [appsync]
      summary: Create API
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v2/apis/{api}:
    parameters:
      - $ref: '#/components/parameters/apiId'
    get:
      operationId: GetApi
      tags: [appsync]
      summary: Get API
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: UpdateApi
      tags: [appsync]
      summary: Update API
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    delete:
      operationId: DeleteApi
      tags: [appsync]
      summary: Delete API
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v2/apis/{api}/channelNamespaces:
    parameters:
      - $ref: '#/components/parameters/apiId'
    get:
      operationId: ListChannelNamespaces
      tags: [appsync]
      summary: List channel namespaces
      parameters:
        - $ref: '#/components/parameters/maxResults'
        - $ref: '#/components/parameters/nextToken'
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: CreateChannelNamespace
      tags: [appsync]
      summary: Create channel namespace
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v2/apis/{api}/channelNamespaces/{name}:
    parameters:
      - $ref: '#/components/parameters/apiId'
      - $ref: '#/components/parameters/name'
    get:
      operationId: GetChannelNamespace
      tags: [appsync]
      summary: Get channel namespace
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: UpdateChannelNamespace
      tags: [appsync]
      summary: Update channel namespace
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    delete:
      operationId: DeleteChannelNamespace
      tags: [appsync]
      summary: Delete channel namespace
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v1/apis/{api}/apikeys:
    parameters:
      - $ref: '#/components/parameters/apiId'
    get:
      operationId: ListApiKeys
      tags: [appsync]
      summary: List API keys
      parameters:
        - $ref: '#/components/parameters/maxResults'
        - $ref: '#/components/parameters/nextToken'
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: CreateApiKey
      tags: [appsync]
      summary: Create API key
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v1/apis/{api}/apikeys/{name}:
    parameters:
      - $ref: '#/components/parameters/apiId'
      - $ref: '#/components/parameters/name'
    post:
      operationId: UpdateApiKey
      tags: [appsync]
      summary: Update API key
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    delete:
      operationId: DeleteApiKey
      tags: [appsync]
      summary: Delete API key
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v1/apis/{api}/datasources:
    parameters:
      - $ref: '#/components/parameters/apiId'
    get:
      operationId: ListDataSources
      tags: [appsync]
      summary: List data sources
      parameters:
        - $ref: '#/components/parameters/maxResults'
        - $ref: '#/components/parameters/nextToken'
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: CreateDataSource
      tags: [appsync]
      summary: Create data source
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v1/apis/{api}/datasources/{name}:
    parameters:
      - $ref: '#/components/parameters/apiId'
      - $ref: '#/components/parameters/name'
    get:
      operationId: GetDataSource
      tags: [appsync]
      summary: Get data source
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: UpdateDataSource
      tags: [appsync]
      summary: Update data source
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    delete:
      operationId: DeleteDataSource
      tags: [appsync]
      summary: Delete data source
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
  /v1/tags/{arn}:
    parameters:
      - $ref: '#/components/parameters/arn'
    get:
      operationId: ListTagsForResource
      tags: [appsync]
      summary: List tags for resource
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    post:
      operationId: TagResource
      tags: [appsync]
      summary: Tag resource
      requestBody: {$ref: '#/components/requestBodies/Object'}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}
    delete:
      operationId: UntagResource
      tags: [appsync]
      summary: Untag resource
      parameters:
        - name: tagKeys
          in: query
          required: true
          schema: {type: array, minItems: 1, items: {type: string}}
      responses:
        '200': {$ref: '#/components/responses/Object'}
        default: {$ref: '#/components/responses/ControlError'}

components:
  securitySchemes:
    apiKey: {type: apiKey, in: header, name: x-api-key}
    bearer:
      type: http
      scheme: bearer
      description: A JWT, an authorizer's token or an API key. An API can also
        accept AWS Signature Version 4 and TLS client certificates.
    streamToken:
      type: apiKey
      in: query
      name: token
      description: A stream token, or an API key that can only read.
    cookie:
      type: apiKey
      in: cookie
      name: weir_token
      description: A JWT. Its provider's setting `cookie` chooses the name.

  parameters:
    avoid:
      name: avoid
      in: query
      description: With `isolated`, an isolated node responds with 503.
      schema: {type: string}
    avoidHeader:
      name: Weir-Avoid
      in: header
      description: Acts as `avoid`, for proxies.
      schema: {type: string}
    pattern:
      name: channel
      in: query
      required: true
      schema: {$ref: '#/components/schemas/ChannelPattern'}
      example: /default/orders
    after:
      name: after
      in: query
      description: Start after this cursor.
      schema: {$ref: '#/components/schemas/Cursor'}
    last:
      name: last
      in: query
      description: Start with the last N events.
      schema: {type: integer, minimum: 0, maximum: 1000000}
    seconds:
      name: seconds
      in: query
      description: Start with the events of the last N seconds.
      schema: {type: integer, format: int64, minimum: 0, maximum: 4294967295}
    since:
      name: since
      in: query
      description: Start at this RFC 3339 time, such as `2026-01-31T12:00:00Z`.
        One before 1970 is the beginning.
      schema:
        type: string
        pattern: '^[0-9]{4}(-[0-9]{2}){2}[Tt ][0-9]{2}(:[0-9]{2}){2}(\.[0-9]+)?([Zz]|[-+ ][0-9]{2}:?[0-9]{2})$'
    all:
      name: all
      in: query
      description: Start with the oldest retained event.
      schema: {type: boolean, const: true}
    complete:
      name: complete
      in: query
      description: As `all`, but start with a gap if earlier events have
        expired.
      schema: {type: boolean, const: true}
    until:
      name: until
      in: query
      description: Stop at the end of the stream, and start with a gap if its
        beginning has expired. Needs one channel without a wildcard.
      schema: {type: string, enum: [end]}
    batch:
      name: batch
      in: query
      description: Send consecutive events of one channel together.
      schema: {type: boolean}
    filter:
      name: filter
      in: query
      description: Only the events that match this JSON object, such as
        `{"region":["eu"],"sender":{"not":["ann"]}}`.
      schema: {type: string}
    limit:
      name: limit
      in: query
      description: The most items on a page; 100 by default.
      schema: {type: integer, minimum: 1, maximum: 1000}
    page:
      name: after
      in: query
      description: The `next` of the previous page.
      schema: {type: string, minLength: 1}
    channel:
      name: channel
      in: query
      description: A channel, or a wildcard such as `/default/*` or `/*`.
      schema: {type: string, minLength: 1}
    user:
      name: user
      in: query
      description: A JWT's `sub`, a key's ID, or another mode's user.
      schema: {type: string, minLength: 1}
    api:
      name: api
      in: query
      description: The ID of an API, or `default`.
      schema: {type: string, pattern: '^[a-z0-9]+$'}
    maxResults:
      name: maxResults
      in: query
      schema: {type: integer, minimum: 0, maximum: 25}
    nextToken: {name: nextToken, in: query, schema: {type: string}}
    apiId: {name: api, in: path, required: true, schema: {type: string}}
    name: {name: name, in: path, required: true, schema: {type: string}}
    arn: {name: arn, in: path, required: true, schema: {type: string}}

  requestBodies:
    Object:
      required: true
      content: {application/json: {schema: {type: object}}}

  responses:
    Object:
      description: Success.
      content: {application/json: {schema: {type: object}}}
    Health:
      description: The `status` is `ok`, or with 503 names the cause.
      content:
        application/json: {schema: {$ref: '#/components/schemas/Health'}}
    Error:
      description: |
        - 400: the request is malformed; see the message.
        - 401: the credential is missing, invalid, expired or lacks `monitor`
          or `admin`, or the namespace is unknown.
        - 403: wrong mode or origin, missing permission, a handler refused, or
          the user's daily quota is used up.
        - 404: the API, or what the request names, does not exist.
        - 409: the change conflicts with the present state or a limit.
        - 408, 413, 414, 431: the request is too slow or too large.
        - 415: the body has a `Content-Encoding`.
        - 405, 412, 417, 501, 505: the method, condition, expectation or HTTP
          version is not supported.
        - 421: this host name or cell does not serve the request.
        - 429: a limit was reached; retry after `Retry-After`.
        - 500: the disk is full or failing.
        - 502: a handler failed.
        - 503: retry on any node, with the same idempotency key. The message
          says whether the event may have been stored.
      headers:
        x-amzn-errortype: {required: true, schema: {type: string}}
        Retry-After: {schema: {type: integer}}
        Weir-Hint:
          description: Why a channel, its namespace or a permission was refused.
          schema: {type: string}
        WWW-Authenticate:
          description: With 401, `ApiKey realm="weir", field="x-api-key"`. A
            `Bearer` challenge (RFC 6750) comes first if the API accepts tokens.
          schema: {type: string}
      content:
        application/json: {schema: {$ref: '#/components/schemas/Errors'}}
    ControlError:
      description: The usual error statuses, or 402 if a quota is reached.
      headers:
        x-amzn-errortype: {required: true, schema: {type: string}}
      content:
        application/json:
          schema:
            type: object
            required: [message]
            properties:
              message: {type: string}

  schemas:
    Channel:
      type: string
      description: 1 to 5 segments of 1 to 50 letters, digits or inner `-`.
        The first is the namespace.
      pattern: "^/?[A-Za-z0-9]([A-Za-z0-9-]{0,48}[A-Za-z0-9])?\
        (/[A-Za-z0-9]([A-Za-z0-9-]{0,48}[A-Za-z0-9])?){0,4}/?$"
    ChannelPattern:
      type: string
      description: A channel, or a wildcard such as `/default/*`, which matches
        every channel below `/default`.
      pattern: "^/?[A-Za-z0-9]([A-Za-z0-9-]{0,48}[A-Za-z0-9])?\
        (/[A-Za-z0-9]([A-Za-z0-9-]{0,48}[A-Za-z0-9])?){0,4}(/\\*)?/?$"
    Cursor:
      type: string
      description: An opaque position in the event log, valid on every node.
      pattern: ^[A-Za-z0-9_-]+$
    IdempotencyKey: {type: string, pattern: '^[!-~]{1,64}$'}
    HexId: {type: string, pattern: '^[0-9A-Fa-f]{16}$'}
    SinkName: {type: string, pattern: '^[A-Za-z0-9_-]{1,50}$'}
    Errors:
      type: object
      required: [errors]
      properties:
        errors:
          type: array
          minItems: 1
          items: {$ref: '#/components/schemas/Error'}
        message:
          type: string
          description: The reason, in the error response to a request whose
            `X-Amz-User-Agent` starts with `aws-amplify`.
    Error:
      type: object
      required: [errorType]
      properties:
        errorType:
          type: string
          description: Such as `BadRequestException`, or a handler's own type.
        message: {type: string}
        errorCode:
          type: integer
          description: The HTTP status, in a WebSocket's `connection_error` and
            for a refused line of an NDJSON request.
        urls:
          type: array
          maxItems: 128
          items: {type: string}
          description: With `WrongCellError`, base URLs of this API in the cells
            that serve the channels. It is empty while no cell does. It is
            missing without a control topic, and if the channels of one request
            are in different cells.
    Publish:
      type: object
      required: [channel, events]
      properties:
        channel: {$ref: '#/components/schemas/Channel'}
        events:
          type: array
          description: Each string contains one event as JSON, of up to 240 KB.
            A node accepts 5, unless `limits.publish_events_max` allows more.
            An event may contain an unpaired surrogate escape such as `\ud800`,
            unless that is its whole content.
          minItems: 1
          maxItems: 100
          items: {type: string, contentMediaType: application/json}
        idempotencyKeys:
          type: array
          description: One for each event. They make a retry safe.
          items: {$ref: '#/components/schemas/IdempotencyKey'}
        end:
          type: boolean
          description: Marks the last event as the end of the channel's stream.
    RawEvent:
      description: Only with `raw`. The event itself, as any JSON value.
    PublishResult:
      type: object
      required: [successful, failed]
      properties:
        successful:
          type: array
          items: {$ref: '#/components/schemas/EventResult'}
        failed: {type: array, items: {$ref: '#/components/schemas/EventResult'}}
        end:
          type: boolean
          description: False if a handler dropped the end mark, or `end` was the
            string `"true"`, so that the stream is still open.
            True in the last line of NDJSON with `end`.
    EventResult:
      type: object
      required: [identifier, index]
      properties:
        identifier: {type: string, format: uuid}
        index: {type: integer, description: The position in the request.}
        code: {type: string, description: The error type of a failed event.}
        message: {type: string}
    CloudEvent:
      type: object
      description: Its `source` and `id` form the idempotency key. The channel
        comes from the query, else from `channel`, else from `subject`.
      required: [specversion, id, source, type]
      additionalProperties: true
      properties:
        specversion: {type: string, const: '1.0'}
        id: {type: string, minLength: 1}
        source: {type: string, minLength: 1}
        type: {type: string, minLength: 1}
        data: {description: Any JSON value.}
    History:
      type: object
      required: [events, next]
      properties:
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        gap: {$ref: '#/components/schemas/Gap'}
        more:
          type: boolean
          description: True if events or a gap follow this page, else absent.
        next: {$ref: '#/components/schemas/Cursor'}
        previous:
          description: Present while older events are retained, unless the
            request has both `after` and `wait`.
          allOf: [$ref: '#/components/schemas/Cursor']
        batches:
          type: array
          description: With `batch`, the events are here instead.
          items: {$ref: '#/components/schemas/Batch'}
        end:
          type: boolean
          description: With `until`, true if the stream has finished.
        abandoned:
          type: boolean
          description: With `until`, true if the stream has been silent for the
            namespace's `abandon_after`.
        empty:
          type: boolean
          description: With `abandoned`, true if the channel has no event.
    Event:
      type: object
      required: [channel, event, time, identifier]
      properties:
        channel: {type: string}
        event: {description: 'Any JSON value, as it was published.'}
        time: {type: string, format: date-time}
        identifier: {type: string, format: uuid}
        cursor: {$ref: '#/components/schemas/Cursor'}
        end: {type: boolean, description: True if it ends its stream.}
    Batch:
      type: object
      required: [channel, events, cursor]
      properties:
        channel: {type: string}
        events: {type: array, minItems: 1, items: {description: A JSON value.}}
        cursor: {$ref: '#/components/schemas/Cursor'}
        end: {type: boolean, description: True if its last event is an end.}
    Live:
      type: object
      required: [cursor]
      properties:
        cursor: {$ref: '#/components/schemas/Cursor'}
    Isolation:
      type: object
      required: [isolated]
      properties:
        isolated: {type: boolean}
    StreamEnd:
      type: object
      required: [reason, cursor]
      properties:
        reason: {type: string, enum: [finished, abandoned]}
        empty:
          type: boolean
          description: With `abandoned`, true if the channel has no event.
        cursor: {$ref: '#/components/schemas/Cursor'}
    EventId:
      type: string
      description: A cursor, followed by `.end` if it is that of a `StreamEnd`.
      pattern: '^[A-Za-z0-9_-]+(\.end)?$'
    Gap:
      type: object
      description: The events after `from`, up to `to`, are not available. With
        `reset`, in a namespace with `keep = latest`, the reader must clear its
        values, and a new snapshot follows.
      required: [reason, from, to]
      properties:
        reason: {type: string, enum: [retention, slow, erased, corrupt, reset]}
        from: {$ref: '#/components/schemas/Cursor'}
        to: {$ref: '#/components/schemas/Cursor'}
        missed:
          type: integer
          format: int64
          description: 'The exact count, if known.'
    Presence:
      type: object
      description: The whole list is in `members`, and a change in `joined` and
        `left`. Above `presence_members_max` members, each user is listed once.
        Above that many users, there is only `count`.
      required: [channel, count]
      properties:
        channel: {type: string}
        count: {type: integer, format: int64}
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        joined: {type: array, items: {$ref: '#/components/schemas/Member'}}
        left: {type: array, items: {$ref: '#/components/schemas/Member'}}
    Member:
      type: object
      description: The client chooses `id` and `info`; the rest is verified.
      required: [id, key]
      properties:
        id: {type: string}
        info: {description: Any JSON value.}
        user: {type: string}
        key: {type: string}
        mode: {type: string}
        issuer: {type: string}
    StreamToken:
      type: object
      required: [token, expires]
      properties:
        token: {type: string}
        expires:
          type: integer
          format: int64
          description: Unix seconds; no later than the credential's expiry.
    Permission:
      type: object
      required: [allowed]
      properties:
        allowed: {type: boolean}
        reason: {type: string}
    Urls:
      type: object
      required: [urls]
      properties:
        urls: {type: array, items: {type: string}}
    Erasure:
      type: object
      description: Only `/erasures` lists, and requires, `keys`, `nodes` and
        `cursor`.
      required: [id, channel, identifiers, time]
      properties:
        id: {$ref: '#/components/schemas/HexId'}
        api: {type: string}
        channel: {$ref: '#/components/schemas/ChannelPattern'}
        identifiers: {type: array, items: {type: string, format: uuid}}
        time: {type: string, format: date-time}
        pending: {type: array, items: {$ref: '#/components/schemas/AbsentNode'}}
        not_found:
          type: array
          description: In the response to `DELETE /event`, the identifiers that
            no node found in the channel.
          items: {type: string, format: uuid}
        complete: {type: boolean}
        cell: {type: string, description: The one cell that `complete` covers.}
        keys: {type: array, items: {$ref: '#/components/schemas/HexId'}}
        nodes: {type: array, items: {$ref: '#/components/schemas/HexId'}}
        cursor: {$ref: '#/components/schemas/Cursor'}
        dates:
          type: string
          description: Opaque. It tells an engine's erased records from later
            ones with the same offsets.
        foreign: {type: boolean, description: Another cell made it.}
    CellList:
      type: object
      required: [cells, problems]
      properties:
        name: {type: string, description: This cell's name.}
        rejected_records: {type: integer, format: int64}
        cells: {type: array, items: {$ref: '#/components/schemas/Cell'}}
        problems:
          type: array
          items:
            type: object
            required: [code, message]
            properties:
              code:
                type: string
                description: '`control_topic_down`, `cell_silent`,
                  `settings_differ` or `partitions_not_taken`.'
              message: {type: string}
    Cell:
      type: object
      required: [name, state, age_ms, catalog, urls, sources]
      properties:
        name: {type: string}
        state: {type: string, description: '`live` or `silent`.'}
        age_ms: {type: integer, format: int64}
        catalog: {type: boolean}
        urls: {type: array, items: {type: string}}
        sources:
          type: array
          items:
            type: object
            required: [namespace, take, settings]
            properties:
              namespace: {type: string}
              take: {type: string, description: '`all`, or as in `0-3,7`.'}
              settings: {type: object, additionalProperties: true}
    AbsentNode:
      type: object
      required: [node, reason]
      properties:
        node: {$ref: '#/components/schemas/HexId'}
        reason: {type: string}
        message: {type: string}
    Health:
      type: object
      required: [status]
      properties:
        status: {type: string}
        message: {type: string}

    # Operators. Where an object has no properties here, the manual's page on
    # the command of the same name explains it.
    Survey:
      type: object
      description: The nodes that a response covers, and the others.
      required: [responded, missing]
      properties:
        responded: {type: array, items: {$ref: '#/components/schemas/HexId'}}
        missing: {type: array, items: {$ref: '#/components/schemas/AbsentNode'}}
    Recheck:
      allOf:
        - $ref: '#/components/schemas/Survey'
      type: object
      properties:
        readers:
          type: integer
          format: int64
          description: The readers that match the request's own user and channel,
            on the nodes in `responded`. Absent if one of those cannot count
            them.
        warning:
          type: string
          description: The recheck is stored on too few nodes.
    Page:
      type: object
      required: [total]
      properties:
        total: {type: integer, format: int64}
        next: {type: string, description: Absent on the last page.}
    Session:
      type: object
      required: [id, mode, role, expires_ms, node, version, development, now_ms]
      properties:
        id: {type: string}
        mode: {type: string}
        role: {type: string, enum: [monitor, admin]}
        expires_ms: {type: [integer, 'null'], format: int64}
        node: {$ref: '#/components/schemas/HexId'}
        version: {type: string}
        development: {type: boolean}
        now_ms: {type: integer, format: int64}
    Cluster:
      type: object
      required: [node, size, reachable, members]
      properties:
        node: {$ref: '#/components/schemas/HexId'}
        host: {type: string}
        version: {type: string}
        started_ms: {type: integer, format: int64}
        uptime_ms: {type: integer, format: int64}
        size: {type: integer, format: int64}
        reachable: {type: integer, format: int64}
        upgrade: {$ref: '#/components/schemas/Upgrade'}
        undeclared:
          type: array
          items: {type: string}
          description: Namespaces that have events but are no longer declared.
        capacity:
          type: array
          description: What fills or expires on this node, warnings first.
          items:
            type: object
            required: [resource, unit, used, limit, warning]
            properties:
              resource: {type: string}
              name: {type: string}
              unit: {type: string, description: 'count, bytes or seconds.'}
              used: {type: integer, format: int64}
              limit: {type: integer, format: int64}
              expires_ms: {type: integer, format: int64}
              warning: {type: boolean}
        clock_is_wrong: {type: boolean}
        members:
          type: array
          items: {type: object}
          description: Each has the columns of `weir status`, with `since_ms`
            for `for`, `lag_ms`, `behind_ms`, `behind_events` for `backlog`,
            and `clock_ms`, and also `inflight_bytes`. `late` is true while a
            ping has waited two seconds for it. `unfit` is true if its
            pings say that it is, or may soon be, `disk_slow` if they name a slow
            or hung disk as the cause, and `disk_failed` if it has
            exited because of its disk. `behind_basis` says what
            that node is taken to have. That is what it announces (`link`),
            what it had announced when its link closed (`last_link`), or all
            from before this node's start, since which they have had no link
            (`start`). A node that has left is not behind.
        sources: {type: array, items: {type: object}}
        topic_warning:
          type: string
          description: Names an engine's topic that loses events to compaction.
            It is absent if there is none.
        issuers: {type: array, items: {type: string}}
    Stats:
      allOf:
        - $ref: '#/components/schemas/Survey'
      type: object
      required: [node, time_ms, health, nodes]
      properties:
        node: {$ref: '#/components/schemas/HexId'}
        time_ms: {type: integer, format: int64}
        health:
          type: object
          required: [status, problems]
          properties:
            status: {type: string}
            problems: {type: array, items: {type: object}}
            problems_omitted: {type: integer, format: int64}
        nodes: {type: array, items: {type: object}}
        sinks: {type: array, items: {type: object}}
        latency_bounds_ms: {type: array, items: {type: number, format: double}}
        upgrade: {$ref: '#/components/schemas/Upgrade'}
        undeclared:
          type: array
          items: {type: string}
          description: Namespaces that have events but are no longer declared.
    Upgrade:
      type: object
      required: [state, formats]
      properties:
        state: {type: string, description: 'pending, held or final.'}
        formats:
          type: string
          description: The oldest release whose formats the nodes keep to.
        held_by: {type: array, items: {type: string}}
        no_rollback:
          type: array
          items: {type: string}
          description: Nodes that have needed a newer format.
    Catalog:
      allOf:
        - $ref: '#/components/schemas/Page'
      type: object
      required: [items]
      properties:
        items: {type: array, items: {type: object}}
        issuers: {type: array, items: {type: string}}
        faults: {type: array, items: {type: object}}
        faults_total: {type: integer, format: int64}
        log_age_max_ms: {type: integer, format: int64, description: How long this node's log keeps events.}
        log_bytes_max: {type: integer, format: int64, description: This node's log.bytes_max.}
    ChannelList:
      allOf:
        - $ref: '#/components/schemas/Page'
        - $ref: '#/components/schemas/Survey'
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ChannelUsage'}}
        total_exact: {type: boolean}
        window_ms: {type: integer, format: int64}
        sampled: {type: boolean}
    ChannelUsage:
      type: object
      required: [api, channel]
      properties:
        api: {type: string}
        channel: {type: string}
        wildcard: {type: boolean}
        subscribers: {type: integer, format: int64}
        wildcard_subscribers: {type: integer, format: int64}
        events: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
        bytes_exact: {type: boolean}
        disk_events: {type: integer, format: int64}
        disk_bytes: {type: integer, format: int64}
        last_event_ms: {type: integer, format: int64}
        events_per_second: {type: number, format: double}
        bytes_per_second: {type: number, format: double}
    ConnectionList:
      allOf:
        - $ref: '#/components/schemas/Page'
        - $ref: '#/components/schemas/Survey'
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Connection'}}
        now_ms: {type: integer, format: int64}
        forgotten_ms: {type: integer, format: int64}
    Connection:
      type: object
      required: [id, state, transport, node, address, api]
      properties:
        id: {type: string, format: uuid}
        order: {type: string}
        state:
          type: string
          enum: [open, closing, closed, unsubscribed, refused, paced]
        transport: {type: string}
        node: {$ref: '#/components/schemas/HexId'}
        address: {type: string}
        api: {type: string}
        user: {type: string}
        mode: {type: string}
        opened_ms: {type: integer, format: int64}
        age_ms: {type: integer, format: int64}
        expires_ms: {type: integer, format: int64}
        paced_by:
          type: string
          description: The limit that delayed a publish in the last 10 seconds.
        unsent_bytes: {type: integer, format: int64}
        subscriptions:
          type: array
          items: {type: object}
          description: >-
            Each may have `interval_ms`, or `filter`: a string with up to 256
            bytes of its JSON, or `(hidden)` for a monitor.
        subscription_count: {type: integer, format: int64}
        subscriptions_omitted: {type: integer, format: int64}
        ended_ms: {type: integer, format: int64}
        reason: {type: string}
        message: {type: string}
        code: {type: integer, description: A WebSocket's close code.}
        operation: {type: string, description: What was refused.}
        channel: {type: string}
        count: {type: integer, format: int64, description: Equal refusals.}
        first_ms: {type: integer, format: int64}
    Closed:
      type: object
      required: [closed]
      properties:
        closed:
          type: boolean
          description: False if a missing node may have more of the user's.
        id: {type: string, format: uuid}
        node: {$ref: '#/components/schemas/HexId'}
        user: {type: string}
        count: {type: integer, format: int64}
        responded: {type: array, items: {$ref: '#/components/schemas/HexId'}}
        missing: {type: array, items: {$ref: '#/components/schemas/AbsentNode'}}
    Explanation:
      allOf:
        - $ref: '#/components/schemas/Survey'
      type: object
      description: For a time range, it has `items` and the fields after it.
      properties:
        identifier: {type: string, format: uuid}
        conclusion: {$ref: '#/components/schemas/Verdict'}
        event: {$ref: '#/components/schemas/Verdict'}
        handler: {$ref: '#/components/schemas/Verdict'}
        user: {$ref: '#/components/schemas/Verdict'}
        nodes: {type: array, items: {$ref: '#/components/schemas/Verdict'}}
        sinks:
          type: array
          items: {$ref: '#/components/schemas/Verdict'}
          description: >-
            A sink with `unconfirmed_after` also has the codes `waiting`, and
            `confirmed` for an event that it did not send.
        items:
          type: array
          items: {$ref: '#/components/schemas/ExplainedEvent'}
        next: {type: string, description: Absent on the last page.}
        warnings: {type: array, items: {type: string}}
        since_ms: {type: integer, format: int64}
        until_ms: {type: integer, format: int64}
    ExplainedEvent:
      type: object
      required: [identifier, conclusion]
      properties:
        identifier: {type: string, format: uuid}
        conclusion: {$ref: '#/components/schemas/Verdict'}
        event: {$ref: '#/components/schemas/Verdict'}
    Verdict:
      type: object
      required: [code, level, message]
      additionalProperties: true
      properties:
        code: {type: string}
        level: {type: string, enum: [good, info, waiting, bad, unknown]}
        message: {type: string}
    SinkAction:
      type: object
      required: [action, name]
      properties:
        action:
          type: string
          enum: [add, remove, show, test, pause, resume, rewind, parked, skip,
                 retry, drop]
        name: {$ref: '#/components/schemas/SinkName'}
        definition:
          type: object
          description: >-
            For `add`, as `show` has it. With `unconfirmed_after_ms`, from 3000
            to 3600000, the sink gets only the events that no subscriber of
            their channel has confirmed within that time.
        replace: {type: boolean, description: For `add`.}
        seconds: {type: integer, format: int64, description: For `rewind`.}
        time_ms: {type: integer, format: int64, description: Or this.}
        identifier: {type: string, description: 'For `skip`, `retry`, `drop`.'}
        all: {type: boolean, description: Instead of `identifier`.}
        limit: {type: integer, minimum: 1, maximum: 1000}
        after: {type: string, description: The last identifier of `parked`.}
    SinkResult:
      type: object
      properties:
        sinks: {type: array, items: {$ref: '#/components/schemas/Sink'}}
        parked: {type: array, items: {type: object}}
        count: {type: integer, format: int64}
        # rewind
        time_ms: {type: integer, format: int64}
        moved: {type: boolean}
        reaches: {type: boolean}
        oldest_ms: {type: integer, format: int64}
        # test, whose time_ms is a duration
        delivered: {type: boolean}
        status: {type: integer}
        reason: {type: string}
        node: {$ref: '#/components/schemas/HexId'}
    Sink:
      type: object
      required: [name, state, delivered, gaps, parked]
      additionalProperties: true
      properties:
        name: {type: string}
        state: {type: string}
        reason: {type: string}
        channels: {type: array, items: {type: string}}
        lag_ms: {type: integer, format: int64}
        delivered: {type: integer, format: int64}
        confirmed:
          type: integer
          format: int64
          description: >-
            With `unconfirmed_after_ms`, the events that were not sent because a
            subscriber had confirmed them.
        gaps: {type: integer, format: int64}
        parked: {type: integer, format: int64}
        partial:
          type: boolean
          description: This cell does not take all of the sink's partitions.
        definition: {type: object}
    AttemptList:
      allOf:
        - $ref: '#/components/schemas/Page'
        - $ref: '#/components/schemas/Survey'
      type: object
      required: [items]
      properties:
        items: {type: array, items: {type: object}}
        forgotten: {type: integer, format: int64}
    Revoke:
      type: object
      description: Give either `credential` or `id`.
      properties:
        credential: {type: string, description: An API key or a token.}
        id:
          type: string
          description: A key's ID, a token's `sub` or `jti`, or an authorizer's
            user.
        until:
          type: [integer, 'null']
          format: int64
          description: Unix time. An RFC 3339 string is also accepted.
        undo: {type: boolean}
        force:
          type: boolean
          description: Ignore `limits.revocations_max`, and accept an ID that
            looks like a mistake, such as a path.
    Revocation:
      type: object
      required: [id, all, until]
      properties:
        id: {type: string}
        all: {type: boolean, description: It covers all that have this ID.}
        until: {type: [integer, 'null'], format: int64, description: Unix time.}
    RevocationList:
      type: object
      required: [revocations]
      properties:
        revocations:
          type: array
          items: {$ref: '#/components/schemas/Revocation'}
    ErasureList:
      type: object
      required: [erasures]
      properties:
        erasures: {type: array, items: {$ref: '#/components/schemas/Erasure'}}
        next: {$ref: '#/components/schemas/HexId'}
    StringMap:
      type: object
      additionalProperties: {type: string}
    Template:
      type: object
      properties:
        template:
          type: object
          description: The request needs it unless `delete` is true.
        file: {type: string, description: The template's name in messages.}
        firstLine:
          type: integer
          description: The line of that file on which `template` begins.
        assets:
          $ref: '#/components/schemas/StringMap'
          description: Handler code, by its location in the template.
        nested:
          type: object
          description: A Template for each nested stack, by its logical ID.
    Apply:
      allOf:
        - $ref: '#/components/schemas/Template'
        - type: object
          required: [stack]
          properties:
            stack: {type: string}
            project: {type: string, description: A name to prefer to `stack`.}
            origin:
              type: string
              description: A hash of the project's directory.
            earlier:
              type: array
              items: {type: object}
              description: Stacks to apply first, each a Template with a
                `stack`. `neededBy` lists the importers of one that is needed
                only for its exports.
            parameters:
              $ref: '#/components/schemas/StringMap'
              description: Values by parameter name, as in `--parameter`.
            functions:
              $ref: '#/components/schemas/StringMap'
              description: URLs by Lambda function, as in `--lambda`.
            resources:
              $ref: '#/components/schemas/StringMap'
              description: Values by `ID[.ATTRIBUTE]`, as in `--resource`.
            dataSources:
              $ref: '#/components/schemas/StringMap'
              description: Targets by data source, as in `--data-source`.
            imports:
              $ref: '#/components/schemas/StringMap'
              description: Values by export name, as in `--import`.
            endpoints:
              type: object
              properties: {lambda: {type: string}, dynamodb: {type: string}}
            ignore:
              type: array
              items: {type: string}
              description: The logical IDs of resources to skip.
            plan: {type: boolean}
            delete: {type: boolean}
            revertDrift: {type: boolean}
    Applied:
      type: object
      required: [stack, applied, changes]
      properties:
        stack: {type: string}
        stacks: {type: array, items: {type: string}}
        applied: {type: boolean}
        changes: {type: array, items: {$ref: '#/components/schemas/Change'}}
        drift: {type: array, items: {$ref: '#/components/schemas/Change'}}
        notes: {type: array, items: {$ref: '#/components/schemas/Note'}}
        warnings:
          type: array
          items: {type: string}
          description: Namespaces that lose events or become undeclared.
        outputs: {type: object, description: Empty for a plan with changes.}
    Change:
      type: object
      required: [action, logicalId, type, name]
      properties:
        action: {type: string}
        logicalId: {type: string}
        type: {type: string}
        name: {type: string}
        properties:
          type: array
          items: {type: string}
          description: The properties that differ.
    Note:
      type: object
      required: [message]
      properties:
        message: {type: string}
        logicalId: {type: string}
        file:
          type: string
          description: A note names its file if there are several templates.
        line: {type: integer}
        action: {type: boolean, description: True for a warning.}
    ImportKey:
      type: object
      required: [key, expires]
      properties:
        key: {type: string, pattern: '^da2-[a-z0-9]{26}$'}
        expires: {type: integer, format: int64, description: Unix seconds.}
        api: {type: string, description: The ID or name of an API.}
        description: {type: string}
    ImportedKey:
      type: object
      required: [id, api, expires, action]
      properties:
        id: {type: string}
        api: {type: string}
        expires: {type: integer, format: int64}
        action: {type: string, enum: [imported, updated, unchanged]}
    Reloaded:
      type: object
      required: [restart]
      properties:
        restart:
          type: array
          description: The changed settings that need a restart.
          items: {type: string}
