/**
 * sshd allows ten sessions per connection by default. We leave one spare, because a session ends later on the server
 * than here.
 */
const sessionsMax = 9;
/**
 * A command waits this many tenths of a second for a free session. After that, ssh opens a new connection if sshd
 * rejects the session.
 */
const waitsMax = 50;

/**
 * The shared connection ends 5 seconds after its last session, or when the host has been silent for 30 seconds.
 * Docker's client passes no options to ssh, so only a wrapper can add them.
 */
const sharingOptions = "-o ControlMaster=auto -o ControlPersist=5 -o ServerAliveInterval=5 -o ServerAliveCountMax=5";

/**
 * Returns a script named `ssh` that runs the user's own ssh from `path`, with a control socket in `directory`.
 *
 * Compose opens one connection per image, all at the same time, so the script also queues the sessions. The file
 * `slot.N` contains the ID of the process that uses session N. When that process has exited, the first process to
 * create `slot.N.ID` takes over. Zombies count as exited, because CI containers often have no init process.
 */
export function sshWrapper(directory: string, path: string): string {
	return `#!/bin/sh
PATH=${quote(path)}
directory=${quote(directory)}

# Other uses of ssh, such as those of git, stay as they are. So does a connection that the user already shares.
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

# Compose finishes its step after disco deploy was killed, but the directory is about to be removed.
[ -e "$directory/ssh" ] || exec ssh "$@"
exec ssh ${sharingOptions} -o "ControlPath=$directory/%C" "$@"
`;
}

function quote(text: string): string {
	return `'${text.replaceAll("'", "'\\''")}'`;
}
