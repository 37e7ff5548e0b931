name: shop

x-shop: &shop
  build: .
  env_file: [{ path: shop.env, format: raw }]
  extra_hosts: ["db.internal:host-gateway"]
  environment:
    DATABASE_URL: postgres://postgres:${DB_PASSWORD:?}@db.internal:5432/postgres
    UPLOAD_PASSWORD: ${UPLOAD_PASSWORD:?}

services:
  web:
    <<: *shop
    restart: unless-stopped
    labels:
      SERVICE_5000_ROUTE: ${DOMAINS:?}
    depends_on: { migrate: { condition: service_completed_successfully } }
  worker:
    <<: *shop
    command: work
    restart: unless-stopped
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    <<: *shop
    command: migrate
  db:
    image: postgres:17
    restart: unless-stopped
    profiles: [database]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 3s, start_period: 60s }
    environment:
      SERVICE_5432_ROUTE: tcp://db.internal:5432
      POSTGRES_PASSWORD: ${DB_PASSWORD:?}

volumes:
  data:
