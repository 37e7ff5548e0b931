# The demo with access control: every request without a token is refused, and each program has a token with the least rights.
#
#   docker compose -f compose.yaml -f examples/demo/acl.compose.yaml up demo
#
# tokens.sh creates the tokens when the agent has started. Each one is in a volume of its own, in a file that only its program can read.
services:
  disco:
    command:
      - agent
      - -server
      - -bootstrap
      - -node=disco
      - -data-dir=/data
      - -client=0.0.0.0
      - -ui
      - -hcl=acl { enabled = true, default_policy = "deny", enable_token_persistence = true }
    healthcheck:
      # `disco members` needs a token.
      test: ["CMD", "disco", "catalog", "datacenters"]

  tokens:
    image: ${DISCO_IMAGE:-disco}
    pull_policy: never
    network_mode: none
    security_opt: ["label=disable"]
    user: "0:0"
    entrypoint: ["sh", "/tokens.sh"]
    environment: { CONSUL_HTTP_ADDR: "unix:///run/agent/http.sock" }
    healthcheck: { disable: true }
    labels: { SERVICE_IGNORE: "it ends when the tokens exist" }
    volumes:
      - ./examples/demo/tokens.sh:/tokens.sh:ro
      - agent-socket:/run/agent
      - management-token:/tokens/management
      - registrator-token:/tokens/registrator
      - haproxy-token:/tokens/haproxy
      - demo-token:/tokens/demo
    depends_on:
      disco: { condition: service_healthy }

  registrator:
    environment: { CONSUL_HTTP_TOKEN_FILE: /run/token/secret }
    volumes: ["registrator-token:/run/token:ro"]
    depends_on:
      tokens: { condition: service_completed_successfully }

  haproxy:
    environment: { CONSUL_HTTP_TOKEN_FILE: /run/token/secret }
    volumes: ["haproxy-token:/run/token:ro"]
    depends_on:
      tokens: { condition: service_completed_successfully }

  demo:
    environment: { CONSUL_HTTP_TOKEN_FILE: /run/token/secret }
    volumes: ["demo-token:/run/token:ro"]
    depends_on:
      tokens: { condition: service_completed_successfully }

volumes:
  management-token:
  registrator-token:
  haproxy-token:
  demo-token:
