#!/usr/bin/env bash
# Checks types, formatting and per-file rules. Each check counts as one test.
# The last line is `N passed, N failed`.
set -uo pipefail
cd "$(dirname "$0")/.."
bin=node_modules/.bin

# shellcheck source=scripts/check.sh
source scripts/check.sh

# The types of the agent, the web UI and its tests are checked with the compiler options of each (tsconfig.json).
# The type checker is a Go program, which is faster if it collects its garbage less often.
check "types, promises, switches, deterministic core (oxlint)" env GOGC=400 "$bin/oxlint" --type-aware --type-check --deny-warnings .
check "format and general lint (biome)" "$bin/biome" ci --colors=off --error-on-warnings .
check "every test file is in a suite and has no fixed address" node --import tsx scripts/test/check.ts
check "comments are no wider than the code" node --import tsx scripts/comment-width.ts
check "table of imports in docs/internals/imports.md" node scripts/import-table.mjs --check
check "shell scripts parse" bash -c 'for script in scripts/*.sh scripts/package/*.sh .ci/run; do bash -n "$script" || exit 1; done'
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
