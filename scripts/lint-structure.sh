#!/usr/bin/env bash
# Checks how the files fit together: dead code, imports and generated pages. Each check counts as one test.
set -uo pipefail
cd "$(dirname "$0")/.."
bin=node_modules/.bin

# shellcheck source=scripts/check.sh
source scripts/check.sh

# Leave out tests, which may import any directory. dependency-cruiser still notices if other code imports a test.
mapfile -t sources < <(find agent cli client lib registrator template balancer deploy ui envconsul edge protocol status \
	-name '*.ts' -o -name '*.tsx' |
	grep -vE '\.(test|sim|bench)\.ts$|/testing/|^(agent|balancer|deploy)/sim/')

check "dead code and dependencies (knip)" "$bin/knip" --no-progress
check "imports between directories (dependency-cruiser)" "$bin/depcruise" --config .dependency-cruiser.cjs "${sources[@]}"
check "docs/internals/client.md is what client/ exports" node --import tsx scripts/client-document.ts --check
check "docs/reference/metrics.md lists all metrics" node --import tsx scripts/metrics-document.ts --check
check "docs/migration/labels.md has the outcome of each label" node --import tsx scripts/labels-document.ts --check
check "docs/reference/command-line.md has the help of each command" node --import ./test/support/load-typescript.mjs scripts/command-line-document.ts --check
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
