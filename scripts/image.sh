#!/usr/bin/env bash
# Builds the images: disco, disco-registrator, disco-haproxy, disco-demo-api, disco-demo, disco-edge, disco-all.
# Arguments go to `docker build` (for example --build-arg NODE_IMAGE=docker.io/library/node:26-trixie-slim).
set -euo pipefail
cd "$(dirname "$0")/.."

for image in disco:disco registrator:disco-registrator haproxy:disco-haproxy demo-api:disco-demo-api demo:disco-demo edge:disco-edge all:disco-all; do
	docker build --quiet --target "${image%%:*}" --tag "${image#*:}" "$@" . >/dev/null
	echo "built ${image#*:}"
done
