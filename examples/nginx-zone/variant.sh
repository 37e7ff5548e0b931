#!/bin/sh
# Prints zone.conf if nginx can follow SRV records in an upstream, otherwise variable.conf. nginx can do this from
# 1.27.3 on, and "nginx-plus", the commercial edition, in every version. NGINX_PROGRAM selects another nginx than the
# one on the PATH.
set -eu
version=$("${NGINX_PROGRAM:-nginx}" -v 2>&1)
case $version in *nginx-plus*) echo zone.conf && exit ;; esac
number=$(printf '%s\n' "$version" | sed -n 's|.*nginx/\([0-9]*\)\.\([0-9]*\)\.\([0-9]*\).*|\1 \2 \3|p')
# shellcheck disable=SC2086
set -- $number
[ $# -eq 3 ] || { echo "variant.sh: cannot read the version of nginx: $version" >&2; exit 1; }
if [ $(($1 * 1000000 + $2 * 1000 + $3)) -ge 1027003 ]; then echo zone.conf; else echo variable.conf; fi
