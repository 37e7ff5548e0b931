# Runs disco-template and nginx in nginx's own image. docs/recipes/run-permanently.md has the steps.
services:
  nginx:
    image: nginx:1.30-trixie
    user: "101:101"
    # After a crash, Docker can take a container with "unless-stopped" for one that you have stopped.
    restart: always
    # The agent listens on the host's loopback, and the host reaches the containers of all networks.
    network_mode: host
    labels:
      SERVICE_IGNORE: "true"
    environment:
      NGINX_TEMP_DIR: /tmp/nginx
    volumes:
      - /usr/local/lib/disco:/opt/disco:ro
      - ./config:/etc/disco/nginx:ro
    secrets: [token]
    # This directory is empty at each start, so nginx never starts from an outdated nginx.conf.
    tmpfs: ["/run/nginx:uid=101,gid=101,mode=700"]
    working_dir: /run/nginx
    entrypoint: [/opt/disco/node, /opt/disco/dist/disco-template.js]
    command: [-config=/opt/disco/examples/nginx/compose/template.hcl, -watch-templates]
    # disco-template then gives nginx time to finish its requests.
    stop_signal: SIGINT

secrets:
  token:
    file: ./nginx.token
