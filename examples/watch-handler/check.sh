#!/bin/sh
# A handler: reads the checks of a service as JSON from standard input, and the index from CONSUL_INDEX. It appends the
# unhealthy instances to the file ALERTS; it could also send a mail.
jq -r --arg index "$CONSUL_INDEX" '"\($index) " + ([.[] | select(.Status != "passing") | "\(.ServiceID) is \(.Status)"] | join(", ") | if . == "" then "all are healthy" else . end)' >>"$ALERTS"
