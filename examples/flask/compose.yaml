# disco-registrator reads the name and the check from here: from the container after `docker compose up`, or without Docker with
# `-source compose=examples/flask/compose.yaml`.
services:
  app:
    image: ${IMAGE:-app}
    pull_policy: never
    network_mode: host
    expose: ["5050"]
    environment:
      FLASK_RUN_PORT: "5050"
      SERVICE_5050_NAME: api
      SERVICE_CHECK_HTTP: /api/health
      SERVICE_CHECK_INTERVAL: 1s
