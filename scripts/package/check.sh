#!/usr/bin/env bash
# Installs the released Debian package in a clean Debian with systemd, upgrades it to the package of dist/, and removes
# it (debian-test.sh). Needs root, and the clean Debian and the released package that `npm run tools` creates.
# DISCO_PACKAGE_COMPRESSION=none makes it faster.
set -euo pipefail
cd "$(dirname "$0")/../.."
tools=${DISCO_TOOLS:-$HOME/.cache/disco-tools}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

DISCO_BUILT=1 node scripts/package/package.mjs "$(node -p process.arch)"
cp "packages/disco_$(node -p 'require("./package.json").version')_$(dpkg --print-architecture).deb" "$work/new.deb"
cp "$tools/released.deb" "$work/old.deb"
cp scripts/check.sh scripts/package/debian-test.sh "$work/"

bash scripts/package/in-debian.sh "$tools/debian" "$work/debian-test.sh"
