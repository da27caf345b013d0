# SPDX-License-Identifier: Apache-2.0
# Three nodes and PostgreSQL on one machine. The guide "Using PostgreSQL" has the commands.
name: phub

x-node: &node
  image: phub-compose
  # The service `certificates` builds it.
  pull_policy: never
  environment:
    PHUB_LISTEN: 0.0.0.0:7946
    PHUB_SEEDS: a:7946,b:7946,c:7946
    PHUB_CA: /tls/ca.pem
    PHUB_STORE: postgresql://phub@database/phub
    PHUB_PARTITION: sharedStore
    PGPASSWORD: &password ${DATABASE_PASSWORD:?set it in deploy/.env}
  volumes: ["tls:/tls:ro"]
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  restart: unless-stopped
  # A node takes up to 25 seconds to leave.
  stop_grace_period: 30s
  depends_on:
    certificates: {condition: service_completed_successfully}
    database: {condition: service_healthy}

services:
  a:
    <<: *node
    command: [node, --name=a, --cert=/tls/a.pem, --key=/tls/a.key]
  b:
    <<: *node
    command: [node, --name=b, --cert=/tls/b.pem, --key=/tls/b.key]
  c:
    <<: *node
    command: [node, --name=c, --cert=/tls/c.pem, --key=/tls/c.key]

  # Runs once. To renew the certificates, take the services down and remove the volume phub_tls.
  certificates:
    image: phub-compose
    build: ..
    pull_policy: build
    user: "0"
    network_mode: none
    entrypoint: [sh, -ec]
    command: ["test -f /tls/c.pem || phub certs /tls a b c; rm -f /tls/ca.key; chown -R 10001:10001 /tls"]
    volumes: ["tls:/tls"]

  database:
    image: postgres:17
    environment:
      POSTGRES_USER: phub
      POSTGRES_PASSWORD: *password
    volumes: ["data:/var/lib/postgresql/data"]
    restart: unless-stopped
    healthcheck:
      # Over TCP, which the server offers only once the database has been created.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=phub]
      interval: 2s
      retries: 30

volumes:
  tls:
  data:
