#!/usr/bin/env bash
# Runs the checks that a release needs in addition to .ci/run, with fixed seeds: npm run test:release [-- STEP...].
set -uo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
source scripts/steps.sh

steps=(long old_docker soak old_node)
# With CI, a skipped test is a failure.
export CI=true
unset DISCO_EXPLORE PROPERTY_SEED SIM_SEED SIM_SEEDS

step_long() { suite release; }

# Repeats the tests of the registrator and the demo on Debian 12's Docker 20.10, with Compose 2.40 and the legacy
# builder.
step_old_docker() { DISCO_DOCKER=old suite containers registrator test/docker/{compose,front-page}.test.ts; }

# Runs real agents under load and faults, with containers in a real Docker engine.
step_soak() { bash scripts/soak.sh 2m --docker --seed 1; }

# Repeats `npm test` and the smoke test of a cluster on this machine's Node. It builds again, because only the Node that
# wrote a code cache can use it.
step_old_node() (
	PATH=$machine_path
	node --version
	DISCO_BUILT=0 suite quick && suite check test/smoke/
)

tools=${DISCO_TOOLS:-$HOME/.cache/disco-tools}
[ -x "$tools/bin/etcd-newest" ] && [ -x "$tools/bin/haproxy-3.4" ] || { echo "the release suite needs its tools: npm run tools -- release" >&2 && exit 1; }
machine_path=$PATH
PATH=$tools/node/bin:$PATH
run_steps "$@"
