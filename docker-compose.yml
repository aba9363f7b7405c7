# Three nodes with mutual TLS between them and a balancer in front.
#
#   docker compose up --build --wait
#   docker compose logs | grep "amAdmin's password"
#
# .env.example has the optional settings. docs/operations/disaster-recovery.md describes backups.
#
# The balancer listens on this machine's port 8080; the nodes are reached through it alone. State
# lies in the volumes: `docker compose down` keeps it, `docker compose down --volumes` ends it.
#
# Certificates are renewed in their last 30 days by each `docker compose up`, or without one by
# `docker compose run --rm certs`; running nodes take them over. See deploy/make-certs.

name: quorate

x-node: &node
  # The service `certs` builds or pulls the image. Docker rejects concurrent builds of the same tag.
  image: ${QUORATE_IMAGE:-quorate:local}
  pull_policy: never
  restart: unless-stopped
  depends_on:
    certs:
      condition: service_completed_successfully
  # Longer than shutdown_seconds: a node that is asked to stop hands leadership over first.
  stop_grace_period: 10s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]
  networks: [inside]
  healthcheck:
    test: ["CMD", "quorate-ready"]
    interval: 2s
    timeout: 3s
    retries: 5
    start_period: 20s

x-environment: &environment
  QUORATE_CLUSTER: 1=node1:8090,2=node2:8090,3=node3:8090
  QUORATE_HTTP: 0.0.0.0:8080
  QUORATE_PEER: 0.0.0.0:8090
  QUORATE_MANAGEMENT: 0.0.0.0:9090
  QUORATE_DATA_DIR: /var/lib/quorate/data
  QUORATE_BASE_URL: ${QUORATE_BASE_URL:-http://localhost:8080}
  # The balancer and nobody else. Callers from this machine arrive from the network's gateway.
  QUORATE_TRUSTED_PROXIES: 172.31.255.254
  QUORATE_PEER_TLS_CA: /etc/quorate/node/ca.pem
  QUORATE_PEER_TLS_CERT: /etc/quorate/node/node.pem
  QUORATE_PEER_TLS_KEY: /etc/quorate/node/node.key
  QUORATE_MASTER_KEY_FILE: /etc/quorate/node/master.key
  QUORATE_ADMIN_PASSWORD: ${QUORATE_ADMIN_PASSWORD:-}
  QUORATE_LOG_FORMAT: json

services:
  certs:
    extends:
      file: deploy/compose-image.yml
      service: image${QUORATE_IMAGE:+-published}
    entrypoint: [quorate-make-certs]
    command: []
    restart: "no"
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # The second one covers the image's volume, which would be left behind by every `down`.
    tmpfs: [/tmp, /var/lib/quorate]
    healthcheck:
      disable: true
    volumes:
      - ca:/etc/quorate/ca
      - tls1:/etc/quorate/tls/1
      - tls2:/etc/quorate/tls/2
      - tls3:/etc/quorate/tls/3

  node1:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "1"
    volumes:
      - data1:/var/lib/quorate
      - tls1:/etc/quorate/node:ro

  node2:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "2"
    volumes:
      - data2:/var/lib/quorate
      - tls2:/etc/quorate/node:ro

  node3:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "3"
    volumes:
      - data3:/var/lib/quorate
      - tls3:/etc/quorate/node:ro

  balancer:
    image: haproxy:3.0-alpine
    restart: unless-stopped
    # Waits for no node to be healthy: two of them can serve, and HAProxy checks each itself.
    depends_on: [node1, node2, node3]
    ports:
      - "127.0.0.1:8080:8080"
    volumes:
      - ./deploy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro
    networks:
      inside:
        ipv4_address: 172.31.255.254
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8080/am/json/health/ready"]
      interval: 2s
      timeout: 3s
      retries: 5
      # Longer than a node may take to become healthy.
      start_period: 60s

networks:
  inside:
    # A network of a known range, so that the balancer has an address that the nodes can trust.
    ipam:
      config:
        - subnet: 172.31.255.0/24

volumes:
  ca:
  tls1:
  tls2:
  tls3:
  data1:
  data2:
  data3:
