import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { HaproxyBackendConfig } from "../config/index.ts";
import { assignServers, type Placement } from "./assignment.ts";
import type { Instance } from "./instances.ts";
import { freeSlotAddress } from "./section.ts";
import { endpointText, type Server } from "./server.ts";
import { serverId, stableIdOption } from "./server-options.ts";

/** Everything that a file says about a backend, apart from its current servers. */
export interface BackendSpec {
	readonly name: string;
	readonly service: string;
	/** The text that follows the weight on each server's line. */
	readonly options: string;
	/**
	 * - `dynamic`: servers are added to and removed from the running HAProxy as instances come and go.
	 * - `slots`: our file declares a fixed number of servers, and each instance is assigned to a free one.
	 * - `foreign`: we do not write the lines. The servers of the running HAProxy are the slots.
	 */
	readonly form: "dynamic" | "slots" | "foreign";
	/** The names of the backend's other servers. */
	readonly reserved: ReadonlySet<string>;
}

/** Assigns the instances of a service to the servers of a backend. It is deterministic and performs no I/O. */
export class Backend {
	readonly #spec: BackendSpec;
	readonly #config: Pick<HaproxyBackendConfig, "mode" | "slots">;
	readonly #identify: (name: string) => unknown;
	#placements: readonly Placement[] = [];
	/** The key of the instance that has moved away from each endpoint. */
	readonly #formerOwners = new BoundedMap<string, string>({ entriesMax: 1000 });
	/** Whether servers may be added to the running HAProxy. */
	mayAdd: boolean;
	/** The number of instances for which no server was available. */
	unplaced = 0;

	constructor(spec: BackendSpec, config: Pick<HaproxyBackendConfig, "mode" | "slots">) {
		this.#spec = spec;
		this.#config = config;
		this.#identify = spec.options.includes(stableIdOption) ? serverId : (name) => name;
		this.mayAdd = spec.form === "dynamic";
	}

	/** The number of slots in our file. */
	get slots(): number {
		return this.#spec.form === "slots" ? this.#placements.length : 0;
	}

	/** Takes over existing servers, so that their instances keep them. Of two with the same name, the last one counts. */
	adopt(servers: readonly Server[]): void {
		const { form, reserved } = this.#spec;
		const slot = form !== "dynamic";

		// A dynamic server in maintenance is about to be removed.
		const usable = servers.filter(({ name, state }) => !reserved.has(name) && (slot || state !== "maint"));
		const unique = new Map(usable.map((server) => [this.#identify(server.name), server]));
		this.#placements = [...unique.values()].map(({ name, address, port }) => ({ name, slot, address, port }));
	}

	/** Returns the servers for these instances, sorted by name. A free slot is a server in maintenance. */
	update(instances: readonly Instance[]): readonly Server[] {
		if (this.#spec.form === "slots") this.#provideSlots(instances);
		this.#assign(instances, this.mayAdd);

		const byKey = new Map(instances.map((instance) => [instance.key, instance]));
		const inOrder = [...this.#placements].sort((a, b) => compareNames(a.name, b.name) || (a.name < b.name ? -1 : 1));
		return inOrder.map(({ name, key, address, port }) => {
			const instance = key === undefined ? undefined : byKey.get(key);
			if (instance === undefined) return { name, address, port, weight: 1, state: "maint" };

			const { weight, draining, comment } = instance;
			return { name, address, port, weight, state: draining ? "drain" : "ready", ...(comment && { comment }) };
		});
	}

	#assign(instances: readonly Instance[], canAdd: boolean): void {
		const assignment = assignServers(this.#placements, instances, canAdd, this.#spec.reserved, this.#identify);
		this.#recordMoves(assignment.placements, instances);
		this.#placements = assignment.placements;
		this.unplaced = assignment.unplaced.length;
	}

	#recordMoves(placements: readonly Placement[], instances: readonly Instance[]): void {
		const previous = new Map(this.#placements.map((placement) => [placement.name, placement]));

		for (const { name, key, address, port } of placements) {
			const old = previous.get(name);
			if (old === undefined || (old.address === address && old.port === port)) continue;

			// A server from a file has no key. Its name alone could also be that of an instance on another machine.
			const isNamesake = (each: Instance) => each.key === key && (each.label === name || each.longLabel === name);
			const isSameInstance =
				old.key === undefined ? old.address === address && instances.some(isNamesake) : old.key === key;
			if (key !== undefined && isSameInstance) this.#formerOwners.set(endpointText(old), key);
		}
	}

	/** Returns whether the instance that has this server's name now has had its endpoint before. */
	hasMovedFrom(old: Server): boolean {
		const key = this.#formerOwners.get(endpointText(old));
		return key !== undefined && this.#placements.some((each) => each.name === old.name && each.key === key);
	}

	#provideSlots(instances: readonly Instance[]): void {
		// Unless the user has asked for slots, the first ones are named after their instances.
		if (this.#placements.length === 0 && this.#config.mode !== "slots") this.#assign(instances, /* canAdd */ true);

		// At least double the number of slots, because each increase requires a reload of HAProxy.
		const available = Math.max(this.#placements.length, this.#config.slots);
		const wanted = instances.length > available ? Math.max(2 * available, instances.length) : available;

		const slots = this.#placements.map((placement) => ({ ...placement, slot: true }));
		const names = new Set([...this.#spec.reserved, ...slots.map(({ name }) => name)]);
		for (let number = 1; slots.length < wanted; number++) {
			const name = `${this.#spec.name}${number}`;
			if (!names.has(name)) slots.push({ name, slot: true, ...freeSlotAddress });
		}
		this.#placements = slots;
	}
}

let collator: Intl.Collator | undefined;

/**
 * Compares names so that `api2` sorts before `api10`. The collator is created on first use, because creating it would
 * account for a sixth of the program's startup time.
 */
function compareNames(one: string, other: string): number {
	collator ??= new Intl.Collator("en", { numeric: true });
	return collator.compare(one, other);
}
