#!/usr/bin/env bash
# Runs all checks that read the sources without running them. Each check counts as one test; the last line is
# `N passed, N failed`.
set -uo pipefail
cd "$(dirname "$0")/.."
bin=node_modules/.bin

# shellcheck source=scripts/check.sh
source scripts/check.sh

folders=()
for folder in agent client lib registrator template envconsul; do
	[ -n "$(find "$folder" -name '*.ts' -print -quit 2>/dev/null)" ] && folders+=("$folder")
done
# Tests may import any folder, which is no cycle. If other code imports a test, dependency-cruiser still finds it.
mapfile -t sources < <(find "${folders[@]}" -name '*.ts' -o -name '*.tsx' | grep -vE '\.(test|sim|bench)\.ts$|/testing/|^agent/sim/')

# These checks use one core each, so they run next to the others, which use all.
others=$(mktemp -d)
{
	check "dead code and dependencies (knip)" "$bin/knip" --no-progress
	check "imports between folders (dependency-cruiser)" "$bin/depcruise" --config .dependency-cruiser.cjs "${sources[@]}"
	check "docs/client.md is what client/ exports" node --import tsx scripts/client-document.ts --check
	check "docs/metrics.md lists all metrics" node --import tsx scripts/metrics-document.ts --check
	check "every test file is in a suite and has no fixed address" node --import tsx scripts/test/check.ts
	check "table of imports in ARCHITECTURE.md" node scripts/import-table.mjs --check
	check "shell scripts parse" bash -c 'for script in scripts/*.sh scripts/package/*.sh .ci/run; do bash -n "$script" || exit 1; done'
	echo "$passed $failed" >"$others/counts"
} >"$others/output" 2>&1 &

# The types of the agent, the web UI and its tests are checked with the compiler options of each (tsconfig.json).
# The type checker is a Go program, which is faster if it collects its garbage less often.
check "types, promises, switches, deterministic core (oxlint)" env GOGC=400 "$bin/oxlint" --type-aware --type-check --deny-warnings .
check "format and general lint (biome)" "$bin/biome" ci --colors=off --error-on-warnings .
wait
cat "$others/output"
read -r others_passed others_failed <"$others/counts"
rm -r "$others"
passed=$((passed + others_passed))
failed=$((failed + others_failed))
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
