#!/usr/bin/env bash
# Runs the long suite: the same tests with other random seeds, and with lengths that take too much time for each commit (DISCO_LONG=1).
# scripts/test-long.sh [VITEST ARGUMENT...]
set -euo pipefail
cd "$(dirname "$0")/.."

export DISCO_LONG=1
rounds=${ROUNDS:-5}
for round in $(seq "$rounds"); do
	export PROPERTY_SEED=$(($(date +%s) + round))
	echo "round $round of $rounds, PROPERTY_SEED=$PROPERTY_SEED"
	npx vitest run --project unit --project sim "$@"
done

# Looks for inputs that break a parser, with other random inputs each time.
if [ $# = 0 ]; then npm run --silent fuzz -- 60s --seed "$PROPERTY_SEED"; fi

# Simulates 10,000 members in a separate process with a large heap, and repeats the first seconds. The steps that kill members
# have only 2,000, because 100 killed members of 10,000 cause a million suspicions, which take more than 15 minutes.
if [ $# = 0 ]; then
	npm run --silent sim:large -- --nodes 10000 --steps event,leave,join
	npm run --silent sim:large -- --nodes 2000
	first=$(npm run --silent sim:large -- --nodes 10000 --steps event | grep '^trace')
	again=$(npm run --silent sim:large -- --nodes 10000 --steps event | grep '^trace')
	[ "$first" = "$again" ] || { echo "10,000 members: the same seed is not the same run"; exit 1; }
fi

# Run the long form of the tests with real programs once.
if [ $# = 0 ]; then
	node scripts/build.mjs
	mapfile -t long < <(grep -rl DISCO_LONG test --include='*.test.ts' | grep -v '^test/docker/')
	npx vitest run --project e2e "${long[@]}" test/ui
	# Run the tests of clusters that do not read Raft's files again, with servers whose log is in etcd.
	DISCO_TEST_ENGINE=etcd npx vitest run --project e2e \
		test/cluster/{access-rollout,acl,consul,kill,roles,rolling,secure-stages,tls}.test.ts test/dns/stale.test.ts
	# Replay the HTTP API and DNS, and compare random requests with Consul, also with front threads.
	bash scripts/test.sh http dns
	for threads in 1 4; do
		DISCO_TEST_FRONT_THREADS=$threads npx vitest run --project e2e test/{agent,dns}/differential.test.ts
	done
	# Run real agents under load and faults, with containers in a real Docker engine.
	bash scripts/soak.sh 30m --docker
	# Run the tests with containers, in a private Docker engine with images of the build.
	bash scripts/test.sh docker
fi
