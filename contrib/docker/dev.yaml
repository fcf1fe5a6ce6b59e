# SPDX-License-Identifier: Apache-2.0
# `weir dev` in a container, for macOS and Windows; see doc/start/install.md.
#
#     docker compose -f contrib/docker/dev.yaml up --build
name: weir-dev
services:
  dev:
    container_name: weir-dev
    build:
      context: ../..
      dockerfile: contrib/docker/Dockerfile
      args: {JS: "yes"}
    command: >-
      dev --listen 0.0.0.0:8080 --tls-listen 0.0.0.0:8443
      --admin-listen 0.0.0.0:8090
    # Only this machine reaches them.
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:8443:8443", "127.0.0.1:8090:8090"]
    read_only: true
    tmpfs: [/tmp] # for the quick start
    volumes: ["data:/var/lib/weir"]

volumes: {data: }
