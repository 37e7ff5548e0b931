#!/usr/bin/env bash
# Runs the long suite, or some of its steps: npm run test:long [-- STEP...]. A step that fails does not stop the others.
# DISCO_LONG=1 gives the tests the lengths that take too much time for each commit.
set -uo pipefail
cd "$(dirname "$0")/.."

steps=(long programs containers etcd soak quick node properties fuzz gossip)

suite() { node --import tsx scripts/test/main.ts "$1"; }

step_long() { suite long; }
step_programs() { suite programs; }
step_containers() { suite containers; }
step_quick() { suite quick; }

# Runs the tests of clusters that do not read Raft's files again, with servers whose log is in etcd.
step_etcd() {
	DISCO_TEST_ENGINE=etcd npx vitest run --project e2e \
		test/cluster/{access-rollout,acl,consul,kill,roles,rolling,secure-stages,tls}.test.ts test/dns/stale.test.ts
}

# Runs real agents under load and faults, with containers in a real Docker engine.
step_soak() { bash scripts/soak.sh 30m --docker; }

# Runs `npm test` on the Node that the packages contain. Its build stores functions that only this Node can use.
step_node() {
	env -u DISCO_LONG -u DISCO_BUILT PATH="$shipped:$PATH" node --import tsx scripts/test/main.ts quick && node scripts/build.mjs
}

# Runs the unit tests with other random cases. The simulations in agent/sim have seeds of their own, which would be the same again.
step_properties() {
	local round seed rounds=${ROUNDS:-4}
	for round in $(seq "$rounds"); do
		seed=$(($(date +%s) + round))
		echo "round $round of $rounds, PROPERTY_SEED=$seed"
		PROPERTY_SEED=$seed npx vitest run --project unit --exclude 'agent/sim/**/*.sim.ts' || return 1
	done
}

# Looks for inputs that break a parser, with other random inputs each time.
step_fuzz() { npm run --silent fuzz -- 60s --seed "$(date +%s)"; }

# Simulates 10,000 members in a separate process with a large heap, and repeats the first seconds. The steps that kill members
# have only 2,000, because 100 killed members of 10,000 cause a million suspicions, which take more than 15 minutes.
step_gossip() {
	local first again
	npm run --silent sim:large -- --nodes 10000 --steps event,leave,join &&
		npm run --silent sim:large -- --nodes 2000 &&
		first=$(npm run --silent sim:large -- --nodes 10000 --steps event | grep '^trace') &&
		again=$(npm run --silent sim:large -- --nodes 10000 --steps event | grep '^trace') || return 1
	[ "$first" = "$again" ] || { echo "10,000 members: the same seed is not the same run" && return 1; }
}

[ $# -gt 0 ] || set -- "${steps[@]}"
for step in "$@"; do
	declare -F "step_$step" >/dev/null || { echo "unknown step \"$step\"; choose from: ${steps[*]}" >&2 && exit 2; }
done
shipped=${DISCO_TOOLS:-$HOME/.cache/disco-tools}/node/bin
[ -x "$shipped/node" ] || { echo "the long suite needs its tools: npm run tools -- long" >&2 && exit 1; }

node scripts/build.mjs || exit 1
export DISCO_LONG=1 DISCO_BUILT=1
trap 'exit 130' INT
passed=0 failed=0 summary=
for step in "$@"; do
	began=$SECONDS
	if "step_$step"; then
		passed=$((passed + 1)) outcome='ok  '
	else
		failed=$((failed + 1)) outcome=FAIL
	fi
	summary+="$outcome  $step ($((SECONDS - began)) s)"$'\n'
done
printf '\nSteps of the long suite:\n%s%s passed, %s failed\n' "$summary" "$passed" "$failed"
[ "$failed" = 0 ]
