# Three ZooKeeper servers with their sidecars, and a Prometheus with the alerting rules.
#
#   docker compose up --build         the status pages are on http://localhost:4881, 4882 and 4883
#   docker compose pause zookeeper-1  imitates a hung server; undo it with unpause
#
# Prometheus is on http://localhost:9090. A sidecar shares its server's network namespace, as in a
# pod, so restart the sidecar too after you have stopped and started its server.
name: quorum-probe

x-zookeeper: &zookeeper
  image: docker.io/library/zookeeper:3.9

x-zookeeper-environment: &zookeeper-environment
  ZOO_SERVERS: >-
    server.1=zookeeper-1:2888:3888;2181
    server.2=zookeeper-2:2888:3888;2181
    server.3=zookeeper-3:2888:3888;2181

x-sidecar: &sidecar
  build: ../..
  read_only: true
  cap_drop: [ALL]

x-sidecar-environment: &sidecar-environment
  QUORUM_PROBE_MEMBERS: zookeeper-1,zookeeper-2,zookeeper-3
  QUORUM_PROBE_ASK: server,peers,envoy

services:
  zookeeper-1:
    <<: *zookeeper
    hostname: zookeeper-1
    environment:
      <<: *zookeeper-environment
      ZOO_MY_ID: 1
    ports: ["127.0.0.1:2181:2181", "127.0.0.1:4881:4888"]
  sidecar-1:
    <<: *sidecar
    network_mode: service:zookeeper-1
    environment:
      <<: *sidecar-environment
      QUORUM_PROBE_POD_NAME: zookeeper-1

  zookeeper-2:
    <<: *zookeeper
    hostname: zookeeper-2
    environment:
      <<: *zookeeper-environment
      ZOO_MY_ID: 2
    ports: ["127.0.0.1:2182:2181", "127.0.0.1:4882:4888"]
  sidecar-2:
    <<: *sidecar
    network_mode: service:zookeeper-2
    environment:
      <<: *sidecar-environment
      QUORUM_PROBE_POD_NAME: zookeeper-2

  zookeeper-3:
    <<: *zookeeper
    hostname: zookeeper-3
    environment:
      <<: *zookeeper-environment
      ZOO_MY_ID: 3
    ports: ["127.0.0.1:2183:2181", "127.0.0.1:4883:4888"]
  sidecar-3:
    <<: *sidecar
    network_mode: service:zookeeper-3
    environment:
      <<: *sidecar-environment
      QUORUM_PROBE_POD_NAME: zookeeper-3

  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus:/etc/prometheus/quorum-probe:ro
