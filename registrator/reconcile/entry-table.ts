import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Winner } from "./container-table.ts";
import type {
	ConditionChange,
	Generations,
	Operation,
	Outcome,
	Overview,
	ReconcilerOptions,
	RegistryEntry,
	WrittenCondition,
} from "./types.ts";
import { unknownName } from "./types.ts";

/**
 * How many times to remove an entry that has our owner name, but that we did not register. If it still comes back,
 * another registrator is using the same owner name, so we stop removing it.
 */
const foundRemovalsMax = 2;
/** The maximum number of entries whose removals are counted. */
const foundEntriesMax = 10_000;

/** The epoch of an entry that was found in the registry, rather than registered by this process. */
const foundEpoch = 0;
/** The epoch of an entry whose registration got no response, so that the entry may or may not exist. */
const unconfirmedEpoch = -1;
/** Stands in for the epoch of a rejected removal, which has no claim. */
const removalEpoch = 0;

/** An entry that is, or may be, in the registry. */
interface KnownEntry {
	readonly entry: RegistryEntry;
	/**
	 * The epoch of the claim under which we registered the entry, or `foundEpoch` or `unconfirmedEpoch`. A container gets
	 * a higher epoch each time it starts, so an entry with a lower epoch than its claim is registered again.
	 */
	readonly epoch: number;
	/** The generation (see `Generations`) of our last write. Listings that began before it are ignored for this entry. */
	readonly generation: number;
	/** The instance for which we registered the entry (see `Claim.instance`). Unknown for an entry that we found. */
	readonly instance?: string;
}

/** The condition of an entry for which we have not written one. */
const noCondition: WrittenCondition = { draining: false, health: "", due: false };

interface Options extends Pick<ReconcilerOptions, "ownContainerName" | "repair" | "conditions"> {
	readonly generations: Generations;
}

interface Containers {
	readonly isListed: boolean;
	namesWithUnknownServices(): ReadonlySet<string>;
}

/**
 * Tracks the entries that the registry has, as far as we know, and plans the operations that make them match the
 * containers' claims (the services that they want registered). Besides its registration, each entry has a condition:
 * whether it is draining, and its health.
 */
export class EntryTable {
	readonly #options: Options;
	readonly #known = new Map<string, KnownEntry>();
	readonly #inProgress = new Map<string, Operation>();
	/** The last written condition, by entry key. */
	readonly #conditions = new Map<string, WrittenCondition>();
	/**
	 * The rejected operations, which are not retried until `clearRejections` is called. Maps an entry key to the epoch of
	 * the rejected claim, or to `removalEpoch`.
	 */
	readonly #rejectedEpochs = new Map<string, number>();
	/**
	 * How many times we have removed each entry that we found but did not register. The count is reset when we register
	 * the entry ourselves.
	 */
	readonly #foundRemovals = new BoundedMap<string, number>({ entriesMax: foundEntriesMax });
	/** The keys whose claim or entry has changed since the last plan. No other key can need a new operation. */
	readonly #touched = new Set<string>();
	/** The claims that may need an operation, or have one in progress, by entry key. */
	readonly #due = new Map<string, Winner>();
	/** The known entries that no container claims, by key. */
	readonly #unclaimed = new Map<string, KnownEntry>();

	constructor(options: Options) {
		this.#options = options;
	}

	/** Makes the next plan look at an entry. */
	touch(key: string): void {
		this.#touched.add(key);
	}

