# SPDX-License-Identifier: Apache-2.0
# Three nodes, for clients at http://localhost:8081, 8082 and 8083:
#
#     docker compose -f contrib/docker/compose.yaml up --build
#
# This prints an API key for all nodes. With --admin instead of the permissions,
# it prints a key for the console at http://localhost:8091/console.
#
#     docker compose -f contrib/docker/compose.yaml exec a \
#         weir-start key issue --publish '*' --subscribe '*'
x-cluster: &cluster
  WEIR_JOIN: "a:7946, b:7946, c:7946"
  # The console. With this variable, the nodes also have the limits for users of
  # `weir init`, and an isolated node disconnects its clients.
  WEIR_CONFIG: "admin.listen = 0.0.0.0:8090"

x-node: &node
  image: weir
  read_only: true
  restart: on-failure
  stop_grace_period: 1m
  depends_on:
    keys:
      condition: service_completed_successfully

services:
  keys:
    image: weir
    build:
      context: ../..
      dockerfile: contrib/docker/Dockerfile
    command: prepare
    volumes: ["keys:/etc/weir"]
  a:
    <<: *node
    hostname: a
    environment: {<<: *cluster, WEIR_URL: "http://localhost:8081"}
    ports: ["8081:8080", "127.0.0.1:8091:8090"]
    volumes: ["keys:/etc/weir", "data-a:/var/lib/weir"]
  b:
    <<: *node
    hostname: b
    environment: {<<: *cluster, WEIR_URL: "http://localhost:8082"}
    ports: ["8082:8080", "127.0.0.1:8092:8090"]
    volumes: ["keys:/etc/weir", "data-b:/var/lib/weir"]
  c:
    <<: *node
    hostname: c
    environment: {<<: *cluster, WEIR_URL: "http://localhost:8083"}
    ports: ["8083:8080", "127.0.0.1:8093:8090"]
    volumes: ["keys:/etc/weir", "data-c:/var/lib/weir"]

# Compose reads a name of one letter as a Windows drive, on every system.
volumes: {keys: , data-a: , data-b: , data-c: }
