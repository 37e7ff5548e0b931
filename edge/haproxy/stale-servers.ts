import { Backoff } from "../../lib/async/backoff.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { commandBytesMax, isNotListening } from "../../lib/haproxy/index.ts";
import { readServerRows, type ServerRow, sendExpecting } from "./server-rows.ts";

/** The interval between polls. Docker needs about this long to start another container at a released address. */
const pollMs = 250;
/**
 * Limits how fast HAProxy's server list is read. With thousands of servers, the pause between polls grows accordingly.
 */
const bytesPerMs = 500;
/**
 * The timeout starts short so that a lost reply is retried quickly, and grows so that a busy HAProxy eventually gets
 * enough time.
 */
const replyTimeout = { firstMs: 1_000, maxMs: 16_000 };
/** A failure is reported only after this many in a row, because a reload can cut off a single connection. */
const failuresToLog = 3;
/**
 * Matches the suffix that follows the service ID in the name of a route's server (balancer/proxy/backends.ts).
 */
const serverNameSuffix = /^(?:\.checked\d*)?\.[0-9a-f]{8}$/;

export interface StaleServersDependencies {
	readonly clock: Clock;
	/** Sends a command to HAProxy's Runtime API. Errors: those of `HaproxyClient`. */
	readonly sendCommand: (command: string, timeoutMs: number) => Promise<string>;
	readonly log: (line: string) => void;
}

/** The state of a released endpoint: an `ADDRESS:PORT` whose container has gone away. */
interface ReleasedEndpoint {
	/** The IDs of the services that used to own the endpoint. */
	readonly previousIds: Set<string>;
	/** Whether the balancer knows of a new owner, and may have added servers for it. */
	isHandedOver: boolean;
	/** Whether HAProxy has confirmed that no stale server is enabled. */
	wasDisabled: boolean;
}

/**
 * Keeps the HAProxy servers at released endpoints disabled. A single command is not enough: its reply can be lost, a
 * reload in progress reads a file that still lists these servers, and a lagging balancer enables them again. This class
 * therefore polls HAProxy for as long as there are released endpoints.
 */
export class StaleServers {
	readonly #dependencies: StaleServersDependencies;
	readonly #releases = new Map<string, ReleasedEndpoint>();
	/** Set while the polling loop is running. Aborting it cuts short the pause between two polls. */
	#wake: AbortController | undefined;
	/** Each function resolves a call of `whenDisabled` if that is due, and returns whether it has done so. */
	#waiters: readonly (() => boolean)[] = [];
	/** Set while the polls keep failing. */
	problem: string | undefined;

	constructor(dependencies: StaleServersDependencies) {
		this.#dependencies = dependencies;
	}

