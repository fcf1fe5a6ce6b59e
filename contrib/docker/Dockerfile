# SPDX-License-Identifier: Apache-2.0
# An image of weir, made at the top of its source:
#
#     docker build -t weir -f contrib/docker/Dockerfile .
#
# doc/start/container.md shows how to run it. With --build-arg JS=yes the image
# runs handlers in JavaScript, too, and with --build-arg ENGINES=yes it connects
# to Kafka, NATS and PostgreSQL. Debian 12 would not do for that: its librdkafka
# cannot log in to Kafka 4 with SCRAM.
FROM debian:trixie-slim AS build
ARG JS
ARG ENGINES
COPY . /source
WORKDIR /source
RUN contrib/setup ${JS:+--js} ${ENGINES:+--engines} && ./autogen.sh
RUN mkdir /build && cd /build && /source/configure -q --enable-lto && \
    make -s -j "$(nproc)" && strip weir*
# The packages that hold the libraries which these programs load.
RUN ldd /build/weir* >/build/libraries && \
    sed -n 's|.* => \(/[^ ]*\) .*|\1|p' /build/libraries | xargs realpath | \
        sort -u | xargs dpkg-query --search >/build/owners && \
    cut -d: -f1 /build/owners | sort -u >/build/packages

FROM debian:trixie-slim
COPY --from=build /build/packages /tmp/packages
# The readiness probe of the Helm chart uses openssl.
RUN apt-get update -qq && xargs apt-get install -y -qq \
        --no-install-recommends ca-certificates openssl </tmp/packages && \
    rm -rf /tmp/packages /var/lib/apt/lists/*
# Under --user, another user must reach a file that is mounted into /etc/weir.
RUN useradd --system --uid 990 --home-dir /var/lib/weir weir && \
    install -d -o weir -g weir -m 700 /var/lib/weir && \
    install -d -o weir -g weir -m 711 /etc/weir
COPY --from=build /build/weir* /usr/bin/
COPY contrib/docker/start /usr/bin/weir-start
# Kubernetes can verify runAsNonRoot only for a number.
USER 990
# Compose passes an unnamed volume on to a new container only if the image
# declares it, and /etc/weir may have the only copy of an issuer.
VOLUME /var/lib/weir /etc/weir
# Traefik sends clients to the lowest exposed port, and only to a healthy
# container. Nodes reach each other without EXPOSE.
EXPOSE 8080
HEALTHCHECK --interval=1500ms --timeout=2s --retries=14 --start-period=300s \
    CMD ["weir-start", "healthy"]
ENTRYPOINT ["weir-start"]
CMD ["serve"]
