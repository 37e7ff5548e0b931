import type { ModelServer } from "../../template/haproxy/testing/runtime-model.ts";
import { type Container, protects, sites, urlsOf } from "./containers.ts";
import type { Scene } from "./events.ts";
import type { Worker } from "./model/worker.ts";
import { activeServers } from "./routing.ts";

/**
 * The fence needs a poll and a few commands. Until then, a server can point to the next container that gets its
 * address.
 */
const fenceMs = 750;

/** A server through which a request would reach a container that must not get it. */
interface Leak {
	readonly server: ModelServer;
	readonly reached: Container;
	readonly text: string;
}

/** Checks invariants 1 and 2 for every request that a worker could accept. */
export class Isolation {
	readonly #scene: Scene;
	/** When each server started to leak. */
	#sinceMs = new Map<ModelServer, number>();
	#checkedState = "";

	constructor(scene: Scene) {
		this.#scene = scene;
	}

	/** Called after each step. */
	check(): void {
		const { world, containers } = this.#scene;
		const listening = world.host.workers.filter(({ isListening }) => isListening);
		const state = `${world.host.changeCount} ${containers.history.length} ${listening.at(-1)?.pid}`;
		if (state === this.#checkedState && this.#sinceMs.size === 0) return;
		this.#checkedState = state;

		const leaks = listening.flatMap((worker) => this.#leaks(worker));
		for (const { server, text } of leaks) if (!this.#sinceMs.has(server)) world.excuse("unresponsive HAProxy", text);
		this.#sinceMs = new Map(leaks.map(({ server }) => [server, this.#sinceMs.get(server) ?? world.nowMs]));
		for (const leak of leaks) if (world.nowMs > this.#toleratedUntilMs(leak)) world.fail(leak.text);
	}

	#leaks(worker: Worker): readonly Leak[] {
		const leaks: Leak[] = [];
		for (const site of sites) {
			for (const url of urlsOf(site)) {
				const backend = worker.lookUp(url) ?? "";

				for (const server of activeServers(worker, backend)) {
					const reached = this.#scene.containers.reachedAt(server.address);
					if (reached === undefined) continue;
					const isForeign = reached.site !== site;
					if (!isForeign && (!protects(reached, url) || worker.protectedBackends.has(backend))) continue;

					const invariant = isForeign ? "right container" : "own protection";
					const text = `${invariant}: ${url} reaches ${reached.name} through ${backend}/${server.name}`;
					leaks.push({ server, reached, text });
				}
			}
		}
		return leaks;
	}

	/**
	 * Returns until when a leak is tolerated. It is tolerated only if the server belongs to a previous container at that
	 * address, and containers have no leases.
	 */
	#toleratedUntilMs({ server, reached }: Leak): number {
		const { world, containers } = this.#scene;
		const isNamedAfter = ({ name }: Container) => server.name.replace("-admin", "").startsWith(`${name}.`);
		const previous = containers.history.filter((each) => each !== reached && each.address === reached.address);
		if (world.hasLeases || !previous.some(isNamedAfter)) return -Infinity;

		// The fence cannot tell the servers of a recreated container from its previous ones, so it leaves them to the
		// balancer.
		const balancerMs = isNamedAfter(reached) ? world.disturbedUntilMs : 0;
		return Math.max(this.#sinceMs.get(server) ?? 0, world.silentUntilMs, balancerMs) + fenceMs;
	}
}
