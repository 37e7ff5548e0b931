import type { Socket } from "node:net";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import { QuickConnection, type QuickDependencies } from "./quick-connection.ts";

export interface QuickLimits {
	/** Maximum time until the first request. */
	readonly headersTimeoutMs: number;
	/** Maximum time between two requests. */
	readonly keepAliveTimeoutMs: number;
	/** Maximum time without traffic while a request is being handled. */
	readonly idleTimeoutMs: number;
	/** Interval between timeout checks. */
	readonly checkEveryMs: number;
}

/** The quick connections of a server. */
export interface QuickConnections {
	/** Takes over a connection and handles its requests from now on. */
	add(socket: Socket): void;
	/** Closes the connections without a request in progress. */
	closeIdleConnections(): void;
	closeAllConnections(): void;
	/** Stops the timeout checks. */
	stop(): void;
}

/** The interval of the cooldown timer. A connection whose request was rejected is paused for one to two intervals. */
const cooldownMs = 500;

/**
 * Returns a function that calls its callback after the cooldown. All callers share one timer: a callback first waits in
 * `newer`, moves to `older` at the next tick, and is called at the tick after that.
 */
function createCooldown(clock: Clock): QuickDependencies["afterCooldown"] {
	let older: (() => void)[] = [];
	let newer: (() => void)[] = [];

	const onTick = () => {
		const due = older;
		[older, newer] = [newer, []];
		if (older.length > 0) clock.after(cooldownMs, onTick);
		for (const callback of due) callback();
	};

	return (callback) => {
		if (older.length === 0 && newer.length === 0) clock.after(cooldownMs, onTick);
		newer.push(callback);
	};
}

/** Creates an empty set of quick connections, which closes any connection that exceeds a timeout. */
export function createQuickConnections(
	{ tryHandle, tryReplay, queue, handOver }: Omit<QuickDependencies, "headEnd" | "afterCooldown" | "onClosed">,
	{ clock, limits }: { readonly clock: Clock; readonly limits: QuickLimits },
): QuickConnections {
	const connections = new Set<QuickConnection>();

	// The end of the response head contains the date, so it is rebuilt at most once per second.
	let headEnd = "";
	let headEndSecond = 0;
	const keepAliveLines = `Connection: keep-alive\r\nKeep-Alive: timeout=${Math.floor(limits.keepAliveTimeoutMs / 1000)}\r\n\r\n`;

	const deps: QuickDependencies = {
		tryHandle,
		tryReplay,
		queue,
		afterCooldown: createCooldown(clock),
		handOver(connection, socket) {
			connections.delete(connection);
			handOver(connection, socket);
		},
		headEnd() {
			const nowMs = clock.nowMs();
			const second = Math.floor(nowMs / 1000);
			if (second !== headEndSecond) {
				headEndSecond = second;
				headEnd = `Date: ${new Date(nowMs).toUTCString()}\r\n${keepAliveLines}`;
			}
			return headEnd;
		},
		onClosed(connection) {
			connections.delete(connection);
		},
	};

	const { checkEveryMs } = limits;
	const toCheckCount = (ms: number) => Math.ceil(ms / checkEveryMs);
	let timer: Timer = clock.after(checkEveryMs, closeTimedOut);

	// Closes the connections that have been silent for too long. Silence is measured in checks, so that connections need
	// no timers.
	function closeTimedOut(): void {
		for (const connection of connections) {
			if (connection.awaitsEvent) continue;

			const idleChecks = connection.idleChecks++;
			if (connection.isBusy) {
				if (idleChecks > toCheckCount(limits.idleTimeoutMs)) connection.destroy();
			} else if (connection.hasReceivedRequest) {
				if (idleChecks > toCheckCount(limits.keepAliveTimeoutMs)) connection.destroy();
			} else if (idleChecks > toCheckCount(limits.headersTimeoutMs)) {
				connection.closeWith("HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n");
			}
		}

		timer = clock.after(checkEveryMs, closeTimedOut);
	}

	return {
		add(socket) {
			connections.add(new QuickConnection(socket, deps));
		},
		closeIdleConnections() {
			for (const connection of connections) if (connection.isIdle) connection.destroy();
		},
		closeAllConnections() {
			for (const connection of connections) connection.destroy();
		},
		stop: () => timer.cancel(),
	};
}
