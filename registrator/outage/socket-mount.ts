import { readFileSync, realpathSync, statSync } from "node:fs";
import { basename } from "node:path";
import { containerIdIn } from "../../lib/node/own-container.ts";

/** Docker's socket, mounted as a single file into the container of this process. */
export interface SocketMount {
	readonly containerId: string;
	/** Returns whether the host has deleted the file. The mount then leads nowhere until the container starts again. */
	isDeleted(): boolean;
	/** Returns the daemon's listening sockets. Only the host's network shows them. */
	listeners(): DaemonListeners;
}

export interface DaemonListeners {
	/** The sockets with the name that the mounted file has on the host. */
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

/** Returns undefined unless this process runs in a container into which the socket is mounted by itself. */
export function findSocketMount(path: string): SocketMount | undefined {
	if (process.platform !== "linux" || statSync(path, { throwIfNoEntry: false })?.isSocket() !== true) return undefined;

	const mountInfo = readFileSync("/proc/self/mountinfo", "utf8");
	const containerId = containerIdIn(mountInfo);
	const mountPoint = realpathSync(path);
	const mounts = mountInfo.split("\n").map((row) => row.split(" "));
	const source = mounts.findLast((cells) => cells[4] === mountPoint)?.[3];
	if (containerId === undefined || source === undefined) return undefined;

	const name = basename(source.replace(/\/\/deleted$/, ""));
	return {
		containerId,
		isDeleted: () => statSync(path).nlink === 0,
		listeners: () => daemonListeners(name, readFileSync("/proc/net/unix", "utf8")),
	};
}

export function daemonListeners(name: string, table: string): DaemonListeners {
	const all = table.split("\n").flatMap((row) => {
		const { 3: flags, 6: inode = "", 7: path = "" } = row.split(/ +/);
		return flags === acceptsConnections ? [{ path, inode }] : [];
	});

	return {
		api: all.filter(({ path }) => basename(path) === name),
		controller: all.filter(({ path }) => path.includes("/libnetwork/")),
	};
}
