import { protects, sites, urlsOf } from "./containers.ts";
import type { Scene } from "./events.ts";
import type { Worker } from "./model/worker.ts";
import { activeServers } from "./routing.ts";

/** Checks invariants 1 and 2 for every request that a worker could accept. */
export class Isolation {
	readonly #scene: Scene;
	#checkedState = "";

	constructor(scene: Scene) {
		this.#scene = scene;
	}

	/** Called after each step. */
	check(): void {
		const { world, containers } = this.#scene;
		const listening = world.host.workers.filter(({ isListening }) => isListening);
		const state = `${world.host.changeCount} ${containers.history.length} ${listening.at(-1)?.pid}`;
		if (state === this.#checkedState) return;
		this.#checkedState = state;

		for (const leak of listening.flatMap((worker) => this.#leaks(worker))) world.fail(leak);
	}

	/** Describes the servers through which a request would reach a container that must not get it. */
	#leaks(worker: Worker): readonly string[] {
		const leaks: string[] = [];
		for (const site of sites) {
			for (const url of urlsOf(site)) {
				const backend = worker.lookUp(url) ?? "";

				for (const server of activeServers(worker, backend)) {
					const reached = this.#scene.containers.reachedAt(server.address);
					if (reached === undefined) continue;
					const isForeign = reached.site !== site;
					if (!isForeign && (!protects(reached, url) || worker.protectedBackends.has(backend))) continue;

					const invariant = isForeign ? "right container" : "own protection";
					leaks.push(`${invariant}: ${url} reaches ${reached.name} through ${backend}/${server.name}`);
				}
			}
		}
		return leaks;
	}
}
