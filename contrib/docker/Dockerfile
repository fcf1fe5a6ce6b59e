# SPDX-License-Identifier: Apache-2.0
# An image of weir, made at the top of its source:
#
#     docker build -t weir -f contrib/docker/Dockerfile .
#     docker run --name weir --read-only -p 8080:8080 -v weir:/var/lib/weir \
#         -v weir-keys:/etc/weir weir
#     docker exec weir weir key issue --issuer /etc/weir/issuer \
#         --publish '*' --subscribe '*' --valid 365d
#
# A weir.conf in /etc/weir is taken instead of the one that `start` makes, and
# that directory may be read-only. With --build-arg JS=yes the image runs
# handlers in JavaScript, too, and with --build-arg ENGINES=yes it connects to
# Kafka, NATS and PostgreSQL. Debian 12 would not do for that: its librdkafka
# cannot log in to Kafka 4 with SCRAM.
FROM debian:trixie-slim AS build
ARG JS
ARG ENGINES
COPY . /source
WORKDIR /source
RUN contrib/setup ${JS:+--js} ${ENGINES:+--engines} && ./autogen.sh
RUN mkdir /build && cd /build && /source/configure -q && \
    make -s -j "$(nproc)" && strip weir*

FROM debian:trixie-slim
ARG JS
ARG ENGINES
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends \
        ca-certificates libcurl4t64 ${JS:+libjavascriptcoregtk-4.1-0} \
        ${ENGINES:+libnats3.10 libpq5 librdkafka1} \
        libpcre2-8-0 libseccomp2 libyaml-0-2 \
        liblmdb0 libprotobuf-c1 libsodium23 libssl3t64 libuv1t64 libwslay1 \
        zlib1g && \
    rm -rf /var/lib/apt/lists/*
RUN useradd --system --uid 990 --home-dir /var/lib/weir weir && \
    install -d -o weir -g weir -m 700 /var/lib/weir /etc/weir
COPY --from=build /build/weir* /usr/bin/
COPY contrib/docker/start /usr/bin/weir-start
USER weir
VOLUME /var/lib/weir /etc/weir
EXPOSE 8080 7946 7946/udp
HEALTHCHECK --interval=10s --timeout=5s CMD ["weir-start", "healthy"]
ENTRYPOINT ["weir-start"]
CMD ["serve"]
