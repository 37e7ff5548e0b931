# Helpers that other scripts `source`. Each check counts as one test and prints its result.
passed=0
failed=0

# check NAME COMMAND...: runs a check, and prints its output if it fails.
check() {
	local name=$1 output
	shift
	if output=$("$@" 2>&1); then
		passed=$((passed + 1))
		echo "ok    $name"
	else
		failed=$((failed + 1))
		printf 'FAIL  %s\n%s\n' "$name" "$output"
	fi
}
