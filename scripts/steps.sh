# Shared by test-release.sh and explore.sh, which define a list `steps` and a function step_NAME for each of them.

suite() { node --import tsx scripts/test/main.ts "$@"; }

# run_steps [STEP...]: builds the programs and runs the given steps, or all of them. A step that fails does not stop the
# others.
run_steps() {
	local step began outcome passed=0 failed=0 summary=
	[ $# -gt 0 ] || set -- "${steps[@]}"
	for step in "$@"; do
		declare -F "step_$step" >/dev/null || { echo "unknown step \"$step\"; choose from: ${steps[*]}" >&2 && exit 2; }
	done

	node scripts/build.mjs || exit 1
	export DISCO_BUILT=1 DISCO_ENGINE_OWNER=$$
	trap 'exit 130' INT

	for step in "$@"; do
		began=$SECONDS
		if "step_$step"; then
			passed=$((passed + 1)) outcome='ok  '
		else
			failed=$((failed + 1)) outcome=FAIL
		fi
		summary+="$outcome  $step ($((SECONDS - began)) s)"$'\n'
	done

	printf '\nAll steps took %s s:\n%s%s passed, %s failed\n' "$SECONDS" "$summary" "$passed" "$failed"
	[ "$failed" = 0 ]
}

# tests_with PATTERN: prints the test files in test/ that match it.
tests_with() { grep -rlE --include='*.test.ts' "$1" test; }
