import type { ContainerService } from "../../lib/container-instances.ts";
import type { Clock, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { InOrder } from "../../lib/in-order.ts";

/** A balancer that has not confirmed a change after this time hangs. */
const hangMs = 30_000;
/** HAProxy may serve this long with routes that can be out of date. */
const unattendedMs = 300_000;

export interface FenceDependencies {
	readonly clock: Clock;
	/** Whether routes can also change on other machines, where this process does not see it. */
	readonly isCluster: boolean;
	/** Sends a command to HAProxy's Runtime API. The reply is empty if no HAProxy runs. */
	readonly ask: (command: string) => Promise<string>;
	readonly stopServing: () => Promise<void>;
	readonly log: (line: string) => void;
}

/**
 * Keeps HAProxy away from the addresses of stopped containers without waiting for the balancer, which may be busy or down.
 * Docker gives such an address to the next container, which would then get the requests of another site.
 */
export class Fence {
	readonly #dependencies: FenceDependencies;
	/** The endpoint of each usable container, by its identity and labels. */
	#owned: ReadonlyMap<string, string> = new Map();
	/** Endpoints that HAProxy may still use for a previous owner. */
	readonly #stale = new Set<string>();
	readonly #work = new InOrder();
	/** Set while a balancer controls HAProxy. */
	#killBalancer: (() => void) | undefined;
	#isConfirmed = true;
	readonly #timers = new Map<"kill" | "stop", Timer>();

	constructor(dependencies: FenceDependencies) {
		this.#dependencies = dependencies;
	}

	containersChanged(services: readonly ContainerService[]): void {
		const usable = services.filter(({ status }) => status !== "critical");
		const owned = new Map(
			usable.map(({ id, address, port, meta }) => [JSON.stringify([id, address, port, meta]), `${address}:${port}`]),
		);
		const kept = new Set([...owned].flatMap(([owner, endpoint]) => (this.#owned.has(owner) ? endpoint : [])));
		const released = [...this.#owned.values()].filter((endpoint) => !kept.has(endpoint));
		this.#owned = owned;
		this.#disable(released);

		this.#isConfirmed = false;
		this.#update();
	}

	/** Called when the balancer has received the newest containers. */
	confirmed(): void {
		this.#isConfirmed = true;
		if (this.#killBalancer !== undefined) this.#update();
	}

	balancerAttached(kill: () => void): void {
		this.#killBalancer = kill;
		this.close();
		this.#update();
	}

	balancerExited(): void {
		this.#killBalancer = undefined;
		this.#update();
	}

	close(): void {
		for (const timer of this.#timers.values()) timer.cancel();
		this.#timers.clear();
	}

	#update(): void {
		if (this.#killBalancer === undefined) {
			if (this.#dependencies.isCluster || !this.#isConfirmed)
				this.#schedule("stop", unattendedMs, this.#dependencies.stopServing);
		} else if (this.#isConfirmed) {
			// The balancer may already have enabled a server for the new owner.
			for (const endpoint of this.#owned.values()) this.#stale.delete(endpoint);
			this.close();
		} else {
			this.#schedule("kill", hangMs, async () => this.#killBalancer?.());
		}
	}

	/** Keeps an earlier timer of the same name, so that constant changes cannot postpone it. */
	#schedule(name: "kill" | "stop", delayMs: number, action: () => Promise<void>): void {
		const { clock } = this.#dependencies;
		if (this.#timers.has(name)) return;

		const timer = clock.after(delayMs, () => {
			this.#timers.delete(name);
			action().catch(this.#failed);
		});
		this.#timers.set(name, timer);
	}

	/** Endpoints that are released while HAProxy is being read share the next reading. */
	#disable(endpoints: readonly string[]): void {
		for (const endpoint of endpoints) this.#stale.add(endpoint);
		this.#work.run(() => this.#disableStaleServers()).catch(this.#failed);
	}

	async #disableStaleServers(): Promise<void> {
		const { ask } = this.#dependencies;
		const due = [...this.#stale];
		if (due.length === 0) return;

		for (const row of (await ask("show servers state")).split("\n")) {
			const { 1: backend, 3: server, 4: address, 18: port } = row.split(" ");
			if (this.#stale.has(`${address}:${port}`)) await ask(`set server ${backend}/${server} state maint`);
		}
		for (const endpoint of due) this.#stale.delete(endpoint);
	}

	readonly #failed = (error: unknown) => this.#dependencies.log(`failed to guard HAProxy: ${errorMessage(error)}`);
}
