#!/bin/sh
# Docker's HEALTHCHECK of disco-edge and disco-all: prints the response of process 1 at the given socket (health.ts),
# and fails unless it is "ok".
# While process 1 holds the check open, it sends a dot at least every five seconds.
response=$(socat -u -T 6.5 "UNIX-CONNECT:$1" STDOUT 2>&1) || response="process 1 of the container is not responding: $response"
dots=${response%%[!.]*}
result=${response#"$dots"}

printf '%s\n' "${result:-process 1 of the container is not responding}"
[ "$result" = ok ]
