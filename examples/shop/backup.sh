#!/usr/bin/env bash
# Usage: backup.sh HOST
#
# Sends three files to ~/backups/TIME on HOST, encrypted with age for the public key in ~/backup-public.key. Run it on
# the cluster's first machine. docs/start/operate.md#restore-on-another-machine shows how to restore them.
set -euo pipefail
cd "$(dirname "$0")"

host=${1:?usage: backup.sh HOST}
name=$(date -u +%Y%m%dT%H%M%SZ)
partial=backups/$name.partial
key=~/backup-public.key

fail() {
	echo "backup.sh: $1" >&2
	exit 1
}

# send FILE: encrypts its input, and stores it on the other machine.
send() {
	age -R "$key" | ssh "$host" "cat >$partial/$1.age"
}

command -v age >/dev/null || fail "cannot encrypt, because age is not installed; install the package age"
age -R "$key" </dev/null >/dev/null || fail "cannot encrypt with $key; put the output of age-keygen -y there"

# The directory gets its final name only at the end. A file from a failed step would decrypt without an error.
ssh "$host" "mkdir -p backups && mkdir $partial"

# The snapshot has disco's state. The identity decrypts its private keys, and the profile has the management token.
docker exec disco disco snapshot save /data/backup.snap
docker exec disco tar -c -C /data backup.snap -C /data/agent/cluster identity.json -C /data/agent/config/disco profile.json |
	send disco.tar

# The application's data and its directory, with .env, are not in the snapshot.
docker compose exec -T db pg_dump -U postgres | send database.sql
tar -c . | send project.tar

ssh "$host" "mv $partial backups/$name && ln -sfn $name backups/latest"
echo "Saved backups/$name on $host"
