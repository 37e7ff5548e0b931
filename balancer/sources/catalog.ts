import { isDeepStrictEqual } from "node:util";
import type { ReadResult, WatchQuery } from "../../client/index.ts";
import type { ServiceEntry } from "../../protocol/api/index.ts";
import { EmptyHold } from "../../template/haproxy/index.ts";
import { type RouteInstance, toRouteInstance } from "../routes/instance.ts";
import { type Claim, parseClaims } from "../routes/labels.ts";
import { type FollowContext, followQuery } from "./following.ts";
import { createServiceListQuery, isPermanentRejection, type ListedServices } from "./service-list.ts";

/**
 * How long a service's previous instances are kept if it suddenly has none, and the agent seems to have lost its data.
 */
const emptyHoldMs = 60_000;
/** The agent's limit for the number of services in one request. */
const servicesPerRead = 64;
/** The number of those requests that may run at the same time. */
const concurrentReads = 3;
/** The pause between reads during a burst of changes. It is short, because it delays the changes of all services. */
const burstPauseMs = 20;

interface FollowedService {
	readonly name: string;
	/** Delays an empty result by `emptyHoldMs` if the agent seems to have lost its data. */
	readonly hold: EmptyHold;
	/** Whether the service list indicates that it may have routes. */
	isRouted: boolean;
	/** The Raft index of its last change, according to the service list; 0 if it is not listed. */
	index: number;
	/** Aborts the service's own blocking query, if it has one. */
	ownQuery: AbortController | undefined;
	/** The instances in the agent's last response; undefined until the first response. */
	reported: readonly RouteInstance[] | undefined;
	/** The same instances after `applyTrust` has corrected their addresses and statuses. Routes use these. */
	instances: readonly RouteInstance[];
	/** The addresses that those instances request in their labels. */
	claims: readonly Claim[];
}

/**
 * Follows the instances of the services that have routes. One blocking query reports which services have changed, and
 * those are then read in batches. A service gets its own blocking query instead if the agent does not support this, or
 * if ACLs may be hiding its instances from the batch.
 */
export class RoutedServices {
	readonly #context: FollowContext;
	readonly #readsFabioTags: boolean;
	readonly #applyTrust: (instance: RouteInstance) => RouteInstance;
	/** Keyed by lowercase name, because the catalog is case-insensitive. */
	readonly #services = new Map<string, FollowedService>();
	/** The loops of the services that have their own blocking query. */
	readonly #running = new Set<Promise<void>>();
	/** The services that have changed and have not been read yet. */
	readonly #due = new Set<FollowedService>();
	#hasReadList = false;
	/** The lowercase names from `alsoFollow`. */
	#extraServices: ReadonlySet<string> = new Set();
	#isComplete = false;

