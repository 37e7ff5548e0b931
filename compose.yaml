# The whole product behind a real HAProxy:   docker compose up demo
#
# Everything runs on Docker's default bridge, so that containers started by hand (`docker run -e SERVICE_5000_NAME=api
# IMAGE`) are reachable too. That network has no DNS names, so the programs reach the agent through a socket in a shared
# volume.
# Ports are published on loopback only.
#
# With rootless Docker, name its socket:   DOCKER_SOCK=$XDG_RUNTIME_DIR/docker.sock docker compose up demo
#
# The images are built here and never pulled, because anybody could publish images with these names. Add `--build` after a change.
name: disco

x-defaults: &defaults
  network_mode: bridge
  restart: unless-stopped
  pull_policy: never

x-with-agent-socket: &with-agent-socket
  <<: *defaults
  volumes: ["agent-socket:/run/agent"]
  # SELinux would keep containers from using Docker's socket and each other's.
  security_opt: ["label=disable"]

services:
  disco:
    <<: *with-agent-socket
    image: ${DISCO_IMAGE:-disco}
    build: { context: ., target: disco }
    ports:
      - "127.0.0.1:8500:8500"
      - "127.0.0.1:8600:8600"
      - "127.0.0.1:8600:8600/udp"
    healthcheck:
      test: ["CMD", "disco", "members"]
      interval: 1s
      timeout: 5s
      retries: 30
    environment:
      CONSUL_LOCAL_CONFIG: '{"addresses": {"http": "0.0.0.0 unix:///run/agent/http.sock"}, "unix_sockets": {"mode": "0666"}}'
      # Sends metrics and a trace of each change to an OpenTelemetry receiver: DISCO_TELEMETRY=http://HOST:4318
      DISCO_TELEMETRY: "${DISCO_TELEMETRY:-}"
    labels: { SERVICE_IGNORE: "the agent is in the catalog by itself, as consul" }

  registrator:
    <<: *with-agent-socket
    image: ${DISCO_REGISTRATOR_IMAGE:-disco-registrator}
    build: { context: ., target: registrator }
    # HAProxy serves every registered service, so only containers with a SERVICE_NAME are registered (-explicit).
    command: ["-internal", "-explicit", "-cleanup", "consul-unix:///run/agent/http.sock"]
    # Service IDs start with the hostname. It is fixed, so that a new container recognizes the previous one's services.
    hostname: registrator
    volumes: ["agent-socket:/run/agent", "${DOCKER_SOCK:-/var/run/docker.sock}:/var/run/docker.sock"]
    depends_on:
      disco: { condition: service_healthy }

  haproxy:
    <<: *with-agent-socket
    image: ${DISCO_HAPROXY_IMAGE:-disco-haproxy}
    build: { context: ., target: haproxy }
    environment: { CONSUL_HTTP_ADDR: "unix:///run/agent/http.sock" }
    ports: ["127.0.0.1:8080:8080"]
    labels: { SERVICE_IGNORE: "it registers itself, with a tag per service" }
    depends_on:
      disco: { condition: service_healthy }

  api:
    <<: *defaults
    image: ${DISCO_API_IMAGE:-disco-demo-api}
    build: { context: ., target: demo-api }
    environment:
      SERVICE_5000_NAME: api
      SERVICE_5000_CHECK_HTTP: /health
      SERVICE_5000_CHECK_INTERVAL: 2s
    deploy: { replicas: 2 }
    depends_on: [registrator]

  demo:
    <<: *with-agent-socket
    restart: "no"
    image: ${DISCO_DEMO_IMAGE:-disco-demo}
    build: { context: ., target: demo }
    environment:
      CONSUL_HTTP_ADDR: "unix:///run/agent/http.sock"
      DEMO_ONCE: "${DEMO_ONCE:-}"
    depends_on: [api, haproxy, registrator]

volumes:
  agent-socket:
    driver_opts: { type: tmpfs, device: tmpfs, o: "uid=1000,mode=0755,size=64k" }
