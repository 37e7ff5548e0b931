import { type Client, type ClientWorld, type TargetServer, write } from "./clients.ts";
import { clockErrorMax } from "./world.ts";

const ttlMs = 10_000;
const lockDelayMs = 2_000;
const renewEveryMs = 2_500;

/** A period during which a client may believe that it holds the lock. */
interface Hold {
	readonly client: string;
	readonly session: string;
	readonly fromMs: number;
	untilMs: number;
}

/**
 * Records who acquired the lock. Checks that two clients never believe they hold it at the same time, and that the
 * lock-delay is enforced.
 */
export class LockHistory {
	readonly #world: ClientWorld;
	readonly #holds: Hold[] = [];

	constructor(world: ClientWorld) {
		this.#world = world;
	}

	get grantCount(): number {
		return this.#holds.length;
	}

	/** Checks and records a granted lock. `requestedMs` is when the client sent the request. */
	recordGrant(hold: Hold, requestedMs: number, server: TargetServer): void {
		const { invariants } = this.#world;
		for (const other of this.#holds)
			if (other.untilMs > hold.fromMs && other.session !== hold.session)
				invariants.reportViolation(
					`lock: ${hold.client} acquired the lock at ${hold.fromMs} while ${other.client} held it until ${other.untilMs}`,
				);

		// Check that the lock was not granted during the lock-delay of an earlier holder. Servers keep lock-delays in
		// memory, so a server that started after the session ended cannot enforce the delay.
		for (const { session } of this.#holds) {
			const endMs = server.sessionEndMs === undefined ? invariants.sessionEndMs(session) : server.sessionEndMs(session);
			if (endMs === undefined || requestedMs <= endMs || server.stateSinceMs >= endMs) continue;
			// The server's clock may run fast, which shortens the delay.
			const delayEndMs = endMs + lockDelayMs * (1 - clockErrorMax);
			if (hold.fromMs < delayEndMs)
				invariants.reportViolation(
					`lock-delay: ${hold.client} acquired the lock ${hold.fromMs - endMs} ms after session ${session} ended`,
				);
		}

		this.#holds.push(hold);
		this.#world.trace(`${hold.client} holds the lock`);
	}
}

/**
 * Repeatedly creates a session, acquires the lock, holds it for a while, and ends the session in one of several ways,
 * until `shouldStop` returns true.
 */
export async function runLockClient(client: Client, history: LockHistory, shouldStop: () => boolean): Promise<void> {
	const { world, name } = client;
	while (!shouldStop()) {
		await world.sleep(world.between(50, 500));
		try {
			await runSession(client, history, shouldStop);
		} catch {
			world.trace(`${name} gives up its session`);
		}
	}
}

async function runSession(client: Client, history: LockHistory, shouldStop: () => boolean): Promise<void> {
	const { world, name } = client;
	const value = new TextEncoder().encode(name);
	let renewedMs = world.clock.monotonicMs();
	const session = await client.send((endpoints) =>
		endpoints.session.create(
			{ name, node: "node", behavior: "release", lockDelayMs, ttl: `${ttlMs}ms`, nodeChecks: [], serviceChecks: [] },
			write,
		),
	);

	let hold: Hold | undefined;
	const beganMs = world.clock.monotonicMs();
	const stopAtMs = beganMs + world.between(1_000, 12_000);
	while (!shouldStop() && world.clock.monotonicMs() < stopAtMs) {
		const requestedMs = world.clock.monotonicMs();
		if (requestedMs - renewedMs >= renewEveryMs) {
			const renewed = await client.send((endpoints) => endpoints.session.renew(session, write));
			if (renewed === undefined) return;
			renewedMs = requestedMs;
			if (hold !== undefined) hold.untilMs = renewedMs + ttlMs;
		} else if (hold === undefined) {
			const isAcquired = await client.send((endpoints) =>
				endpoints.kv.write({ operation: "lock", key: "lock", value, flags: 0n, session }, write),
			);
			if (isAcquired) {
				hold = { client: name, session, fromMs: world.clock.monotonicMs(), untilMs: renewedMs + ttlMs };
				history.recordGrant(hold, requestedMs, client.server);
			}
		}

		await world.sleep(world.between(100, 700));
	}

	// Finish by releasing the lock, destroying the session, or abandoning it.
	if (hold !== undefined && world.chance(0.6)) {
		hold.untilMs = world.clock.monotonicMs();
		await client.send((endpoints) =>
			endpoints.kv.write({ operation: "unlock", key: "lock", value, flags: 0n, session }, write),
		);
	} else if (world.chance(0.9)) {
		// Destroying the lock holder's session starts the lock-delay.
		if (hold !== undefined) hold.untilMs = world.clock.monotonicMs();
		await client.send((endpoints) => endpoints.session.destroy(session, write));
	}
	// Otherwise the session expires when its TTL runs out.
}
