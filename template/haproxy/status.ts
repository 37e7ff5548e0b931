import type { Propagation } from "./propagation.ts";

/** The status of one `haproxy` block. Times are in RFC 3339 format. */
export interface HaproxyStatus {
	readonly File: string | null;
	readonly Reloads: number;
	readonly Sockets: readonly SocketStatus[];
	readonly Backends: readonly BackendStatus[];
}

export interface SocketStatus {
	readonly Socket: string;
	readonly Version: string | null;
	readonly Pid: number | null;
	readonly UptimeSeconds: number | null;
	/** The number of times a new process was found behind the socket and its servers were restored. */
	readonly Restored: number;
	readonly Commands: number;
	/** Backends and servers that the process will only have after a reload. */
	readonly Lacking: readonly string[];
	readonly Error: string | null;
}

export interface BackendStatus {
	readonly Name: string;
	readonly Service: string;
	/**
	 * Whether servers are added and removed at run time (`dynamic`), or instances are assigned to a fixed set of servers
	 * (`slots`).
	 */
	readonly Mode: "dynamic" | "slots";
	/** The reason why the backend uses slots. */
	readonly Reason: string | null;
	/** The number of slots, or 0 if the backend does not use slots. */
	readonly Slots: number;
	readonly Ready: number;
	readonly Draining: number;
	/** The number of instances for which the backend has no server or slot. */
	readonly Homeless: number;
	/** One message for each instance that HAProxy cannot use. */
	readonly LeftOut: readonly string[];
	/** Whether all sockets have the latest state. */
	readonly Applied: boolean;
	/**
	 * What the backend is waiting for: `catalog` until its instances are known, and then the sockets that do not have the
	 * latest state yet.
	 */
	readonly WaitsFor: readonly string[];
	readonly ChangedAt: string | null;
	readonly Error: string | null;
	readonly Propagation: Propagation;
}

/** Returns whether every backend in every HAProxy has the state that the catalog requires. */
export function isApplied(blocks: readonly HaproxyStatus[]): boolean {
	return blocks.every(
		({ Backends, Sockets }) =>
			Backends.every(({ Applied }) => Applied) &&
			Sockets.every((socket) => socket.Error === null && socket.Lacking.length === 0),
	);
}

/** Formats the status as lines for a terminal. */
export function formatHaproxyStatus(blocks: readonly HaproxyStatus[]): readonly string[] {
	return blocks.flatMap(({ Sockets, Backends, Reloads }) => [
		...Sockets.map((socket) => formatSocketLine(socket, Reloads)),
		...Backends.map(formatBackendLine),
	]);
}

function formatSocketLine(socket: SocketStatus, reloads: number): string {
	const { Socket, Version, Pid, Restored, Lacking } = socket;

	const processNote = Pid === null ? "" : ` ${Version}, pid ${Pid}, restored ${Restored} times, ${reloads} reloads`;
	const missingNote = Lacking.length === 0 ? "" : `; missing ${Lacking.join(", ")} until the next reload`;
	const errorNote = socket.Error === null ? "" : `: ${socket.Error}`;
	return `haproxy   ${Socket}${processNote}${missingNote}${errorNote}`;
}

function formatBackendLine(backend: BackendStatus): string {
	const { Name, Service, Mode, Ready, Draining, Slots, Applied, WaitsFor } = backend;
	const { LastSeconds } = backend.Propagation;

	const slotsNote = Slots > 0 ? `, ${Slots} slots` : "";
	const lastChangeNote = LastSeconds === null ? "" : `, last change took ${(LastSeconds * 1000).toFixed(1)} ms`;
	const details = `${Mode}, ${Ready} ready, ${Draining} draining${slotsNote}${lastChangeNote}`;

	const waitNote = Applied ? "" : `; waiting for ${WaitsFor.join(", ")}`;
	const errorNote = backend.Error === null ? "" : `: ${backend.Error}`;
	return `backend   ${Name} <- ${Service} (${details})${waitNote}${errorNote}`;
}
