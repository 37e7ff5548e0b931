#!/usr/bin/env bash
# Publishes the images for amd64 and arm64 (docs/internals/releases.md). It pushes them under their version, starts
# them, and then moves `latest`. With --step, it runs only one step, so that each CPU can start its own images.
#
# It builds each architecture on its own and joins them with `docker manifest`, because Docker's default builder cannot
# always build several at once.
set -euo pipefail
cd "$(dirname "$0")/.."

architectures=(amd64 arm64)
# Each entry has the image's name, its target in the Dockerfile, and its description.
images=(
	"disco-edge edge Serves containers at their domains with HTTPS"
	"disco-all all Agent, registrator and balancer for one machine, with each service at NAME.localhost"
	"disco disco Agent for service discovery, compatible with Consul 1.14"
	"disco-registrator registrator Registers Docker containers as services"
	"disco-haproxy haproxy Balancer with each service at NAME.localhost"
)
names=("${images[@]%% *}")
usage="usage: npm run publish:images -- [--step=push|start|move] REGISTRY/OWNER [OPTIONS OF docker build]"

say() { printf 'publish: %s\n' "$*"; }
fail() { say "$*" >&2 && exit 1; }
refuse() { say "$*" >&2 && echo "$usage" >&2 && exit 2; }

check_destination() {
	local part='[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*'
	case $destination in
	-h | --help) echo "$usage" && exit 0 ;;
	"" | -*) refuse "the first argument must name the registry and the owner, such as registry.example.com/acme" ;;
	*[[:upper:]]*) refuse "names of images must be in lower case; use $(tr '[:upper:]' '[:lower:]' <<<"$destination")" ;;
	esac
	[[ $destination =~ ^[a-z0-9][a-z0-9.-]*(:[0-9]+)?(/$part)+$ ]] ||
		refuse "\"$destination\" is not of the form REGISTRY/OWNER, such as registry.example.com/acme"
	[[ $registry == *[.:]* || $registry == localhost ]] ||
		refuse "Docker would treat \"$registry\" as an account at Docker Hub; use the registry's full name, or add its port"
}

# build IMAGE TARGET DESCRIPTION ARCHITECTURE
build() {
	local label=--label=org.opencontainers.image
	local labels=("$label.title=$1" "$label.description=$3" "$label.version=$version" "$label.licenses=$license")
	[ -z "$revision" ] || labels+=("$label.revision=$revision" "$label.created=$created")
	# With attestations, the result is a list of images, which `docker manifest` cannot put into another list.
	BUILDX_NO_DEFAULT_ATTESTATIONS=1 docker build --quiet --pull --platform "linux/$4" --target "$2" \
		--tag "$destination/$1:$version-$4" "${labels[@]}" ${options[@]+"${options[@]}"} . >/dev/null
}

push_architectures() {
	local entry name target description architecture image
	for entry in "${images[@]}"; do
		read -r name target description <<<"$entry"
		for architecture in "${architectures[@]}"; do
			image=$destination/$name:$version-$architecture
			say "building $image"
			build "$name" "$target" "$description" "$architecture" ||
				fail "failed to build $image; if the error above is \"exec format error\", install QEMU for $architecture. $unchanged"
			docker push --quiet "$image" >/dev/null ||
				fail "failed to push $image; check the address, run \"docker login $registry\", and check that you may write to $destination. $unchanged"
		done
	done
}

# push_list IMAGE TAG: points the tag to the images of all architectures.
push_list() {
	local list=$destination/$1:$2 insecure=false
	# `docker push` allows plain HTTP on loopback, but `docker manifest` needs an option for it.
	if [[ $registry =~ ^(localhost|127\.0\.0\.1)(:|$) ]]; then insecure=true; fi
	# An interrupted run may have left a local list with older images. Usually none exists, and the command fails.
	docker manifest rm "$list" >/dev/null 2>&1 || true
	docker manifest create --insecure=$insecure "$list" "${architectures[@]/#/$destination/$1:$version-}" >/dev/null &&
		docker manifest push --insecure=$insecure --purge "$list" >/dev/null &&
		say "pushed $list"
}

step_push() {
	local name
	push_architectures
	for name in "${names[@]}"; do
		push_list "$name" "$version" || fail "failed to push $destination/$name:$version. $unchanged"
	done
}

step_start() {
	bash scripts/start-images.sh "$destination" "$version" || fail "failed to start the images of version $version. $unchanged"
}

# A registry cannot move several tags atomically. So they move last, after it has accepted the same lists under the
# version's tag.
step_move() {
	local tag name
	# A prerelease, such as 1.0.0-rc.1, must not reach users who follow a moving tag.
	[[ $version != *-* ]] || return 0

	for tag in "${version%.*}" latest; do
		for name in "${names[@]}"; do
			push_list "$name" "$tag" ||
				fail "failed to move $destination/$name:$tag. Only the tags listed above point to version $version; run the command again"
		done
	done
}

steps=(push start move)
case ${1:-} in
--step=push | --step=start | --step=move) steps=("${1#--step=}") && shift ;;
--step*) refuse "the option must be --step=push, --step=start or --step=move" ;;
esac

destination=${1:-}
registry=${destination%%/*}
options=("${@:2}")
check_destination
[[ " ${options[*]-}" != *" --step"* ]] || refuse "--step must come before the registry"
docker version >/dev/null || fail "failed to reach Docker; is it installed and running, and may you use it?"

version=$(node -p 'require("./package.json").version')
license=$(node -p 'require("./package.json").license')
revision=
if [ -e .git ]; then
	revision=$(git describe --always --dirty --abbrev=40 --exclude '*')
	# With the commit's time, a second run finds the same images in Docker's cache.
	created=$(git show --no-patch --format=%cI)
fi
unchanged='The tag "latest" has not moved.'

for step in "${steps[@]}"; do "step_$step"; done
