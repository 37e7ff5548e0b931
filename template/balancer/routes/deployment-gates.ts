/**
 * Decides which containers may get requests, based on the records of `disco deploy` (docs/internals/deploy.md). Pure.
 */
import type { Gates } from "../../../lib/catalog/deployments.ts";

/** A container's role in a deployment. */
export interface Gate {
	/** The group is the same for all versions of a service, on all hosts. */
	readonly Group: string;
	readonly Role: "serves" | "waits" | "held";
}

/** Looks containers up in the gates of all projects. */
export class GateIndex {
	readonly #groups = new Map<string, string>();
	readonly #serving = new Set<string>();
	readonly #held = new Set<string>();
	readonly #healthy = new Set<string>();

	constructor(projects: Iterable<readonly [string, Gates]>) {
		for (const [project, { Switches, Held, Healthy }] of projects) {
			for (const name of Held) this.#held.add(normalize(name));
			for (const name of Healthy) this.#healthy.add(name);

			for (const [key, { Names, Serving }] of Object.entries(Switches)) {
				const [service, node] = key.split(/@(.*)/s);
				for (const name of [...Names, ...Serving])
					this.#groups.set(normalize(`${name}@${node}`), `${project}/${service}`);
				for (const name of Serving) this.#serving.add(`${name}@${node}`);
			}
		}
	}

	/** Returns undefined for a container that is not part of a deployment. */
	gate(container: string, node: string): Gate | undefined {
		const own = normalize(`${container}@${node}`);
		const unnumbered = own.replace(/-\d+@/, "@");
		const Group = this.#groups.get(own) ?? this.#groups.get(unnumbered);

		if (this.#held.has(own) || this.#held.has(unnumbered)) return { Group: Group ?? own, Role: "held" };
		if (Group === undefined) return undefined;
		return { Group, Role: this.#serving.has(`${container}@${node}`) ? "serves" : "waits" };
	}

	isHealthy(container: string, node: string): boolean {
		return this.#healthy.has(`${container}@${node}`);
	}
}

/**
 * Returns a predicate for the containers of a route that must get no requests. A waiting container is used as soon as
 * no serving container is usable, so that a record left behind by a killed command cannot keep a site down.
 */
export function standbyPredicate(usable: readonly (Gate | undefined)[]): (gate: Gate | undefined) => boolean {
	const served = new Set(usable.flatMap((gate) => (gate?.Role === "serves" ? gate.Group : [])));

	return (gate) => gate?.Role === "held" || (gate?.Role === "waits" && served.has(gate.Group));
}

/** With `--compatibility`, Compose separates the parts of a name with underscores. */
function normalize(name: string): string {
	return name.replace(/^[^@]*/, (container) => container.replaceAll("_", "-"));
}
