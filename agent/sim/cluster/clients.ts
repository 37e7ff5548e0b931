import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import type { Endpoints as ServerEndpoints } from "../../endpoints/index.ts";
import type { RegisterOperation, TimedOperation } from "./linearizability.ts";
import type { World } from "./world.ts";

const requestTimeoutMs = 1_000;
/** Pause before another server is tried. */
const retryMs = 100;
/** The options for a write: the local datacenter, and no token. */
export const write = { datacenter: "", token: "" };
const nonBlockingRead = { ...write, minIndex: 0, maxWaitMs: 0 } as const;
const encoder = new TextEncoder();

export type Endpoints = Required<Pick<ServerEndpoints, "kv" | "txn" | "session" | "catalog">>;

/** A server as its clients see it. */
export interface TargetServer {
	readonly id: string;
	readonly isUp: boolean;
	/** A clock whose timers are held back while the server is paused, and dropped when it crashes. */
	readonly gatedClock: Clock;
	readonly endpoints: Endpoints | undefined;
	/**
	 * Time of the last boot or snapshot restore. The server has not observed earlier changes, such as sessions ending.
	 */
	readonly stateSinceMs: number;
	/**
	 * Returns when this server applied the end of a session. A lock-delay starts when the leader applies it, so this is
	 * needed if followers can apply it first, as with etcd. Otherwise, the time of the first server to apply it is used.
	 */
	sessionEndMs?(id: string): number | undefined;
}

/** The simulation as clients see it. Its servers may keep their log in Raft or in etcd. */
export interface ClientWorld extends World {
	readonly servers: readonly TargetServer[];
	/** Whether reads without `?consistent` must also return the latest data. */
	readonly trustsLeader?: boolean;
	/**
	 * Reads without `?consistent` that start before this time may be stale, because a leader may still rely on an etcd
	 * lease that was revoked.
	 */
	readonly revokedUntilMs?: number;
}

const serverDownError = new DiscoError("NO_LEADER", "the server is down");

/** Returns the error that a server reports when it is not the leader. The client then tries another server. */
export function notLeaderError(): DiscoError {
	return new DiscoError("NO_LEADER", "the server is not the leader");
}

/** Error codes that mean the request was not executed, so the client can safely send it to another server. */
const rejectionCodes = new Set(["NO_LEADER", "LOG_BUSY", "LOG_UNAVAILABLE", "LEADERSHIP_TRANSFERRING", "LOG_CLOSED"]);

/** The request may or may not have taken effect. */
class UnknownOutcomeError extends Error {}

/**
 * A client of the cluster. It sticks to one server until that server rejects a request or fails, then picks another.
 */
export class Client {
	readonly world: ClientWorld;
	readonly name: string;
	server: TargetServer;

	constructor(world: ClientWorld, name: string) {
		this.world = world;
		this.name = name;
		this.server = world.pick(world.servers);
	}

	/**
	 * Sends a request, and retries it on other servers until one accepts it. Throws `UnknownOutcomeError` if the request
	 * may or may not have taken effect, and `NotExecutedError` if all attempts were rejected.
	 */
	async send<Value>(request: (endpoints: Endpoints) => Promise<Value>, triesMax = 20): Promise<Value> {
		for (let tries = 0; tries < triesMax; tries++) {
			try {
				return await this.#sendOnce(request);
			} catch (error) {
				if (!rejectionCodes.has(errorCode(error) ?? "")) {
					// A server that does not respond may be partitioned, so switch to another server half of the time.
					if (this.world.chance(0.5)) this.server = this.world.pick(this.world.servers);
					throw error;
				}
			}

			this.server = this.world.pick(this.world.servers);
			await this.world.sleep(retryMs);
		}

		throw new NotExecutedError("no leader accepted the request after repeated attempts");
	}

	/** Sends a request to the current server, with a short random delay in each direction. */
	#sendOnce<Value>(request: (endpoints: Endpoints) => Promise<Value>): Promise<Value> {
		const { world, server } = this;
		return new Promise((resolve, reject) => {
			const timeout = world.clock.after(requestTimeoutMs, () =>
				reject(new UnknownOutcomeError("the request timed out")),
			);

			const rejectAsDown = () => {
				timeout.cancel();
				reject(serverDownError);
			};

			if (!server.isUp) {
				rejectAsDown();
				return;
			}

			const respond = (settle: () => void) =>
				void world.clock.after(world.between(0, 3), () => {
					timeout.cancel();
					settle();
				});

			server.gatedClock.after(world.between(0, 3), () => {
				const { endpoints } = server;
				if (endpoints === undefined || !server.isUp) return respond(rejectAsDown);
				request(endpoints).then(
					(value) => respond(() => resolve(value)),
					(error) => respond(() => reject(isRejection(error) ? error : new UnknownOutcomeError(String(error)))),
				);
			});
		});
	}
}

