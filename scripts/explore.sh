#!/usr/bin/env bash
# Searches for bugs with new seeds and many rounds: npm run explore [-- STEP...]. It takes hours, and does not block a
# release.
set -uo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
source scripts/steps.sh

steps=(properties fuzz programs invariants simulations gossip soak year)
export DISCO_EXPLORE=1

# Compares random input with the real programs, repeats kills and replacements, and checks every view of the web UI.
step_programs() {
	local name files status=0
	local -x PROPERTY_SEED=${PROPERTY_SEED:-$(date +%s)}
	echo "PROPERTY_SEED=$PROPERTY_SEED"
	mapfile -t files < <(tests_with 'DISCO_EXPLORE|isExploring|/browser\.ts' | grep -v edge-soak)
	for name in programs release; do suite "$name" "${files[@]}" || status=1; done
	return $status
}

# Runs new sequences of events against disco-edge, on one machine and on three.
step_invariants() {
	local -x PROPERTY_SEED=${PROPERTY_SEED:-$(date +%s)}
	echo "PROPERTY_SEED=$PROPERTY_SEED"
	suite containers edge-invariants && suite release edge-cluster-invariants
}

# Simulates thousands of clusters. `npm run sim -- seeds` continues with more seeds.
step_simulations() { suite quick agent/sim/ && suite check agent/sim/; }

# Runs real agents under load and faults, with containers in a real Docker engine.
step_soak() { bash scripts/soak.sh 30m --docker; }

# Runs the events of a year against disco-edge and the three lines.
step_year() { suite release edge-soak; }

# Runs the unit tests with other random cases. The simulations in agent/sim have seeds of their own, which would be the
# same again.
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

# Simulates 10,000 members in a separate process with a large heap, and repeats the first seconds. The steps that kill
# members have only 2,000, because 100 killed members of 10,000 cause a million suspicions, which take more than 15
# minutes.
step_gossip() {
	local first again
	npm run --silent sim -- large --nodes 10000 --steps event,leave,join &&
		npm run --silent sim -- large --nodes 2000 &&
		first=$(npm run --silent sim -- large --nodes 10000 --steps event | grep '^trace') &&
		again=$(npm run --silent sim -- large --nodes 10000 --steps event | grep '^trace') || return 1
	[ "$first" = "$again" ] || { echo "10,000 members: the same seed produced different runs" && return 1; }
}

run_steps "$@"