	constructor(context: FollowContext, readsFabioTags: boolean, applyTrust: (instance: RouteInstance) => RouteInstance) {
		this.#applyTrust = applyTrust;
		this.#context = context;
		this.#readsFabioTags = readsFabioTags;
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		const queryList = createServiceListQuery(this.#context, this.#readsFabioTags);

		// The instances are read inside the list's query function, so that a failure to read them retries the list too.
		const read = async (query: WatchQuery): Promise<ReadResult<undefined>> => {
			const response = await queryList(query);
			// If the index has gone backwards, the response is ignored and the watch starts over with index 0. All services
			// are then read again, because after an outage the same index can stand for a different state.
			const readsAll = query.index === 0;
			if (response.index >= query.index) await this.#applyList(response.value, readsAll);
			return { ...response, value: undefined };
		};

		for await (const _ of followQuery(this.#context, "the list of services", read, burstPauseMs)) {
			if (!this.#hasReadList) this.#context.onChange();
			this.#hasReadList = true;
		}

		for (const followed of this.#services.values()) stopFollowing(followed);
		await Promise.all(this.#running);
	}

	/** Whether the service list and every service in it have been read. Once true, it stays true. */
	get isComplete(): boolean {
		this.#isComplete ||=
			this.#hasReadList && [...this.#services.values()].every(({ reported }) => reported !== undefined);
		return this.#isComplete;
	}

	claims(): readonly Claim[] {
		const all: Claim[] = [];
		for (const { claims } of this.#services.values()) for (const claim of claims) all.push(claim);
		return all;
	}

	instancesOf(service: string): readonly RouteInstance[] {
		return this.#services.get(service.toLowerCase())?.instances ?? [];
	}

	/** Returns all instances as the agent has reported them, before `applyTrust`. */
	reportedInstances(): readonly RouteInstance[] {
		return [...this.#services.values()].flatMap(({ reported }) => reported ?? []);
	}

	/** Passes all instances through `applyTrust` again. Call it whenever that function may return different results. */
	reapplyTrust(): void {
		for (const followed of this.#services.values()) this.#updateClaims(followed);
	}

	/**
	 * Recomputes a service's instances and claims. Unchanged claims stay the same objects, because data derived from them
	 * is cached.
	 */
	#updateClaims(followed: FollowedService): void {
		const instances = (followed.reported ?? []).map(this.#applyTrust);
		if (areSameInstances(instances, followed.instances)) return;
		followed.instances = instances;
		followed.claims = instances.flatMap((instance) => parseClaims(instance, this.#readsFabioTags));
	}

	/** Sets the services to follow even though they have no route, such as forward auth services. */
	alsoFollow(services: Iterable<string>): void {
		const names = [...services];
		this.#extraServices = new Set(names.map((name) => name.toLowerCase()));
		for (const name of names) if (!this.#services.has(name.toLowerCase())) this.#followSeparately(this.#add(name));
	}

	#add(name: string): FollowedService {
		const hadInstances = false;
		const hold = new EmptyHold(this.#context.clock, emptyHoldMs, hadInstances);
		const followed = {
			name,
			hold,
			isRouted: false,
			index: 0,
			ownQuery: undefined,
			reported: undefined,
			instances: [],
			claims: [],
		};
		this.#services.set(name.toLowerCase(), followed);
		return followed;
	}

	/** Updates the followed services from the service list, and reads the ones that have changed. */
	async #applyList({ services, isFullList, hasIndexes }: ListedServices, readsAll: boolean): Promise<void> {
		const update = (followed: FollowedService, index: number, isRouted: boolean) => {
			if (!hasIndexes) this.#followSeparately(followed);
			else if (readsAll || index !== followed.index) this.#due.add(followed);
			Object.assign(followed, { index, isRouted });
			this.#dropIfUnused(followed);
		};

		// A followed service that is missing from a full list no longer exists.
		const missing = new Set(isFullList ? this.#services.values() : []);
		for (const { name, index, isRouted } of services) {
			const followed = this.#services.get(name.toLowerCase()) ?? (isRouted ? this.#add(name) : undefined);
			if (followed === undefined) continue;
			missing.delete(followed);
			update(followed, index, isRouted);
		}
		const unlisted = { index: 0, isRouted: false };
		for (const followed of missing) update(followed, unlisted.index, unlisted.isRouted);

		const waiting = [...this.#due];
		const worker = async () => {
			while (waiting.length > 0) await this.#readBatch(waiting.splice(0, servicesPerRead));
		};
		// Wait for all reads even if one fails. Otherwise, the retry could start while a read is still running, and that
		// read's late response could overwrite a newer one.
		for (const result of await Promise.allSettled(Array.from({ length: concurrentReads }, worker)))
			if (result.status === "rejected") throw result.reason;
	}

	/**
	 * Reads several services in one request. If the agent rejects it, each service falls back to its own blocking query.
	 */
	async #readBatch(services: readonly FollowedService[]): Promise<void> {
		const { client, signal } = this.#context;
		for (const followed of services) {
			followed.ownQuery?.abort();
			followed.ownQuery = undefined;
		}

		const names = services.map(({ name }) => name);
		const response = await client.health.services(names, { signal }).catch((error: unknown) => {
			if (!isPermanentRejection(error)) throw error;
			return undefined;
		});

		for (const [at, followed] of services.entries()) {
			if (!this.#due.delete(followed)) continue;
			const found = response?.value[at];
			// With a default-deny policy, an empty result may mean that the token cannot read the service.
			const isSuspiciouslyEmpty = found?.Instances.length === 0 && response?.deniesByDefault === true;
			const mayBeHidden = found?.Filtered === true || isSuspiciouslyEmpty;
			if (found === undefined || mayBeHidden) this.#followSeparately(followed);
			else this.#applyEntries(followed, found.Instances, found.Index);
		}
	}

	/** Starts a blocking query for this service alone, unless it already has one. */
	#followSeparately(followed: FollowedService): void {
		const { client, onError, onChange } = this.#context;
		this.#due.delete(followed);
		if (followed.ownQuery !== undefined || this.#context.signal.aborted) return;

		followed.ownQuery = new AbortController();
		const { signal } = followed.ownQuery;

		const handleError: FollowContext["onError"] = (subject, message) => {
			onError(subject, message);
			if (message === undefined || followed.reported !== undefined) return;
			// Treat a service whose first read has failed as empty. Otherwise `isComplete` would stay false, and no other
			// service would be served.
			followed.reported = [];
			onChange();
		};

		const updates = followQuery(
			{ ...this.#context, signal, onError: handleError },
			`the service ${followed.name}`,
			async (query) => {
				const response = await client.health.service(followed.name, { ...query, starting: true });
				return { ...response, value: response };
			},
		);

		const follow = async () => {
			for await (const { value, index } of updates) if (!signal.aborted) this.#applyEntries(followed, value, index);
		};
		const running = follow().finally(() => this.#running.delete(running));
		this.#running.add(running);
	}

	#applyEntries(followed: FollowedService, entries: readonly ServiceEntry[], index: number): void {
		const { onError, onChange } = this.#context;
		const subject = `the service ${followed.name}`;
		const instances = entries.map(toRouteInstance);

		const isHeld = followed.hold.holdOrAccept(instances.length, index, () => {
			onError(subject, undefined);
			if (areSameInstances(instances, followed.reported)) return;
			followed.reported = instances;
			this.#updateClaims(followed);
			this.#dropIfUnused(followed);
			onChange();
		});
		if (isHeld) onError(subject, "the agent has lost its instances; keeping the last known instances for one minute");
	}

	/**
	 * Stops following a service that no longer has routes. A service that still has claims is kept until its own response
	 * removes them. That response may arrive later than the list, and is ignored for a while if the agent has lost its
	 * data.
	 */
	#dropIfUnused(followed: FollowedService): void {
		const { name, claims, isRouted } = followed;
		if (claims.length > 0 || isRouted || this.#extraServices.has(name.toLowerCase())) return;

		stopFollowing(followed);
		this.#services.delete(name.toLowerCase());
		this.#due.delete(followed);
		this.#context.onError(`the service ${name}`, undefined);
		// This may have been the last service that `isComplete` was waiting for.
		if (!this.#isComplete) this.#context.onChange();
	}
}

function stopFollowing({ ownQuery, hold }: FollowedService): void {
	ownQuery?.abort();
	hold.cancel();
}

function areSameInstances(instances: readonly RouteInstance[], others: readonly RouteInstance[] | undefined): boolean {
	return instances.length === others?.length && instances.every((each, at) => isDeepStrictEqual(each, others[at]));
}
