# A liveness probe and two replicas with Docker alone: a failing HEALTHCHECK ends process 1, and the restart policy starts the container again.
#
#   npm run image; docker compose -f examples/kubernetes/compose.yaml up -d
#   docker exec pods-pod-1 touch /tmp/sick; docker ps          # it ends and starts again
#
# The registrator uses the HEALTHCHECK as the service's check, so that the container gets no requests in this time. If process 1 ignores
# SIGTERM, a watch outside of the container has to restart it (disco watch -type checks -state critical ...).
name: pods
services:
  pod:
    image: ${DISCO_API_IMAGE:-disco-demo-api}
    pull_policy: never
    network_mode: bridge
    restart: always
    deploy: { replicas: 2 }
    environment: { SERVICE_5000_NAME: pod, DRAIN_QUIET_MS: "200" }
    healthcheck:
      test:
        - CMD-SHELL
        - |
          if [ -e /tmp/sick ]; then rm /tmp/sick; kill 1; exit 1; fi
          node -e 'fetch("http://127.0.0.1:5000/health").then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))' || { kill 1; exit 1; }
      interval: 1s
      timeout: 10s
      start_period: 10s
