import { once } from "node:events";
import { Agent, get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { isLinearizable, type TimedOperation } from "../../agent/sim/cluster/linearizability.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { ClusterAgent } from "./cluster.ts";

type Reached = Pick<ClusterAgent, "name" | "host" | "client">;

export interface HistoryOptions {
	/** Reads pause for less time than writes, so that some are served from the cache in between. */
	readonly readPauseMs?: number;
	readonly writePauseMs?: number;
	/** The token for reads. Writes use the token of the agent's client. */
	readonly token?: string;
}

const readTimeoutMs = 10_000;
/**
 * Switches to a new key after this many operations, or this many writes with an unknown outcome, because long histories
 * are slow to check.
 */
const operationsMax = 400;
const unknownMax = 3;

/**
 * Clients that read and write in the default consistency mode. They record what they see for the same checker that the
 * simulated clusters use.
 */
export class Histories {
	readonly #prefix: string;
	readonly #histories: TimedOperation[][] = [[]];
	#unknown = 0;
	#over = false;
	readonly #options: Required<HistoryOptions>;
	readonly #done: Promise<unknown>;

	constructor(prefix: string, agents: readonly Reached[], options: HistoryOptions = {}) {
		this.#prefix = prefix;
		this.#options = { readPauseMs: 10, writePauseMs: 70, token: "", ...options };
		this.#done = Promise.all(agents.flatMap((agent) => [this.#read(agent), this.#write(agent)]));
		this.#done.catch(() => undefined);
	}

	async stop(): Promise<void> {
		this.#over = true;
		await this.#done;
	}

	get readCount(): number {
		return this.#histories.flat().filter(({ operation }) => operation.kind === "read").length;
	}

	/** Returns the histories that no ordering of the operations can explain. */
	impossible(): readonly (readonly TimedOperation[])[] {
		return this.#histories.filter((history) => !isLinearizable(history));
	}

	/** Returns the current key and its history. */
	#current(): { readonly key: string; readonly history: TimedOperation[] } {
		const last = this.#histories.at(-1) as TimedOperation[];
		if (last.length < operationsMax && this.#unknown < unknownMax) {
			return { key: `${this.#prefix}/${this.#histories.length}`, history: last };
		}
		this.#unknown = 0;
		this.#histories.push([]);
		return this.#current();
	}

	async #read({ host, name }: Reached): Promise<void> {
		const connection = new Agent({ keepAlive: true, maxSockets: 1 });
		while (!this.#over) {
			const { key, history } = this.#current();
			const invokedMs = performance.now();
			const response = await read(`http://${host}:8500/v1/kv/${key}?raw`, connection, this.#options.token);
			const value = response?.status === 200 ? response.body : undefined;
			if (response?.status === 200 || response?.status === 404) {
				history.push({ client: name, operation: { kind: "read", value }, invokedMs, returnedMs: performance.now() });
			}
			await pause(this.#options.readPauseMs);
		}
		connection.destroy();
	}

	async #write({ client, name }: Reached): Promise<void> {
		for (let count = 1; !this.#over; count++) {
			const { key, history } = this.#current();
			const value = `${name}.${count}`;
			const invokedMs = performance.now();
			const isWritten = await succeeds(() => client.kv.put(key, value));
			if (!isWritten) this.#unknown++;
			const returnedMs = isWritten ? performance.now() : Number.POSITIVE_INFINITY;
			history.push({ client: name, operation: { kind: "write", value }, invokedMs, returnedMs });
			await pause(this.#options.writePauseMs);
		}
	}
}

/** Returns undefined if the connection failed. */
async function read(
	url: string,
	connection: Agent,
	token: string,
): Promise<{ readonly status: number; readonly body: string } | undefined> {
	const request = get(url, {
		agent: connection,
		timeout: readTimeoutMs,
		headers: token === "" ? {} : { "X-Consul-Token": token },
	});
	request.on("timeout", () => request.destroy());
	try {
		const [response] = (await once(request, "response")) as [IncomingMessage];
		return { status: response.statusCode ?? 0, body: await text(response) };
	} catch {
		return undefined;
	}
}

/** Runs `act` and returns whether it succeeded. Only a `DiscoError` counts as a failure; other errors are rethrown. */
async function succeeds(act: () => Promise<unknown>): Promise<boolean> {
	try {
		await act();
		return true;
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		return false;
	}
}

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
