# SPDX-License-Identifier: Apache-2.0
# Traefik 3 in front of three nodes of weir: a file for its file provider.
# Start Traefik with these options, or put them into its static configuration.
# With the default readTimeout, it ends a streamed publish after 60 seconds.
#
#     --providers.file.filename=/etc/traefik/weir.yml
#     --entryPoints.websecure.address=:443
#     --entryPoints.websecure.transport.respondingTimeouts.readTimeout=0
#
# The nodes are those of doc/operate/deployment.md. Each has this machine's
# address in proxies.trusted, and https://events.example.com in cluster.urls.
# Copy their ca.pem to /etc/ssl/weir-ca.pem.
# If their certificate lacks their addresses, add serverName beside rootCAs.
# For nodes that serve plain HTTP, change their URLs to http and 8080, and delete
# the rootCAs line.

http:
  routers:
    weir:
      entryPoints: [websecure]
      rule: Host(`events.example.com`)
      middlewares: [weir-retry]
      service: weir
      tls: {}
    weir-lines:
      entryPoints: [websecure]
      rule: Host(`events.example.com`) && HeaderRegexp(`Content-Type`, `^application/x-ndjson`) && (!HeaderRegexp(`Content-Length`, `.`) || HeaderRegexp(`Weir-Duplex`, `.`))
      middlewares: [weir-close, weir-retry]
      service: weir
      tls: {}

    # Only for pages that read event streams from your application's own origin.
    # The longer rule takes precedence over the application's own router.
    weir-streams:
      entryPoints: [websecure]
      rule: Host(`app.example.com`) && (Path(`/event/stream`) || Path(`/event/stream.js`))
      middlewares: [weir-retry]
      service: weir
      tls: {}
    app:
      entryPoints: [websecure]
      rule: Host(`app.example.com`)
      service: app
      tls: {}

  middlewares:
    # Traefik tries another node only if it could not send the request.
    weir-retry:
      retry:
        attempts: 4
    # Traefik delays an early response and drops parts of the body, unless it
    # closes the connection afterwards. A streamed publish gets such a response
    # after an error, or if its sender asks with Weir-Duplex. Never add that
    # header here, because another proxy in front may drop parts too.
    weir-close:
      headers:
        customResponseHeaders: {Connection: close}

  services:
    # If no node can store publishes, those that are alive still serve readers.
    weir:
      failover:
        service: weir-fit
        fallback: weir-alive
    weir-fit:
      loadBalancer:
        serversTransport: weir
        healthCheck: {path: /readyz/publish, interval: 2s, timeout: 2s}
        servers:
          - url: https://10.0.0.1:8443
          - url: https://10.0.0.2:8443
          - url: https://10.0.0.3:8443
    weir-alive:
      loadBalancer:
        serversTransport: weir
        healthCheck: {path: /readyz, interval: 2s, timeout: 2s}
        servers:
          - url: https://10.0.0.1:8443
          - url: https://10.0.0.2:8443
          - url: https://10.0.0.3:8443
    app:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:8000

  serversTransports:
    weir:
      rootCAs: [/etc/ssl/weir-ca.pem]
      forwardingTimeouts:
        dialTimeout: 5s
        idleConnTimeout: 60s # shorter than limits.idle_timeout of the nodes

# With a certificate resolver, name that in each router's `tls` instead.
tls:
  certificates:
    - certFile: /etc/ssl/events.example.com.pem
      keyFile: /etc/ssl/private/events.example.com.key
    - certFile: /etc/ssl/app.example.com.pem
      keyFile: /etc/ssl/private/app.example.com.key
