#!/usr/bin/env bash
# Runs the checks that a release needs in addition to .ci/run, with fixed seeds: npm run test:release [-- STEP...].
set -uo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/steps.sh
source scripts/steps.sh

steps=(long programs containers docker29 old_docker etcd soak node)
# With CI, a skipped test is a failure.
export DISCO_LONG=1 CI=true
unset DISCO_EXPLORE PROPERTY_SEED SIM_SEED SIM_SEEDS

step_long() { suite release; }

# Only these files of the other suites have more cases in their long form.
mapfile -t longer < <(tests_with 'DISCO_LONG|isLong|longIt|onlyLong|isSlow|routeHaproxies|testedAgents')
step_programs() { suite programs "${longer[@]}"; }
step_containers() { suite containers "${longer[@]}" test/packages/; }

# Runs the containers suite again on Docker 29.
step_docker29() (
	unset DISCO_LONG
	DISCO_DOCKER=29 suite containers test/docker/ test/replays/registrator
)

# Runs the tests of the registrator and the demo again on Debian 12's Docker 20.10, with Compose 2.40 and the legacy
# builder.
step_old_docker() (
	unset DISCO_LONG
	DISCO_DOCKER=old suite containers registrator test/docker/{compose,front-page}.test.ts
)

# Runs the tests of clusters that do not read Raft's files again, with servers whose log is in etcd.
step_etcd() {
	env -u DISCO_LONG DISCO_TEST_ENGINE=etcd npx vitest run --project e2e \
		test/cluster/{access-rollout,acl,consul,kill,roles,rolling,secure-stages,tls}.test.ts test/dns/stale.test.ts
}

# Runs real agents under load and faults, with containers in a real Docker engine.
step_soak() { bash scripts/soak.sh 3m --docker --seed 1; }

# Runs `npm test` and `npm run check` on the Node that the packages contain. The build then writes a code cache that
# only this Node can use.
step_node() {
	(
		unset DISCO_LONG
		PATH=$shipped:$PATH
		DISCO_BUILT=0 suite quick && suite check
	) && node scripts/build.mjs
}

tools=${DISCO_TOOLS:-$HOME/.cache/disco-tools}
shipped=$tools/node/bin
[ -x "$tools/bin/dockerd-29" ] || { echo "the release suite needs its tools: npm run tools -- release" >&2 && exit 1; }
run_steps "$@"
