import { type AskedServer, type AskedWorld, type Client, write } from "./clients.ts";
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

/** Records who acquired the lock, and checks that two clients never believe they hold it at the same time. */
export class LockHistory {
	readonly #world: AskedWorld;
	readonly #holds: Hold[] = [];

	constructor(world: AskedWorld) {
		this.#world = world;
	}

	get grantCount(): number {
		return this.#holds.length;
	}

	/** Checks and records a granted lock. `requestedMs` is when the client sent the request. */
	granted(hold: Hold, askedMs: number, by: AskedServer): void {
		const { invariants } = this.#world;
		for (const other of this.#holds)
			if (other.untilMs > hold.fromMs && other.session !== hold.session)
				invariants.broken(
					`lock: ${hold.client} acquired the lock at ${hold.fromMs} while ${other.client} held it until ${other.untilMs}`,
				);

		// Servers keep lock-delays in memory, so a server that started after the session ended does not enforce the delay.
		for (const { session } of this.#holds) {
			const endMs = by.sessionEndMs === undefined ? invariants.sessionEndMs(session) : by.sessionEndMs(session);
			if (endMs === undefined || askedMs <= endMs || by.stateSinceMs >= endMs) continue;
			if (hold.fromMs < endMs + lockDelayMs * (1 - clockErrorMax))
				invariants.broken(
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
export async function lockClient(client: Client, history: LockHistory, ends: () => boolean): Promise<void> {
	const { world, name } = client;
	while (!ends()) {
		await world.sleep(world.between(50, 500));
		try {
			await oneSession(client, history, ends);
		} catch {
			world.trace(`${name} gives up its session`);
		}
	}
}

async function oneSession(client: Client, history: LockHistory, ends: () => boolean): Promise<void> {
	const { world, name } = client;
	const value = new TextEncoder().encode(name);
	let renewedMs = world.clock.monotonicMs();
	const session = await client.ask((endpoints) =>
		endpoints.session.create(
			{ name, node: "node", behavior: "release", lockDelayMs, ttl: `${ttlMs}ms`, nodeChecks: [], serviceChecks: [] },
			write,
		),
	);

	let hold: Hold | undefined;
	const beganMs = world.clock.monotonicMs();
	const leaveMs = beganMs + world.between(1_000, 12_000);
	while (!ends() && world.clock.monotonicMs() < leaveMs) {
		const askedMs = world.clock.monotonicMs();
		if (askedMs - renewedMs >= renewEveryMs) {
			const found = await client.ask((endpoints) => endpoints.session.renew(session, write));
			if (found === undefined) return;
			renewedMs = askedMs;
			if (hold !== undefined) hold.untilMs = renewedMs + ttlMs;
		} else if (hold === undefined) {
			const got = await client.ask((endpoints) =>
				endpoints.kv.write({ operation: "lock", key: "lock", value, flags: 0n, session }, write),
			);
			if (got) {
				hold = { client: name, session, fromMs: world.clock.monotonicMs(), untilMs: renewedMs + ttlMs };
				history.granted(hold, askedMs, client.server);
			}
		}

		await world.sleep(world.between(100, 700));
	}

	if (hold !== undefined && world.chance(0.6)) {
		hold.untilMs = world.clock.monotonicMs();
		await client.ask((endpoints) =>
			endpoints.kv.write({ operation: "unlock", key: "lock", value, flags: 0n, session }, write),
		);
	} else if (world.chance(0.9)) {
		// Destroying the lock holder's session starts the lock-delay.
		if (hold !== undefined) hold.untilMs = world.clock.monotonicMs();
		await client.ask((endpoints) => endpoints.session.destroy(session, write));
	}
	// Otherwise the session expires when its TTL runs out.
}
