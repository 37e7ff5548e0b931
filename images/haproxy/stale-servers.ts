import { Backoff } from "../../lib/backoff.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { isNotListening } from "../../lib/haproxy/index.ts";

/** Docker needs about this long to start another container. */
const pollMs = 200;
/** A lost reply is soon retried, and a busy HAProxy still gets enough time in the end. */
const replyTimeout = { firstMs: 1_000, maxMs: 16_000 };
/** A reload can cut a connection off, so only repeated failures are logged. */
const failuresToLog = 3;

export interface StaleServersDependencies {
	readonly clock: Clock;
	/** Sends a command to HAProxy's Runtime API. Errors: those of `HaproxyClient`. */
	readonly ask: (command: string, timeoutMs: number) => Promise<string>;
	readonly log: (line: string) => void;
}

/**
 * Disables the servers at a set of endpoints. It retries until HAProxy has confirmed that, and repeats it for each new
 * process, because a reload that is in progress reads a file that still has these servers.
 */
export class StaleServers {
	readonly #dependencies: StaleServersDependencies;
	/** Each endpoint, with the pid of the last process in which its servers were disabled. */
	readonly #endpoints = new Map<string, { disabledIn?: string }>();
	/** Set while the loop runs. It ends the pause between two rounds. */
	#wake: AbortController | undefined;

	constructor(dependencies: StaleServersDependencies) {
		this.#dependencies = dependencies;
	}

	add(endpoints: readonly string[]): void {
		if (endpoints.length === 0) return;
		for (const endpoint of endpoints) this.#endpoints.set(endpoint, {});

		if (this.#wake === undefined) void this.#run();
		else this.#wake.abort();
	}

	delete(endpoint: string): void {
		this.#endpoints.delete(endpoint);
	}

	/** Forgets the endpoints for which HAProxy has confirmed the change. Returns whether none is left. */
	deleteDisabled(): boolean {
		for (const [endpoint, { disabledIn }] of this.#endpoints) if (disabledIn !== undefined) this.delete(endpoint);
		return this.#endpoints.size === 0;
	}

	clear(): void {
		this.#endpoints.clear();
		this.#wake?.abort();
	}

	async #run(): Promise<void> {
		const { clock, log } = this.#dependencies;
		const timeout = new Backoff(replyTimeout);
		let timeoutMs = timeout.nextMs();
		let failures = 0;

		while (this.#endpoints.size > 0) {
			if (this.#wake?.signal.aborted !== false) this.#wake = new AbortController();
			try {
				await this.#disable(timeoutMs);
				failures = 0;
			} catch (error) {
				if (errorCode(error) === "HAPROXY_TIMEOUT") timeoutMs = timeout.nextMs();
				if (!isNotListening(error) && ++failures === failuresToLog)
					log(`failed to guard HAProxy: ${errorMessage(error)}; retrying`);
			}
			await pause(pollMs, clock, this.#wake.signal);
		}
		this.#wake = undefined;
	}

	/** Errors: `HAPROXY_REFUSED`, and those of `ask`. */
	async #disable(timeoutMs: number): Promise<void> {
		const ask = async (command: string, expected: RegExp) => {
			const reply = await this.#dependencies.ask(command, timeoutMs);
			const match = expected.exec(reply);
			if (match === null) throw new DiscoError("HAPROXY_REFUSED", `refused "${command}": ${reply.split("\n")[0]}`);
			return match;
		};

		const [pid] = await ask("show info", /^Pid: \d+$/m);
		const due = new Map([...this.#endpoints].filter(([, { disabledIn }]) => disabledIn !== pid));
		if (due.size === 0) return;

		const { input: state } = await ask("show servers state", /^1\n/);
		for (const row of state.split("\n")) {
			const { 1: backend, 3: server, 4: address, 18: port } = row.split(" ");
			const endpoint = `${address}:${port}`;
			if (!due.has(endpoint) || !this.#endpoints.has(endpoint)) continue;
			// The balancer may have removed the server meanwhile.
			await ask(`set server ${backend}/${server} state maint`, /^\n|^No such (?:server|backend)/);
		}
		for (const record of due.values()) record.disabledIn = pid;
	}
}
