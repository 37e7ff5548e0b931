#!/usr/bin/env bash
# Usage: backup.sh HOST
#
# Sends three files to ~/backups/TIME on HOST, encrypted with the passphrase in ~/backup.key. Run it on the cluster's
# first machine. docs/start/operate.md#restore-on-another-machine shows how to restore them.
set -euo pipefail
cd "$(dirname "$0")"

host=${1:?usage: backup.sh HOST}
name=$(date -u +%Y%m%dT%H%M%SZ)
BACKUP_KEY=$(cat ~/backup.key)
export BACKUP_KEY=${BACKUP_KEY:?the file backup.key is empty}

# send FILE: encrypts its input with the openssl of disco-edge, and stores it on the other machine.
send() {
	docker exec -i -e BACKUP_KEY disco openssl enc -aes-256-cbc -pbkdf2 -pass env:BACKUP_KEY |
		ssh "$host" "mkdir -p backups/$name && cat >backups/$name/$1"
}

# The snapshot has disco's state. The identity decrypts its private keys, and the profile has the management token.
docker exec disco disco snapshot save /data/backup.snap
docker exec disco tar -c -C /data backup.snap -C /data/agent/cluster identity.json -C /data/agent/config/disco profile.json |
	send disco.tar.enc

# The application's data and its directory, with .env, are not in the snapshot.
docker compose exec -T db pg_dump -U postgres | send database.sql.enc
tar -c . | send project.tar.enc

# Only a complete backup becomes the latest one.
ssh "$host" "ln -sfn $name backups/latest"
echo "Saved backups/$name on $host"
