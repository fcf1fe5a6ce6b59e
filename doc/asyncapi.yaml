asyncapi: 3.0.0
info:
  title: weir WebSocket API
  version: '1'
  license: {name: Apache 2.0}
  description: |
    The AWS AppSync Events protocol with weir's replay, streams, presence and
    pacing, described from the client's side. One WebSocket carries all of a
    client's subscriptions and publishes. Each message is a text frame with one
    JSON object. Responses can arrive in another order than their requests, so
    match them by `id`. Ignore members and messages that you do not know.

    Respond to each WebSocket ping with its payload, as browsers do. For a sink
    with `unconfirmed_after`, the pong confirms the events before that ping,
    except those of wildcard subscriptions.

    Shared schemas are in `openapi.yaml`, which must be beside this file.
defaultContentType: application/json
servers:
  node:
    host: '{host}'
    protocol: wss
    description: Any node. A port without TLS has the protocol `ws`. For an API
      other than the default, put `/apis/ID` before the channel's address.
    variables: {host: {default: '127.0.0.1:8443'}}

operations:
  initialize:
    action: send
    summary: Start, renew or test the connection. This is optional.
    channel: {$ref: '#/channels/realtime'}
    messages: [$ref: '#/channels/realtime/messages/connection_init']
    reply:
      channel: {$ref: '#/channels/realtime'}
      messages:
        - $ref: '#/channels/realtime/messages/connection_ack'
        - $ref: '#/channels/realtime/messages/connection_error'
  subscribe:
    action: send
    channel: {$ref: '#/channels/realtime'}
    messages: [$ref: '#/channels/realtime/messages/subscribe']
    reply:
      channel: {$ref: '#/channels/realtime'}
      messages:
        - $ref: '#/channels/realtime/messages/subscribe_success'
        - $ref: '#/channels/realtime/messages/subscribe_error'
  publish:
    action: send
    channel: {$ref: '#/channels/realtime'}
    messages: [$ref: '#/channels/realtime/messages/publish']
    reply:
      channel: {$ref: '#/channels/realtime'}
      messages:
        - $ref: '#/channels/realtime/messages/publish_success'
        - $ref: '#/channels/realtime/messages/publish_error'
  unsubscribe:
    action: send
    channel: {$ref: '#/channels/realtime'}
    messages: [$ref: '#/channels/realtime/messages/unsubscribe']
    reply:
      channel: {$ref: '#/channels/realtime'}
      messages:
        - $ref: '#/channels/realtime/messages/unsubscribe_success'
        - $ref: '#/channels/realtime/messages/unsubscribe_error'
  receive:
    action: receive
    summary: What the node sends without a request.
    channel: {$ref: '#/channels/realtime'}
    messages:
      - $ref: '#/channels/realtime/messages/data'
      - $ref: '#/channels/realtime/messages/gap'
      - $ref: '#/channels/realtime/messages/events'
      - $ref: '#/channels/realtime/messages/live'
      - $ref: '#/channels/realtime/messages/progress'
      - $ref: '#/channels/realtime/messages/end'
      - $ref: '#/channels/realtime/messages/presence'
      - $ref: '#/channels/realtime/messages/ka'
      - $ref: '#/channels/realtime/messages/subscribe_error'
      - $ref: '#/channels/realtime/messages/connection_error'
      - $ref: '#/channels/realtime/messages/error'

