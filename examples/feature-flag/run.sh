#!/bin/sh
# A feature flag: a key switches a new function on while the program runs, first for some customers.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl
agent
start shop node "$here/shop.mjs" "$HOST" 9001
shop=$pid
# How many of 100 customers see the new checkout.
count() { for customer in $(seq 100); do printf 'url = "http://%s:9001/?customer=%s"\n' "$HOST" "$customer"; done | curl -sSf -K - | grep -c new; }
eventually "the shop" 'curl -sf "http://$HOST:9001/"'
step "The flag is off while the key does not exist."
equal "$(count || true)" 0
step "Switch it on for a fifth of the customers:"
show disco kv put flags/new-checkout 20
eventually "some" '[ "$(count)" -gt 5 ] && [ "$(count)" -lt 40 ]'
some=$(count)
echo "$some of 100"
equal "$(count)" "$some"
step "A typing error changes nothing, and the program reports it:"
show disco kv put flags/new-checkout "twenty"
eventually "the complaint" 'grep "is no percentage" "$work/shop.log"'
equal "$(count)" "$some"
step "Switch it on for all customers, without a restart:"
show disco kv put flags/new-checkout 100
eventually "all" '[ "$(count)" = 100 ]'
kill -0 "$shop"
count
