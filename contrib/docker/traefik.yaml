# SPDX-License-Identifier: Apache-2.0
# One node behind Traefik; see doc/start/container.md. The variables come from
# your shell, or from the file that you pass with --env-file.
#
#     docker compose -f contrib/docker/traefik.yaml up -d
#
# A platform such as Coolify has its own Traefik. Copy only the service `weir`.
name: weir
services:
  weir:
    image: ${WEIR_IMAGE:-weir}
    read_only: true
    restart: unless-stopped
    stop_grace_period: 1m
    environment:
      WEIR_BACKEND_KEY: ${WEIR_BACKEND_KEY:?}
      WEIR_JWT_SECRET: ${WEIR_JWT_SECRET:?}
      WEIR_ORIGIN: ${WEIR_ORIGIN:?}
      # Docker's default networks. Only Traefik passes outside clients to 8080.
      WEIR_PROXY: 172.16.0.0/12, 192.168.0.0/16
    ports: ["127.0.0.1:8090:8090"] # the console
    volumes: ["data:/var/lib/weir"]
    labels:
      traefik.enable: "true"
      traefik.http.routers.weir.rule: Host(`${WEIR_HOST:-localhost}`)
      # With these, a response can reach the sender of a streamed publish while
      # it sends. contrib/proxies/traefik.yml explains them.
      traefik.http.routers.weir-lines.rule: >-
        Host(`${WEIR_HOST:-localhost}`) &&
        HeaderRegexp(`Content-Type`, `^application/x-ndjson`) &&
        (!HeaderRegexp(`Content-Length`, `.`) || HeaderRegexp(`Weir-Duplex`, `.`))
      traefik.http.routers.weir-lines.middlewares: weir-close
      traefik.http.middlewares.weir-close.headers.customResponseHeaders.Connection: close
  traefik:
    image: traefik:v3
    restart: unless-stopped
    command:
      - --providers.docker.exposedByDefault=false
      - --entryPoints.web.address=:80
      - --entryPoints.websecure.address=:443
      # With the default, Traefik ends a streamed publish after 60 seconds.
      - --entryPoints.web.transport.respondingTimeouts.readTimeout=0
      - --entryPoints.websecure.transport.respondingTimeouts.readTimeout=0
      # With WEIR_CERTIFICATES=letsencrypt, Traefik orders a certificate for
      # WEIR_HOST. Otherwise it signs one itself.
      - --entryPoints.websecure.http.tls=true
      - --entryPoints.websecure.http.tls.certResolver=${WEIR_CERTIFICATES:-}
      - --certificatesResolvers.letsencrypt.acme.tlsChallenge=true
      - --certificatesResolvers.letsencrypt.acme.storage=/certificates/acme.json
    ports: ["80:80", "443:443"]
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - certificates:/certificates

volumes: {data: , certificates: }
