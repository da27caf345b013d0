# SPDX-License-Identifier: Apache-2.0
# Any number of nodes and PostgreSQL on one machine. README.md has the commands.
name: "starter"

services:
  app:
    build: .
    scale: 3
    environment:
      # Compose's network does not leave this machine, and this database has no certificate.
      DATABASE_URL: postgresql://phub@database/phub?sslmode=disable
      PGPASSWORD: &password ${DATABASE_PASSWORD:?set it in .env}
      PHUB_SECRET: ${PHUB_SECRET:?set it in .env}
      PHUB_FORMER_SECRET: ${PHUB_FORMER_SECRET:-}
    # Docker gives each node a free port.
    ports: ["127.0.0.1::8080"]
    healthcheck:
      test: [CMD, curl, --fail, --silent, "http://127.0.0.1:8080/ready"]
      interval: 2s
      start_period: 60s
    read_only: true
    tmpfs: ["/tmp:mode=1777"]
    cap_drop: [ALL]
    restart: unless-stopped
    # A node takes up to 25 seconds to leave.
    stop_grace_period: 30s
    depends_on:
      database: {condition: service_healthy}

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
  data:
