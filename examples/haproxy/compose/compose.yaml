# Runs disco-template and HAProxy in HAProxy's own image. docs/recipes/run-permanently.md has the steps.
services:
  haproxy:
    image: haproxy:3.2-trixie
    # After a crash, Docker can take a container with "unless-stopped" for one that you have stopped.
    restart: always
    # The agent listens on the host's loopback, and the host reaches the containers of all networks.
    network_mode: host
    labels:
      SERVICE_IGNORE: "true"
    volumes:
      - /usr/local/lib/disco:/opt/disco:ro
      - ./config:/etc/disco/haproxy:ro
    secrets: [token]
    # This directory is empty at each start, so HAProxy never starts from an outdated haproxy.cfg.
    tmpfs: ["/run/haproxy:uid=99,gid=99,mode=700"]
    working_dir: /run/haproxy
    environment:
      HAPROXY_SOCKET_DIR: /run/haproxy
    entrypoint: [/opt/disco/node, /opt/disco/dist/disco-template.js]
    command:
      - -consul-token-file=/run/secrets/token
      - -template=/etc/disco/haproxy/haproxy.ctmpl:haproxy.cfg
      - -check=haproxy -c -f {{.Src}}
      - -watch-templates
      - -exec=haproxy -W -db -f haproxy.cfg
      - -exec-reload-signal=SIGUSR2
      - -exec-kill-signal=SIGUSR1
      - -exec-kill-timeout=8s
    # disco-template then gives HAProxy time to finish its requests.
    stop_signal: SIGINT

secrets:
  token:
    file: ./haproxy.token
