import type { Socket } from "node:net";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import { QuickConnection, type QuickParts } from "./quick-connection.ts";

export interface QuickLimits {
	/** Maximum time until the first request. */
	readonly headersTimeoutMs: number;
	/** Maximum time between two requests. */
	readonly keepAliveTimeoutMs: number;
	/** Maximum time without traffic while a request is being answered. */
	readonly idleTimeoutMs: number;
	/** Time between two searches for connections without traffic. */
	readonly checkEveryMs: number;
}

/** A connection counts as a reader after this many requests in a row. Moving it costs as much as some answers. */
const readsInRowMin = 10;
/** Number of readers to hand over at a time, so that other requests do not wait for all of them. */
const readersMax = 200;

/**
 * Passes a connection to another thread, and returns whether it did. `isUsed` says whether it has already had a request, and `isSecure`
 * whether it begins with a TLS handshake. `returned` is called if the connection comes back, without TLS, because the thread ends or cannot
 * answer its next requests itself. In both directions, `stream` is for `QuickConnection.continueStream`.
 */
export type GiveAway = (
	socket: Socket,
	connection: {
		readonly isUsed: boolean;
		readonly isSecure: boolean;
		readonly stream?: string | undefined;
		readonly returned: (socket: Socket, stream?: string) => void;
	},
) => boolean;

/** The quick connections of a server or of a front thread. */
export interface QuickConnections {
	/** Answers the requests of a connection from now on. */
	add(socket: Socket, isUsed?: boolean): QuickConnection;
	/** Closes the connections without a request in progress. */
	closeIdleConnections(): void;
	closeAllConnections(): void;
	/** Hands over the connections that were used and have no request in progress, and those with event streams. */
	releaseIdle(): void;
	/** Whether `releaseReaders` would hand over a connection. */
	readonly hasReaders: boolean;
	/** Hands over connections whose latest requests a front thread would answer alone. Call it regularly, because it takes some at a time. */
	releaseReaders(): void;
	/** Hands over every second one of the connections with the most such requests, unless it has to stay. */
	releaseHalf(): void;
	/** Stops the search for connections without traffic. */
	stop(): void;
}

function isReader({ readsInRow }: QuickConnection): boolean {
	return readsInRow >= readsInRowMin;
}

/** A connection whose request was refused rests for this time, or up to twice as long. */
const restMs = 500;

/** Returns a function that calls back later, with one timer for all callers. */
function createRests(clock: Clock): QuickParts["rest"] {
	let older: (() => void)[] = [];
	let newer: (() => void)[] = [];
	const wake = () => {
		const due = older;
		[older, newer] = [newer, []];
		if (older.length > 0) clock.after(restMs, wake);
		for (const callback of due) callback();
	};
	return (callback) => {
		if (older.length === 0 && newer.length === 0) clock.after(restMs, wake);
		newer.push(callback);
	};
}

/** Creates an empty set of quick connections, which closes those that exceed a limit. */
export function createQuickConnections(
	{ take, repeat, queue, handOver, gone }: Omit<QuickParts, "headEnd" | "rest">,
	{ clock, limits }: { readonly clock: Clock; readonly limits: QuickLimits },
): QuickConnections {
	const connections = new Set<QuickConnection>();
	let headEnd = "";
	let headEndSecond = 0;
	const keepAlive = `Connection: keep-alive\r\nKeep-Alive: timeout=${Math.floor(limits.keepAliveTimeoutMs / 1000)}\r\n\r\n`;
	const parts: QuickParts = {
		take,
		repeat,
		queue,
		rest: createRests(clock),
		handOver(connection, socket, stream) {
			connections.delete(connection);
			handOver(connection, socket, stream);
		},
		headEnd() {
			const nowMs = clock.nowMs();
			const second = Math.floor(nowMs / 1000);
			if (second !== headEndSecond) {
				headEndSecond = second;
				headEnd = `Date: ${new Date(nowMs).toUTCString()}\r\n${keepAlive}`;
			}
			return headEnd;
		},
		gone(connection) {
			connections.delete(connection);
			gone(connection);
		},
	};

	const { checkEveryMs } = limits;
	const turns = (ms: number) => Math.ceil(ms / checkEveryMs);
	let timer: Timer = clock.after(checkEveryMs, lookThrough);
	function lookThrough(): void {
		for (const connection of connections) {
			if (connection.awaitsEvent) continue;
			const unmoved = connection.stillTurns++;
			if (connection.isBusy) {
				if (unmoved > turns(limits.idleTimeoutMs)) connection.destroy();
			} else if (connection.isUsed) {
				if (unmoved > turns(limits.keepAliveTimeoutMs)) connection.destroy();
			} else if (unmoved > turns(limits.headersTimeoutMs)) {
				connection.refuseAll("HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n");
			}
		}
		timer = clock.after(checkEveryMs, lookThrough);
	}

	return {
		add(socket, isUsed = false) {
			const connection = new QuickConnection(socket, parts);
			connection.isUsed = isUsed;
			connections.add(connection);
			return connection;
		},
		closeIdleConnections() {
			for (const connection of connections) if (connection.isIdle) connection.destroy();
		},
		closeAllConnections() {
			for (const connection of connections) connection.destroy();
		},
		releaseIdle() {
			for (const connection of connections) if (connection.isUsed && !connection.stays) connection.release();
		},
		get hasReaders() {
			for (const connection of connections) if (isReader(connection)) return true;
			return false;
		},
		releaseReaders() {
			let count = 0;
			for (const connection of connections) {
				if (!isReader(connection)) continue;
				connection.leave();
				if (++count === readersMax) break;
			}
		},
		releaseHalf() {
			const readers = [...connections].filter((each) => isReader(each) && !each.stays);
			const busiest = readers.sort((a, b) => b.readsInRow - a.readsInRow).slice(0, 2 * readersMax);
			for (const [at, connection] of busiest.entries()) if (at % 2 === 1) connection.leave();
		},
		stop: () => timer.cancel(),
	};
}
