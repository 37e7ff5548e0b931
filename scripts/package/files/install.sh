#!/bin/sh
# Installs this directory under PREFIX (default /usr/local): sudo ./install.sh [PREFIX]
# `install.sh` may run again to upgrade. To remove: rm -r PREFIX/lib/disco PREFIX/bin/disco PREFIX/bin/disco-*
# and the completion scripts, which are named disco, _disco and disco.fish, below PREFIX/share.
set -eu
prefix=${1:-/usr/local}
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$prefix/lib" "$prefix/bin"
rm -rf "$prefix/lib/disco.new"
cp -R "$here/lib/disco" "$prefix/lib/disco.new"
rm -rf "$prefix/lib/disco"
mv "$prefix/lib/disco.new" "$prefix/lib/disco"
for program in disco disco-registrator disco-template disco-env; do
	cp "$here/bin/$program" "$prefix/bin/$program"
done
for file in bash-completion/completions/disco zsh/site-functions/_disco fish/vendor_completions.d/disco.fish; do
	mkdir -p "$prefix/share/${file%/*}"
	cp "$here/share/$file" "$prefix/share/$file"
done
"$prefix/bin/disco" version
