import { readFileSync, realpathSync, statSync } from "node:fs";
import { basename } from "node:path";
import { parseContainerId } from "../../lib/node/own-container.ts";

/** Docker's socket, mounted as a single file into the container of this process. */
export interface SocketMount {
	readonly containerId: string;
	/** Returns whether the host has deleted the file. The mount is then dead until the container restarts. */
	isDeleted(): boolean;
	/** Returns the daemon's listening sockets, which are visible only from the host's network. */
	listeners(): DaemonListeners;
}

export interface DaemonListeners {
	/** The API sockets, which are recognized by having the same file name as the mounted socket has on the host. */
	readonly api: readonly SocketListener[];
	/** The sockets of dockerd's network controller, which starts after the daemon has restored its containers. */
	readonly controller: readonly SocketListener[];
}

interface SocketListener {
	readonly path: string;
	readonly inode: string;
}

/** The flag of a listening socket in /proc/net/unix. */
const acceptsConnections = "00010000";

/**
 * Finds the mount of Docker's socket. Returns undefined unless this process runs in a container and the socket is
 * mounted as a single file.
 */
export function findSocketMount(path: string): SocketMount | undefined {
	if (process.platform !== "linux" || statSync(path, { throwIfNoEntry: false })?.isSocket() !== true) return undefined;

	const mountInfo = readFileSync("/proc/self/mountinfo", "utf8");
	const containerId = parseContainerId(mountInfo);
	const mountPoint = realpathSync(path);
	const mounts = mountInfo.split("\n").map((row) => row.split(" "));
	// In mountinfo, column 4 is the mount point, and column 3 is the mounted file's path in its source file system.
	const source = mounts.findLast((cells) => cells[4] === mountPoint)?.[3];
	if (containerId === undefined || source === undefined) return undefined;

	// The kernel appends `//deleted` to the path of a file that no longer exists.
	const name = basename(source.replace(/\/\/deleted$/, ""));
	return {
		containerId,
		isDeleted: () => statSync(path).nlink === 0,
		listeners: () => parseDaemonListeners(name, readFileSync("/proc/net/unix", "utf8")),
	};
}

/**
 * Finds the daemon's listening sockets in `table`, the content of /proc/net/unix. `name` is the API socket's file name.
 */
export function parseDaemonListeners(name: string, table: string): DaemonListeners {
	const all = table.split("\n").flatMap((row) => {
		const { 3: flags, 6: inode = "", 7: path = "" } = row.split(/ +/);
		return flags === acceptsConnections ? [{ path, inode }] : [];
	});

	return {
		api: all.filter(({ path }) => basename(path) === name),
		controller: all.filter(({ path }) => path.includes("/libnetwork/")),
	};
}