/** No server accepted the request, so it had no effect. */
class NotExecutedError extends Error {}

function isRejection(error: unknown): boolean {
	return rejectionCodes.has(errorCode(error) ?? "");
}

/**
 * The history of operations on each key. Each key is checked separately, because a system is linearizable if each of
 * its objects is (Herlihy & Wing).
 */
export class KeyHistories {
	readonly #operations = new Map<string, TimedOperation[]>();
	acknowledgedWrites = 0;

	entries(): IterableIterator<[string, TimedOperation[]]> {
		return this.#operations.entries();
	}

	add(key: string, operation: TimedOperation): void {
		const list = this.#operations.get(key) ?? [];
		this.#operations.set(key, list);
		list.push(operation);
		if (operation.operation.kind !== "read" && Number.isFinite(operation.returnedMs)) this.acknowledgedWrites++;
	}
}

/** Runs random operations on the keys, one at a time and with pauses in between, until `shouldStop` returns true. */
export async function runKeyClient(
	client: Client,
	histories: KeyHistories,
	keys: readonly string[],
	shouldStop: () => boolean,
): Promise<void> {
	const { world, name } = client;
	// The result of the last read of each key, which the next check-and-set expects.
	const lastReads = new Map<string, { readonly value: string | undefined; readonly index: number }>();

	for (let count = 1; !shouldStop(); count++) {
		await world.sleep(world.between(20, 600));

		const key = world.pick(keys);
		const value = `${name}.${count}`;
		const roll = world.random.next();
		const lastRead = lastReads.get(key);

		// 40% reads, 30% writes, 5% deletes and 25% check-and-sets. The last two become writes if there is no earlier read.
		if (roll < 0.4) lastReads.set(key, (await readKey(client, histories, key)) ?? { value: undefined, index: 0 });
		else if (roll < 0.7 || lastRead === undefined)
			await writeKey(client, histories, key, { kind: "write", value }, (endpoints) =>
				endpoints.kv.write({ operation: "set", key, value: encoder.encode(value), flags: 0n }, write),
			);
		else if (roll < 0.75)
			await writeKey(client, histories, key, { kind: "write", value: undefined }, (endpoints) =>
				endpoints.kv.write({ operation: "delete", key }, write),
			);
		else {
			const { value: expected, index } = lastRead;
			lastReads.delete(key);
			await writeKey(client, histories, key, { kind: "cas", expected, value, success: undefined }, (endpoints) =>
				endpoints.kv.write({ operation: "cas", key, value: encoder.encode(value), flags: 0n, index }, write),
			);
		}
	}
}

/** Reads a key and records the read in its history. Returns undefined if the read failed. */
export async function readKey(
	client: Client,
	histories: KeyHistories,
	key: string,
	triesMax = 20,
): Promise<{ readonly value: string | undefined; readonly index: number } | undefined> {
	const { world, name } = client;
	const invokedMs = world.clock.monotonicMs();
	const consistency = world.trustsLeader === true && world.chance(0.5) ? "default" : "consistent";

	try {
		const { value: record } = await client.send(
			(endpoints) => endpoints.kv.get(key, { ...nonBlockingRead, consistency }),
			triesMax,
		);

		const value = record === undefined ? undefined : new TextDecoder().decode(record.value);
		const returnedMs = world.clock.monotonicMs();
		const mustBeLinearizable = consistency === "consistent" || invokedMs >= (world.revokedUntilMs ?? 0);
		if (mustBeLinearizable)
			histories.add(key, { client: name, operation: { kind: "read", value }, invokedMs, returnedMs });

		return { value, index: record?.modifyIndex ?? 0 };
	} catch {
		// A read that got no response adds nothing to the history.
		return undefined;
	}
}

/**
 * Sends a write and records it in the key's history. If its outcome is unknown, it is recorded as never having
 * returned.
 */
async function writeKey(
	client: Client,
	histories: KeyHistories,
	key: string,
	operation: Exclude<RegisterOperation, { kind: "read" }>,
	request: (endpoints: Endpoints) => Promise<boolean>,
): Promise<void> {
	const { world, name } = client;
	const invokedMs = world.clock.monotonicMs();

	try {
		const success = await client.send(request);
		const returnedMs = world.clock.monotonicMs();
		const completed = operation.kind === "cas" ? { ...operation, success } : operation;
		histories.add(key, { client: name, operation: completed, invokedMs, returnedMs });
		world.trace(`${name} ${operation.kind} ${key} ${operation.value} ${success}`);
	} catch (error) {
		if (error instanceof NotExecutedError) return;
		const uncertain = operation.kind === "cas" ? { ...operation, success: undefined } : operation;
		histories.add(key, { client: name, operation: uncertain, invokedMs, returnedMs: Number.POSITIVE_INFINITY });
	}
}
