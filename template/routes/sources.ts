import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { RoutesConfig } from "../config/index.ts";
import { type Following, RoutedServices } from "./catalog.ts";
import type { RouteInstance } from "./instance.ts";
import { type Claim, claimsOf } from "./labels.ts";
import { StoredRecords } from "./records.ts";
import { readSavedRoutes, type SavedRoutes } from "./saved.ts";
import type { RouteRecords, RouteTable } from "./types.ts";

/** An agent that hangs, or has no leader, fails only after a long time. */
const patienceMs = 3_000;

/** What a table is built from. */
export interface RouteInput {
	/** Whether it comes from the agent, and not from disk. */
	readonly isLive: boolean;
	readonly claims: Iterable<Claim>;
	readonly records: RouteRecords;
	readonly instancesOf: (service: string) => readonly RouteInstance[];
	readonly instances: () => readonly RouteInstance[];
	readonly savedNumbers: ReadonlyMap<string, number>;
	readonly savedBackendCount: number;
}

type World = Omit<Following, "onError"> & { readonly log: Logger };

/** The agent's services and keys, or the saved ones while the agent cannot be read after a start. */
export class RouteSources {
	readonly #world: World;
	readonly #savedPath: string;
	readonly #readsFabioTags: boolean;
	readonly #services: RoutedServices;
	readonly #records: StoredRecords;
	readonly #errors = new Map<string, string>();
	#saved: SavedRoutes | undefined;
	#hasWaited = false;
	#isLive = false;

	constructor({ readsFabioTags }: RoutesConfig, savedPath: string, world: World) {
		const following = { ...world, onError: (what: string, message: string | undefined) => this.#failed(what, message) };
		this.#world = world;
		this.#savedPath = savedPath;
		this.#readsFabioTags = readsFabioTags;
		this.#services = new RoutedServices(following, readsFabioTags);
		this.#records = new StoredRecords(following);
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		const { clock, log } = this.#world;
		this.#saved = await readSavedRoutes(this.#savedPath).catch((error: unknown) => {
			log.warn(`routes: ignoring ${this.#savedPath}: ${errorMessage(error)}`);
			return undefined;
		});
		const patience = clock.after(patienceMs, () => this.#stopWaiting());
		await Promise.all([this.#services.run(), this.#records.run()]);
		patience.cancel();
	}

	/** Returns undefined while nothing is known. */
	input(): RouteInput | undefined {
		const saved = this.#saved;
		const numbers = {
			savedNumbers: saved?.numbers ?? new Map<string, number>(),
			savedBackendCount: saved?.backendCount ?? 0,
		};
		const { records } = this.#records;
		const services = this.#services;
		if (records !== undefined && services.isComplete) {
			this.#isLive = true;
			this.#saved = undefined;
			const instancesOf = (name: string) => services.instancesOf(name);
			return {
				isLive: true,
				claims: services.claims(),
				records,
				instancesOf,
				instances: () => services.instances(),
				...numbers,
			};
		}
		if (saved === undefined || !this.#hasWaited) return undefined;
		return {
			isLive: false,
			claims: saved.instances.flatMap((instance) => claimsOf(instance, this.#readsFabioTags)),
			records: saved.records,
			instancesOf: (name) => saved.instances.filter(({ Name }) => Name === name),
			instances: () => saved.instances,
			...numbers,
		};
	}

	/** Follows the services that a table needs, and records its owners. */
	decided({ authServices, owners }: RouteTable, mayWrite: boolean): void {
		this.#services.alsoFollow(authServices.keys());
		if (this.#isLive && mayWrite) this.#records.recordOwners(owners);
	}

	problems(): readonly string[] {
		const [first] = this.#errors;
		if (first === undefined) return this.#isLive ? [] : ["the agent has not answered yet"];
		const more = this.#errors.size > 1 ? ` (and ${this.#errors.size - 1} more)` : "";
		return [`${first[0]}: ${first[1]}${more}`];
	}

	#failed(what: string, message: string | undefined): void {
		if (message === undefined) {
			this.#errors.delete(what);
			return;
		}
		// When the agent is away, all reads fail for the same reason.
		if (this.#errors.size === 0) this.#world.log.warn(`routes: ${what}: ${message}`);
		this.#errors.set(what, message);
		this.#stopWaiting();
	}

	#stopWaiting(): void {
		if (this.#hasWaited || this.#isLive) return;
		this.#hasWaited = true;
		if (this.#saved !== undefined) this.#world.log.warn("routes: serving the saved routes until the agent answers");
		this.#world.onChange();
	}
}