	/** Records that a service no longer owns the endpoint, and starts disabling the servers there. */
	release(endpoint: string, serviceId: string): void {
		const previousIds = new Set(this.#releases.get(endpoint)?.previousIds).add(serviceId);
		this.#releases.set(endpoint, { previousIds, isHandedOver: false, wasDisabled: false });

		if (this.#wake === undefined) void this.#poll();
		else this.#wake.abort();
	}

	/**
	 * Records that the endpoint has a new owner. From now on, a server at the endpoint is stale only if it is named after
	 * a different, previous owner.
	 */
	handOver(endpoint: string, serviceId: string): void {
		const release = this.#releases.get(endpoint);
		if (release === undefined) return;

		release.isHandedOver = true;
		release.previousIds.delete(serviceId);
		if (release.previousIds.size === 0) this.#releases.delete(endpoint);
	}

	/** Forgets the endpoints whose servers HAProxy has confirmed as disabled. Returns true if no endpoints remain. */
	forgetDisabled(): boolean {
		for (const [endpoint, { wasDisabled }] of this.#releases) if (wasDisabled) this.#releases.delete(endpoint);
		return this.#releases.size === 0;
	}

	/** Resolves once HAProxy has disabled the stale servers at these endpoints, or they are no longer released. */
	whenDisabled(endpoints: ReadonlySet<string>): Promise<void> {
		return new Promise((resolve) => {
			const resolveIfDue = () => {
				const isDue = [...endpoints].every((endpoint) => this.#releases.get(endpoint)?.wasDisabled !== false);
				if (isDue) resolve();
				return isDue;
			};
			if (!resolveIfDue()) this.#waiters = [...this.#waiters, resolveIfDue];
		});
	}

	#resolveWaiters(): void {
		this.#waiters = this.#waiters.filter((resolveIfDue) => !resolveIfDue());
	}

	close(): void {
		this.#releases.clear();
		this.#wake?.abort();
	}

	async #poll(): Promise<void> {
		const { clock, log } = this.#dependencies;
		const timeout = new Backoff(replyTimeout);
		let timeoutMs = timeout.nextMs();
		let failures = 0;

		while (this.#releases.size > 0) {
			// An aborted signal has already ended a pause, so the next pause needs a new one.
			if (this.#wake === undefined || this.#wake.signal.aborted) this.#wake = new AbortController();

			let readBytes = 0;
			try {
				readBytes = await this.#disableStaleServers(timeoutMs);
				failures = 0;
				this.problem = undefined;
			} catch (error) {
				if (errorCode(error) === "HAPROXY_TIMEOUT") timeoutMs = timeout.nextMs();
				// An HAProxy that is not running has no servers to disable, so that is not a failure.
				if (!isNotListening(error) && ++failures === failuresToLog) {
					this.problem = `failed to disable HAProxy's servers for stopped containers: ${errorMessage(error)}`;
					log(`${this.problem}; retrying`);
				}
			}

			this.#resolveWaiters();
			await pause(Math.max(pollMs, readBytes / bytesPerMs), clock, this.#wake.signal);
		}
		this.#resolveWaiters();
		this.#wake = undefined;
		this.problem = undefined;
	}

	/**
	 * Disables the stale servers, and returns the size of HAProxy's server list in bytes. Errors: `HAPROXY_REFUSED`, and
	 * those of `sendCommand`.
	 */
	async #disableStaleServers(timeoutMs: number): Promise<number> {
		const send = (command: string) => this.#dependencies.sendCommand(command, timeoutMs);

		// Endpoints that are released during this poll may be missed, so only the current ones are marked as disabled
		// below.
		const pending = [...this.#releases.values()];

		const { rows, bytes } = await readServerRows(send);
		for (let left = rows; ; ) {
			// The balancer may enable a server for a new owner while an earlier line is being sent.
			left = left.filter(({ server, endpoint, isDisabled }) => !isDisabled && this.#isStale(endpoint, server));
			if (left.length === 0) break;
			left = left.slice(await disableFirst(left, send));
		}

		for (const release of pending) release.wasDisabled = true;
		return bytes;
	}

	/** Returns whether the server with this name and endpoint belongs to a previous owner of the endpoint. */
	#isStale(endpoint: string, server: string): boolean {
		const release = this.#releases.get(endpoint);
		if (release === undefined) return false;
		if (!release.isHandedOver) return true;

		return [...release.previousIds].some(
			(id) => server.startsWith(id) && serverNameSuffix.test(server.slice(id.length)),
		);
	}
}

/**
 * Disables as many of the servers as fit into one line, and returns their number. With a line for each, a busy machine
 * would keep sending requests to a container's second server for tens of milliseconds.
 */
async function disableFirst(servers: readonly ServerRow[], send: (line: string) => Promise<string>): Promise<number> {
	const commands: string[] = [];
	let bytes = 0;
	for (const { backend, server } of servers) {
		const command = `set server ${backend}/${server} state maint`;
		bytes += Buffer.byteLength(`${command}; `);
		if (bytes > commandBytesMax && commands.length > 0) break;
		commands.push(command);
	}

	// "No such server" is fine, because the balancer may have removed the server meanwhile.
	const confirmations = new RegExp(`^(?:(?:No such (?:server|backend).*\\n)?\\n){${commands.length}}`);
	await sendExpecting(send, commands.join("; "), confirmations);
	return commands.length;
}
