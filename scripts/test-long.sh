#!/usr/bin/env bash
# Runs the long suite: all tests with the lengths that take too much time for each commit (DISCO_LONG=1), other random seeds, the fuzzer and the soak.
set -euo pipefail
cd "$(dirname "$0")/.."

shipped=${DISCO_TOOLS:-$HOME/.cache/disco-tools}/node/bin
[ -x "$shipped/node" ] || { echo "the long suite needs its tools: npm run tools -- long"; exit 1; }

export DISCO_LONG=1
for suite in long quick programs containers; do node --import tsx scripts/test/main.ts $suite; done

# Run the tests of `npm test` again on the Node that the packages contain.
env -u DISCO_LONG PATH="$shipped:$PATH" node --import tsx scripts/test/main.ts quick

rounds=${ROUNDS:-4}
for round in $(seq "$rounds"); do
	export PROPERTY_SEED=$(($(date +%s) + round))
	echo "round $round of $rounds, PROPERTY_SEED=$PROPERTY_SEED"
	npx vitest run --project unit
done

# Look for inputs that break a parser, with other random inputs each time.
npm run --silent fuzz -- 60s --seed "$(date +%s)"

# Simulate 10,000 members in a separate process with a large heap, and repeat the first seconds. The steps that kill members
# have only 2,000, because 100 killed members of 10,000 cause a million suspicions, which take more than 15 minutes.
npm run --silent sim:large -- --nodes 10000 --steps event,leave,join
npm run --silent sim:large -- --nodes 2000
first=$(npm run --silent sim:large -- --nodes 10000 --steps event | grep '^trace')
again=$(npm run --silent sim:large -- --nodes 10000 --steps event | grep '^trace')
[ "$first" = "$again" ] || { echo "10,000 members: the same seed is not the same run"; exit 1; }

# Run the tests of clusters that do not read Raft's files again, with servers whose log is in etcd.
DISCO_TEST_ENGINE=etcd npx vitest run --project e2e \
	test/cluster/{access-rollout,acl,consul,kill,roles,rolling,secure-stages,tls}.test.ts test/dns/stale.test.ts

# Run real agents under load and faults, with containers in a real Docker engine.
bash scripts/soak.sh 30m --docker
