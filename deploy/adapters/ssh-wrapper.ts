import { quoteForShell } from "../../lib/text/shell.ts";

/**
 * The maximum number of concurrent sessions on the shared connection. sshd allows ten by default. We use two fewer,
 * because the server may still count sessions that have already ended on this side.
 */
const sessionsMax = 8;
/**
 * How many times a command waits 0.1 seconds for a free session. After that it runs anyway, and ssh opens a separate
 * connection if sshd rejects the session.
 */
const waitsMax = 50;

/**
 * The shared connection ends 5 seconds after its last session, or when the host has been silent for 30 seconds.
 * Docker's client passes no options to ssh, so only a wrapper can add them.
 */
const sharingOptions = "-o ControlMaster=auto -o ControlPersist=5 -o ServerAliveInterval=5 -o ServerAliveCountMax=5";

/**
 * Returns a shell script to be installed as `ssh`. It runs the real ssh from `path`, with a control socket in
 * `directory`.
 *
 * Compose opens one session per image, all at the same time, so the script also limits the number of concurrent
 * sessions. Each session occupies a slot, and the file `slot.N` contains the ID of the process that holds slot N. Once
 * that process has exited, the waiting processes race to create `slot.N.ID` exclusively (`set -C`), and the winner
 * takes the slot. Zombies count as exited, because CI containers often have no init process to reap them.
 */
export function renderSshWrapper(directory: string, path: string): string {
	return `#!/bin/sh
PATH=${quoteForShell(path)}
directory=${quoteForShell(directory)}

# Other uses of ssh, such as git's, run unchanged. So does a connection that the user's own configuration already shares.
case "$*" in *dial-stdio*) ;; *) exec ssh "$@" ;; esac
if ssh -O check "$@" </dev/null >/dev/null 2>&1; then exec ssh "$@"; fi

is_running() {
	state=
	read -r _ _ state _ <"/proc/$1/stat"
	[ "$state" != Z ] && kill -0 "$1"
}

take_slot() {
	for slot in ${Array.from({ length: sessionsMax }, (_, index) => index).join(" ")}; do
		file=$directory/slot.$slot holder=none
		if [ -e "$file" ]; then read -r holder <"$file" && ! is_running "$holder" || continue; fi
		if true >"$file.$holder"; then echo $$ >|"$file"; return 0; fi
	done
	return 1
}

set -C
waits=0
until take_slot 2>/dev/null || [ $waits = ${waitsMax} ] || [ ! -e "$directory/ssh" ]; do
	waits=$((waits + 1))
	sleep 0.1
done

# If disco deploy was killed, the directory is being removed, so Compose finishes its step without sharing.
[ -e "$directory/ssh" ] || exec ssh "$@"
exec ssh ${sharingOptions} -o "ControlPath=$directory/%C" "$@"
`;
}
