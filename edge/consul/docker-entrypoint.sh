#!/bin/sh
# Accepts the commands of Consul's official image. agent/config/image.ts has its other conventions.
case ${1:-} in
agent) export DISCO_IMAGE_COMMAND=agent ;;
# These disco commands have the same names as system programs.
"" | -* | info | join | login | watch) ;;
# Another program, such as `consul` or `sh`, runs instead of disco.
*) if which "$1" >/dev/null 2>&1; then exec "$@"; fi ;;
esac
exec disco "$@"