	/**
	 * Updates the table from a complete listing of the registry. `draining` holds the keys of the entries that are
	 * draining there. Returns the entries that keep coming back after we remove them.
	 */
	listed(
		listingGeneration: number,
		entries: readonly RegistryEntry[],
		claims: ReadonlyMap<string, Winner>,
		draining: ReadonlySet<string> | undefined,
	): readonly RegistryEntry[] {
		// Forget the entries that have disappeared from the registry, unless our own writes are newer than the listing.
		const present = new Set(entries.map(({ key }) => key));
		for (const key of present) this.touch(key);
		for (const [key, { generation: lastWriteGeneration }] of this.#known) {
			this.touch(key);
			if (present.has(key) || this.#inProgress.has(key) || lastWriteGeneration >= listingGeneration) continue;
			this.#known.delete(key);
			this.#conditions.delete(key);
		}

		// Record the listed entries that are known, claimed, or have our owner name. The others belong to other programs.
		const contested: RegistryEntry[] = [];
		for (const entry of entries) {
			const { key } = entry;
			const known = this.#known.get(key);
			if (this.#inProgress.has(key) || (known !== undefined && known.generation > listingGeneration)) continue;

			if (known !== undefined || claims.has(key)) {
				this.#known.set(key, { epoch: foundEpoch, generation: 0, ...known, entry });
				const condition = this.#conditions.get(key) ?? noCondition;
				if (draining !== undefined) this.#conditions.set(key, { ...condition, draining: draining.has(key) });
			} else if (this.#options.ownContainerName(entry) !== undefined && this.#recordUnclaimed(entry))
				contested.push(entry);
		}
		return contested;
	}

	/**
	 * Records an entry that no container claims, so that it gets removed. An entry that has come back after
	 * `foundRemovalsMax` removals is left alone instead. Returns true the first time that happens, so that it is reported
	 * only once.
	 */
	#recordUnclaimed(entry: RegistryEntry): boolean {
		const removals = this.#foundRemovals.get(entry.key) ?? 0;
		if (removals < foundRemovalsMax) this.#known.set(entry.key, { entry, epoch: foundEpoch, generation: 0 });
		if (removals !== foundRemovalsMax) return false;

		// Count past the limit, so that later calls return false.
		this.#foundRemovals.set(entry.key, removals + 1);
		return true;
	}

	/** Records entries that were found in the registry and are to be removed. */
	scheduleRemoval(entries: readonly RegistryEntry[]): void {
		const generation = this.#options.generations.current();
		for (const entry of entries) {
			if (!this.#known.has(entry.key)) this.#known.set(entry.key, { entry, epoch: foundEpoch, generation });
			this.touch(entry.key);
		}
	}

	/** Forgets entries, so that we never remove them from the registry. */
	abandon(entries: readonly RegistryEntry[]): void {
		for (const { key } of entries) {
			this.#known.delete(key);
			this.touch(key);
		}
	}

	clearRejections(): void {
		for (const key of this.#rejectedEpochs.keys()) this.touch(key);
		this.#rejectedEpochs.clear();
	}

	/** Schedules all conditions to be written again, so that their checks do not expire. */
	refreshConditions(): void {
		for (const key of this.#conditions.keys()) this.#markConditionDue(key);
	}

	#markConditionDue(key: string): void {
		const known = this.#conditions.get(key);
		if (known !== undefined) this.#conditions.set(key, { ...known, due: true });
		this.touch(key);
	}

	/** Returns the operations to carry out now, and marks them as in progress. */
	plan(operationsMax: number, claims: ReadonlyMap<string, Winner>, containers: Containers): readonly Operation[] {
		this.#sortTouched(claims);

		// Register the claimed entries that are missing or outdated, and update their conditions.
		const operations: Operation[] = [];
		for (const [key, winner] of this.#due) {
			if (operations.length >= operationsMax) break;
			const operation = this.#planCorrection(winner);
			if (operation !== undefined) operations.push(operation);
			else if (!this.#inProgress.has(key)) this.#due.delete(key);
		}
		operations.push(...this.#planRemovals(operationsMax - operations.length, containers));

		for (const operation of operations) this.#inProgress.set(operation.entry.key, operation);
		return operations;
	}

	#sortTouched(claims: ReadonlyMap<string, Winner>): void {
		for (const key of this.#touched) {
			const [winner, known] = [claims.get(key), this.#known.get(key)];
			if (winner === undefined) this.#due.delete(key);
			else this.#due.set(key, winner);

			if (winner === undefined && known !== undefined) this.#unclaimed.set(key, known);
			else this.#unclaimed.delete(key);
		}
		this.#touched.clear();
	}

	/** Returns the operations that remove entries which no container claims. */
	#planRemovals(operationsMax: number, containers: Containers): readonly Operation[] {
		if (operationsMax <= 0 || this.#unclaimed.size === 0) return [];
		const unknownContainers = containers.namesWithUnknownServices();
		const awaited = [...this.#due.values()].filter((winner) => this.#isAwaited(winner));

		const operations: Operation[] = [];
		for (const known of this.#unclaimed.values()) {
			const { entry, epoch } = known;
			if (operations.length >= operationsMax) break;
			if (this.#inProgress.has(entry.key) || this.#rejectedEpochs.get(entry.key) === removalEpoch) continue;
			// Until Docker's containers have been listed, an entry from a previous run may still turn out to be claimed.
			if (epoch === foundEpoch && !containers.isListed) continue;

			// The same applies while its container's services are unknown. A container with an unreadable name could own any
			// entry.
			const container = this.#options.ownContainerName(entry);
			if (container !== undefined && (unknownContainers.has(container) || unknownContainers.has(unknownName))) continue;

			// A renamed container keeps its old entry until it has the new one, so that clients always find it.
			if (awaited.some((winner) => mayBeSameInstance(known, winner))) continue;
			operations.push({ kind: "deregister", entry });
		}
		return operations;
	}

	/** Returns whether the registry may lack a claimed entry, and is still expected to accept it. */
	#isAwaited({ entry: { key, fingerprint }, epoch }: Winner): boolean {
		if (this.#rejectedEpochs.get(key) === epoch) return false;

		const known = this.#known.get(key);
		const isPresent = known?.entry.fingerprint === fingerprint && known.epoch !== unconfirmedEpoch;
		return !isPresent || this.#inProgress.get(key)?.kind === "deregister";
	}

	/**
	 * Returns the operation that a claimed entry needs, or undefined if the entry is up to date, was rejected, or is
	 * already being changed.
	 */
	#planCorrection(winner: Winner): Operation | undefined {
		const { entry, service, epoch, instance } = winner;
		if (this.#inProgress.has(entry.key)) return undefined;

		const known = this.#known.get(entry.key);
		const isRepeat = known !== undefined && known.entry.fingerprint === entry.fingerprint;
		if (isRepeat && known.epoch >= epoch) return this.#planConditionWrite(winner);

		if (this.#rejectedEpochs.get(entry.key) === epoch) return undefined;

		const predecessor = [...this.#unclaimed.values()].find((other) => other.instance === instance)?.entry;
		return {
			kind: "register",
			entry,
			service,
			epoch,
			instance,
			containerId: winner.containerId,
			predecessor,
			isRepeat,
		};
	}

	/** Returns the operation that writes a registered entry's condition, or undefined if there is nothing to write. */
	#planConditionWrite({ entry, service, drainingUntilMs }: Winner): Operation | undefined {
		if (!this.#options.conditions) return undefined;
		const previous = this.#conditions.get(entry.key) ?? noCondition;

		const draining = drainingUntilMs !== undefined;
		const health = service.health === undefined ? "" : JSON.stringify(service.health);
		const isRepeat = draining === previous.draining && health === previous.health;
		if (isRepeat && !previous.due) return undefined;

		const drainEnd: ConditionChange = previous.draining ? { drain: "ended" } : {};
		const drainChange: ConditionChange = draining ? { drain: { untilMs: drainingUntilMs } } : drainEnd;
		const healthChange: ConditionChange = service.health === undefined ? {} : { health: service.health };
		const change: ConditionChange = { ...drainChange, ...healthChange };
		if (Object.keys(change).length === 0) return undefined;
		return { kind: "condition", entry, change, isRepeat, written: { draining, health, due: false } };
	}

	/** Records the outcome of an operation. */
	recordOutcome(operation: Operation, outcome: Outcome): void {
		const { key } = operation.entry;
		const generation = this.#options.generations.next();
		this.#inProgress.delete(key);
		this.touch(key);

		switch (operation.kind) {
			case "condition": {
				// A rejected condition is not retried until the entry is registered again or its conditions are refreshed.
				if (outcome !== "unreachable") this.#conditions.set(key, operation.written);
				const known = this.#known.get(key);
				if (known !== undefined) this.#known.set(key, { ...known, generation });
				return;
			}
			case "register":
				this.#finishRegistration(operation, outcome, generation);
				return;
			case "deregister":
				this.#finishRemoval(key, outcome);
		}
	}

	#finishRegistration(
		{ entry, epoch, instance }: Operation & { kind: "register" },
		outcome: Outcome,
		generation: number,
	): void {
		const { key } = entry;
		this.#rejectedEpochs.delete(key);
		this.#foundRemovals.delete(key);
		// The registry may now have the check status from an earlier registration, or the initial status from this one, so
		// the current condition must be written again.
		this.#markConditionDue(key);

		if (outcome === "done") this.#known.set(key, { entry, epoch, generation, instance });
		else if (outcome === "unreachable" && this.#options.repair) {
			this.#known.set(key, { entry, epoch: unconfirmedEpoch, generation, instance });
		} else this.#rejectedEpochs.set(key, epoch);
	}

	#finishRemoval(key: string, outcome: Outcome): void {
		this.#rejectedEpochs.delete(key);
		if (outcome === "done") this.#conditions.delete(key);

		// Without `repair`, a failed removal is not retried, so the entry is forgotten either way.
		if (outcome === "done" || !this.#options.repair) {
			const wasFound = this.#known.get(key)?.epoch === foundEpoch;
			if (wasFound) this.#foundRemovals.set(key, (this.#foundRemovals.get(key) ?? 0) + 1);
			this.#known.delete(key);
		} else if (outcome === "refused") this.#rejectedEpochs.set(key, removalEpoch);
	}

	overview(claims: ReadonlyMap<string, Winner>): Overview["services"] {
		return [...claims.values()].map(({ service, entry, epoch, drainingUntilMs }) => {
			const { id, name, address, port, health } = service;
			const known = this.#known.get(entry.key);

			const isRegistered = known?.entry.fingerprint === entry.fingerprint && known.epoch >= epoch;
			const unregisteredState = this.#rejectedEpochs.get(entry.key) === epoch ? "refused" : "pending";
			const state = isRegistered ? "registered" : unregisteredState;
			return {
				id,
				name,
				address,
				port,
				state,
				drainingUntilMs,
				health: health?.status,
			} as const;
		});
	}
}

/** Returns whether an entry may belong to a claim. One that we found may belong to any instance of its service. */
function mayBeSameInstance({ entry, instance }: KnownEntry, winner: Winner): boolean {
	return instance === undefined ? entry.name === winner.entry.name : instance === winner.instance;
}
