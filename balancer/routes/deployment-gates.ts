/**
 * Decides which containers may get requests, based on the records of `disco deploy` (docs/internals/deploy.md). Nothing
 * in this file does I/O.
 */

import type { Gates } from "../../protocol/catalog/deployments.ts";
import { atNode, splitAtNode } from "../../protocol/catalog/instance-name.ts";
import { type RouteAddress, routeAddressText } from "../../protocol/routes/index.ts";

/** A container's role in a deployment. */
export interface Gate {
	/** The group is the same for all versions of a service, on all hosts. */
	readonly Group: string;
	/**
	 * - `serves`: it belongs to the version that should get the requests.
	 * - `waits`: it belongs to the other version, and is on standby.
	 * - `held`: `disco deploy` is holding its requests back.
	 */
	readonly Role: "serves" | "waits" | "held";
}

/** Looks containers up in the deployment records of all projects. All keys have the form `NAME@NODE`. */
export class GateIndex {
	readonly #groups = new Map<string, string>();
	readonly #serving = new Set<string>();
	readonly #held = new Set<string>();
	readonly #healthy = new Set<string>();
	/** The routes that are being deployed, as `ADDRESS`, and as `ADDRESS PROJECT` for names that belong to a project. */
	readonly #routes = new Set<string>();

	constructor(projects: Iterable<readonly [string, Gates]>) {
		for (const [project, { Switches, Held, Routes = [], Healthy }] of projects) {
			for (const address of Routes) this.#routes.add(address).add(`${address} ${project}`);
			for (const name of Held) this.#held.add(normalize(name));
			for (const name of Healthy) this.#healthy.add(name);

			for (const [key, { Names, Serving }] of Object.entries(Switches)) {
				const { name: service, node } = splitAtNode(key);
				for (const name of [...Names, ...Serving])
					this.#groups.set(normalize(atNode(name, node)), `${project}/${service}`);
				for (const name of Serving) this.#serving.add(atNode(name, node));
			}
		}
	}

	/** Returns undefined for a container that is not part of a deployment. */
	gate(container: string, node: string): Gate | undefined {
		const key = normalize(atNode(container, node));
		// A name in a record also matches the numbered containers `NAME-1`, `NAME-2` and so on.
		const unnumbered = key.replace(/-\d+@/, "@");
		const Group = this.#groups.get(key) ?? this.#groups.get(unnumbered);

		if (this.#held.has(key) || this.#held.has(unnumbered)) return { Group: Group ?? key, Role: "held" };
		if (Group === undefined) return undefined;
		return { Group, Role: this.#serving.has(atNode(container, node)) ? "serves" : "waits" };
	}

	isDeploying(address: RouteAddress): boolean {
		if (this.#routes.size === 0) return false;

		const text = routeAddressText(address);
		return this.#routes.has(address.scope === undefined ? text : `${text} ${address.scope}`);
	}

	/**
	 * Returns whether `disco deploy` has seen the container's health command pass, even if Docker still says `starting`.
	 */
	isHealthy(container: string, node: string): boolean {
		return this.#healthy.has(atNode(container, node));
	}
}

/**
 * Returns a predicate for the containers of a route that must get no requests. `usable` has the gates of the route's
 * working containers. A waiting container is used as soon as no serving container of its group is usable, so that a
 * record left behind by a killed `disco deploy` cannot keep a site down.
 */
export function standbyPredicate(usable: readonly (Gate | undefined)[]): (gate: Gate | undefined) => boolean {
	const servingGroups = new Set(usable.flatMap((gate) => (gate?.Role === "serves" ? gate.Group : [])));

	return (gate) => gate?.Role === "held" || (gate?.Role === "waits" && servingGroups.has(gate.Group));
}

/**
 * Replaces the underscores in the container part of `NAME@NODE` with hyphens, because Compose uses underscores as
 * separators when it runs with `--compatibility`.
 */
function normalize(name: string): string {
	return name.replace(/^[^@]*/, (container) => container.replaceAll("_", "-"));
}
