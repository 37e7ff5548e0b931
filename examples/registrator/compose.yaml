# Labels for disco-registrator. With -internal no port has to be published.
#
#   docker compose -f examples/registrator/compose.yaml up -d
#   disco-registrator -internal -network front consul://127.0.0.1:8500
#
# The same registrations without containers, from this file:
#
#   disco-registrator -once -dry -source compose=examples/registrator/compose.yaml consul://127.0.0.1:8500
name: shop
services:
  api:
    image: ${IMAGE:-disco-demo}
    pull_policy: never
    # AirPlay uses port 5000 on macOS: write "5080:5000" there.
    ports: ["5000:5000", "9090:9090"]
    networks: { front: {}, back: {} }
    # Time to finish open requests after the stop signal. disco.service.drain says the same to the registrator.
    stop_grace_period: 10s
    labels:
      disco.service.5000.name: api
      disco.service.5000.tags: v1,public
      disco.service.5000.check.http: /health
      disco.service.5000.check.interval: 2s
      disco.service.9090.name: api-metrics
      disco.service.9090.network: back
      disco.service.drain: 10s
      disco.service.team: shop
  database:
    image: postgres:16
    networks: { back: {} }
    # The registrator uses this as the check of the service, unless `disco.service.check.docker` is "off".
    healthcheck: { test: [CMD, pg_isready], interval: 5s }
    expose: ["5432"]
    environment:
      SERVICE_NAME: database
networks:
  front: {}
  back: {}
