#!/usr/bin/env bash
# Creates the package like npm does, installs it in a new project, and checks what users get: the programs start, the
# client's types are found, and the examples in docs/reference/client.md compile and work with an agent from the
# package.
#
# With the argument `long`, it runs the slow checks instead: the installation from a git URL, and other ways to resolve
# the types.
set -uo pipefail
cd "$(dirname "$0")/.."
bin=$PWD/node_modules/.bin
folder=$(mktemp -d)
user=$folder/user
agent=
finish() {
	[ -z "$agent" ] || { kill -INT "$agent" && wait "$agent"; } 2>/dev/null
	rm -rf "$folder"
}
trap finish EXIT

# shellcheck source=scripts/check.sh
source scripts/check.sh

# Pack a copy, because packing replaces package.json for a moment, and other tests read it.
checkout=$folder/checkout
mkdir "$checkout"
tar --exclude=./node_modules --exclude=./.git --exclude=./packages -c . | tar -x -C "$checkout"
(cd "$checkout" && DISCO_BUILT=1 DISCO_BUILD_TOOLS=$bin/.. npm pack --silent --pack-destination "$folder" >/dev/null)
package=$(echo "$folder"/*.tgz)

# without_warning COMMAND...: fails if the command fails, or if npm prints a warning.
without_warning() {
	local output
	output=$("$@" 2>&1) && ! grep -qi '^npm warn' <<<"$output" && return
	echo "$output"
	return 1
}

# check_global NAME ARGUMENT...: checks that `npm install -g` installs the four programs and nothing else.
check_global() {
	local prefix=$folder/global
	rm -rf "$prefix" && mkdir "$prefix"
	check "npm install -g from $1" without_warning npm install -g --prefix "$prefix" --no-audit --no-fund "${@:2}"
	check "it is one package from $1" test "$(find "$prefix/lib/node_modules" -name package.json -not -path '*/examples/*' -not -path '*/dist/*' | wc -l)" = 1
	for program in disco disco-registrator disco-template disco-env; do
		check "$program runs from $1" "$prefix/bin/$program" --version
	done
}

# Creates a user's project with the package and the examples.
create_project() {
	mkdir "$user"
	echo '{ "name": "user", "private": true, "type": "module" }' >"$user/package.json"
	check "npm installs it" npm install --prefix "$user" --prefer-offline --no-audit --no-fund --ignore-scripts "$package"
	check "docs/reference/client.md has examples" node scripts/package-user.mjs "$user"

	mkdir -p "$user/node_modules/@types"
	for types in node undici-types; do
		[ ! -d "node_modules/@types/$types" ] || ln -sfn "$PWD/node_modules/@types/$types" "$user/node_modules/@types/$types"
		[ ! -d "node_modules/$types" ] || ln -sfn "$PWD/node_modules/$types" "$user/node_modules/$types"
	done
}

check_compiles() {
	check "a user's project compiles with moduleResolution $1, our declarations too" "$bin/tsc" -p "$user/tsconfig.$1.json"
}

report() {
	echo "$passed passed, $failed failed"
	[ "$failed" = 0 ]
}

if [ "${1:-}" = long ]; then
	check "types resolve (attw)" "$bin/attw" "$package" --profile esm-only

	# npm clones the repository, which has no dist/, and builds it. That takes longer than all other checks.
	url=git+file://$PWD
	DISCO_BUILT=0 NODE_ENV=production check_global "a git URL" --prefer-offline --allow-git=all --allow-scripts="$url" "$url"

	create_project
	check_compiles bundler
	report
	exit
fi

check "publint" "$bin/publint" run "$package" --strict
check "no sources, tests, simulations or internals are shipped" bash -c "! tar -tzf '$package' | grep -E '\.(test|sim|bench)\.[cm]?[jt]s|^package/(agent|test|scripts|bench|docs/internals)/'"

check "the package needs no other package" bash -c "tar -xzOf '$package' package/package.json | node -e '
	const { dependencies } = JSON.parse(require(\"node:fs\").readFileSync(0, \"utf8\"));
	process.exit(dependencies === undefined ? 0 : 1);'"
check "packing leaves package.json as it was" cmp package.json "$checkout/package.json"

check_global "the packed file" "$package"

create_project
for program in disco disco-registrator disco-template disco-env; do
	check "$program starts from the package" "$user/node_modules/.bin/$program" --version
done
check_compiles node16

host=${HOST:-127.0.0.1}
address=$host:8500
"$user/node_modules/.bin/disco" agent -dev -bind "$host" -client "$host" -log-level=warn >"$folder/agent.log" 2>&1 &
agent=$!
for _ in $(seq 100); do
	curl -sf "http://$address/v1/status/leader" | grep -q : && break
	sleep 0.1
done
export CONSUL_HTTP_ADDR=$address
for example in "$user"/example-*.ts; do
	name=$(basename "$example" .ts)
	check "$name runs as compiled" node "$user/out/$name.js"
	"$bin/esbuild" "$example" --bundle --platform=node --format=esm --target=node20 --log-level=error --outfile="$user/bundled/$name.mjs"
	check "$name runs as a bundle" node "$user/bundled/$name.mjs"
done
report