channels:
  realtime:
    address: /event/realtime
    bindings:
      ws:
        method: GET
        headers:
          type: object
          required: [Sec-WebSocket-Protocol]
          properties:
            Sec-WebSocket-Protocol:
              type: string
              description: '`aws-appsync-event-ws`, and `header-` followed by
                an `Authorization` object in base64url without padding.'
            x-api-key: {type: string, description: Instead of `header-`.}
            Authorization: {type: string, description: Instead of `header-`.}
    messages:
      connection_init:
        payload:
          type: object
          required: [type]
          properties:
            type: {const: connection_init}
            pace:
              type: boolean
              description: Delay publishes instead of refusing them at a limit.
            window:
              type: boolean
              description: With `pace`, ask for a publish window, so that other
                messages overtake waiting publishes.
            failover:
              type: boolean
              description: The client leaves an isolated node by itself, so
                that node does not disconnect it.
            authorization:
              description: Renews the connection with this credential.
              allOf: [$ref: '#/components/schemas/Authorization']
        examples: [payload: {type: connection_init, pace: true}]
      connection_ack:
        payload:
          type: object
          required: [type, connectionTimeoutMs]
          properties:
            type: {const: connection_ack}
            connectionTimeoutMs:
              type: integer
              description: Reconnect if nothing arrives for this long.
            windowBytes:
              type: integer
              description: The size of the publish window, if there is one.
            expiresInMs:
              type: integer
              description: With a window, the time until the credential expires.
      connection_error:
        summary: The connection is refused, or a renewal failed. A client that
          uses extensions also gets it when its connection ends.
        payload:
          allOf: [$ref: '#/components/schemas/Failure']
          properties: {type: {const: connection_error}}
      ka:
        summary: A keep-alive, every 25 seconds unless events are waiting. The
          node ignores one from the client.
        payload:
          type: object
          required: [type]
          properties:
            type: {const: ka}
            delayed: {type: string, description: The `id` of a paced publish.}
            limit: {type: string, description: What delays it; needs a window.}
            isolated:
              const: true
              description: The node cannot show new events. A `ka` with neither
                this nor `delayed` ends that. Needs the use of an extension.
      subscribe:
        summary: With the `id` and channel of a subscription, it renews that.
          With a publish window, a `presence` object then replaces the `info`.
        payload:
          allOf: [$ref: '#/components/schemas/Operation']
          required: [channel, authorization]
          properties:
            type: {const: subscribe}
            channel: {$ref: 'openapi.yaml#/components/schemas/ChannelPattern'}
            authorization: {$ref: '#/components/schemas/Authorization'}
            replay: {$ref: '#/components/schemas/Replay'}
            cursor:
              type: boolean
              description: Instead of `replay`, new events with cursors.
            presence: {$ref: '#/components/schemas/PresenceRequest'}
            live: {type: boolean, description: Send `live` after the replay.}
            progress:
              type: boolean
              description: With cursors, send `progress` on a quiet channel.
            shallow:
              type: boolean
              description: The wildcard matches only one segment.
            filter:
              type: object
              maxProperties: 8
              description: For each member of the event, a list of the values
                that it may equal, or such a list under `not`. Dots reach nested
                members, and an array stands for its elements. With cursors, it
                implies `progress`.
            intervalMs:
              type: integer
              minimum: 0
              maximum: 60000
              description: With `keep = latest`, at most one update of each
                channel in this time. Other namespaces refuse it, even if it is
                0.
            confirm:
              type: boolean
              description: With false, the subscription confirms no event for a
                sink with `unconfirmed_after`.
            until:
              const: end
              description: Stop at the end of the stream, with `end`. It implies
                cursors, and needs a channel without a wildcard.
            batch:
              type: boolean
              description: Send `events` instead of `data`. It implies cursors.
        examples:
          - payload: {type: subscribe, id: s1, channel: /default/*,
                      replay: {last: 20}, authorization: {x-api-key: KEY}}
          - payload: {type: subscribe, id: s2, channel: /default/lobby,
                      presence: {id: tab-1, info: {mood: fine}},
                      authorization: {x-api-key: KEY}}
      subscribe_success:
        payload:
          allOf: [$ref: '#/components/schemas/Operation']
          properties:
            type: {const: subscribe_success}
            filter:
              const: true
              description: The node applies the filter that was sent.
            intervalMs:
              type: integer
              description: The interval that applies, if one was asked for.
            cursor: {$ref: 'openapi.yaml#/components/schemas/Cursor'}
            presence: {$ref: 'openapi.yaml#/components/schemas/Presence'}
      subscribe_error:
        summary: The subscription is refused. A client that uses extensions also
          gets it when the subscription ends, such as after a denial in a
          recheck. A subscription that a recheck allows gets no message.
        payload:
          allOf: [$ref: '#/components/schemas/Failure']
          properties: {type: {const: subscribe_error}}
      data:
        summary: An event. Only a subscription with cursors gets the optional
          members.
        payload:
          allOf: [$ref: '#/components/schemas/Operation']
          required: [event]
          properties:
            type: {const: data}
            event: {type: string, contentMediaType: application/json}
            channel: {type: string}
            time: {type: string, format: date-time}
            identifier: {type: string, format: uuid}
            cursor: {$ref: 'openapi.yaml#/components/schemas/Cursor'}
            end: {type: boolean, description: True if it ends its stream.}
      events:
        summary: Consecutive events of one channel, with `batch`.
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/Batch'
          properties: {type: {const: events}}
      live:
        summary: The subscription has all that was stored when it began.
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/Live'
          properties: {type: {const: live}}
      progress:
        summary: A newer cursor. The subscription has all its events up to it.
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/Live'
          properties: {type: {const: progress}}
      end:
        summary: With `until`, the stream is over and the subscription is gone.
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/StreamEnd'
          properties: {type: {const: end}}
      gap:
        summary: Only a subscription with cursors gets one.
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/Gap'
          properties: {type: {const: gap}}
      presence:
        summary: The members of a watched channel have changed.
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/Presence'
          properties: {type: {const: presence}}
      publish:
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/Publish'
          required: [authorization]
          properties:
            type: {const: publish}
            chain:
              type: integer
              minimum: 1
              description: >-
                With a publish window, a refusal that can be retried gives the
                later publishes with this number ChainBrokenError.
            authorization: {$ref: '#/components/schemas/Authorization'}
        examples:
          - payload: {type: publish, id: p1, channel: /default/orders,
                      events: ['{"order":17}'], idempotencyKeys: [order-17],
                      authorization: {x-api-key: KEY}}
      publish_success:
        summary: The events in `successful` are durable. Check `failed`. With
          `"end":false`, a handler has left the stream open.
        payload:
          allOf:
            - $ref: '#/components/schemas/Operation'
            - $ref: 'openapi.yaml#/components/schemas/PublishResult'
          properties: {type: {const: publish_success}}
      publish_error:
        payload:
          allOf: [$ref: '#/components/schemas/Failure']
          properties: {type: {const: publish_error}}
      unsubscribe:
        payload:
          allOf: [$ref: '#/components/schemas/Operation']
          properties: {type: {const: unsubscribe}}
        examples: [payload: {type: unsubscribe, id: s1}]
      unsubscribe_success:
        payload:
          allOf: [$ref: '#/components/schemas/Operation']
          properties: {type: {const: unsubscribe_success}}
      unsubscribe_error:
        payload:
          allOf: [$ref: '#/components/schemas/Failure']
          properties: {type: {const: unsubscribe_error}}
      error:
        summary: The node did not recognize a message.
        payload:
          allOf: [$ref: '#/components/schemas/Failure']
          properties: {type: {const: error}}

components:
  schemas:
    Id:
      type: string
      description: The client chooses it, and the node repeats it.
      pattern: '^[A-Za-z0-9_+-]{1,128}$'
    Operation:
      type: object
      required: [type, id]
      properties:
        id: {$ref: '#/components/schemas/Id'}
    Failure:
      description: It has no `id` if the request had no valid one.
      allOf: [$ref: 'openapi.yaml#/components/schemas/Errors']
      required: [type]
      properties:
        id: {$ref: '#/components/schemas/Id'}
    Authorization:
      type: object
      description: A credential as HTTP headers. It can differ from message to
        message.
      additionalProperties: {type: string}
      properties:
        x-api-key: {type: string}
        Authorization: {type: string, description: A JWT or another token.}
        host: {type: string, description: Optional. It names the API.}
        weir-resume:
          type: string
          minLength: 16
          maxLength: 128
          description: Optional in a `subscribe` without cursors. A random value
            that the client keeps, by which it resumes instead of by its `id`.
    Replay:
      type: object
      description: Where to start. It has exactly one member.
      minProperties: 1
      maxProperties: 1
      additionalProperties: false
      properties:
        after: {$ref: 'openapi.yaml#/components/parameters/after/schema'}
        last: {$ref: 'openapi.yaml#/components/parameters/last/schema'}
        seconds: {$ref: 'openapi.yaml#/components/parameters/seconds/schema'}
        since: {$ref: 'openapi.yaml#/components/parameters/since/schema'}
        all: {$ref: 'openapi.yaml#/components/parameters/all/schema'}
        complete: {$ref: 'openapi.yaml#/components/parameters/complete/schema'}
    PresenceRequest:
      description: '`true` watches the members of a channel without a wildcard.
        An object also identifies this client.'
      oneOf:
        - type: boolean
        - type: object
          properties:
            id: {type: string, minLength: 1, description: Up to 128 bytes.}
            info: {description: 'Any JSON value of up to 1,024 bytes.'}
            watch: {type: boolean, default: true}
