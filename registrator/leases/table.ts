import { DiscoError } from "../../lib/errors.ts";
import type { Device, LeaseKernel, LeaseRoute } from "./kernel.ts";
import { leaseRange, listCandidates, testLease } from "./range.ts";

export type Endpoint = Omit<LeaseRoute, "lease">;

/**
 * Writes the routes of the leases, and the nftables table that translates them. It runs one change at a time. An entry
 * always precedes its route, because the route opens the way.
 *
 * The routes outlive this process, and the table is derived from them. So the leases keep working during a restart, and
 * two registrators can share the table.
 */
export class LeaseTable {
	readonly #kernel: LeaseKernel;
	/** The routes that were last read or written, by lease. Their devices may have gone since. */
	#routes = new Map<string, LeaseRoute>();
	#queue: Promise<unknown> = Promise.resolve();
	/** The routes that wait for their turn. They are written together. */
	#batch: { readonly routes: Map<string, LeaseRoute>; readonly done: Promise<void> } | undefined;
	/** The routes that are waiting or being written, by lease. */
	readonly #reserved = new Map<string, LeaseRoute>();
	/** Whether a lease has moved to a new device, which leaves the entries of its previous one. */
	#hasMovedLease = false;
	#otherRoutes = "";

	constructor(kernel: LeaseKernel) {
		this.#kernel = kernel;
	}

	/** Returns the lease that already leads to a container's address. */
	find(key: string, address: string): string | undefined {
		return listCandidates(key).find((lease) => this.#liveRoute(lease)?.address === address);
	}

	/** Returns the first of a container's leases that no other container has. Error: `LEASES_FAILED`. */
	choose(key: string, device?: Device): string {
		const lease = listCandidates(key).find((candidate) => {
			const holder = (this.#reserved.get(candidate) ?? this.#routes.get(candidate))?.device;
			return holder === undefined || holder.index === device?.index || !this.#kernel.exists(holder);
		});
		if (lease === undefined) throw new DiscoError("LEASES_FAILED", "all of its leases are taken");
		return lease;
	}

	/** Routes a lease to a container. Errors: those of `rewrite`. */
	async grant(key: string, endpoint: Endpoint): Promise<string> {
		const lease = this.choose(key, endpoint.device);
		await this.#add({ ...endpoint, lease });
		return lease;
	}

	/** Returns the route of the test's lease, which borrows any container's device. Undefined if there is none. */
	async provideTestRoute(): Promise<LeaseRoute | undefined> {
		const existing = this.#liveRoute(testLease);
		if (existing !== undefined) return existing;

		const borrowed = [...this.#routes.values()].find(({ device }) => this.#kernel.exists(device));
		if (borrowed === undefined) return undefined;

		const route = { ...borrowed, lease: testLease, address: borrowed.gateway };
		await this.#add(route);
		return route;
	}

	/** Whether the table has entries of containers that have gone, or the machine's own routes have changed. */
	get isOutdated(): boolean {
		const hasOldEntries = [...this.#routes.values()].some(({ device }) => !this.#kernel.exists(device));
		return hasOldEntries || this.#hasMovedLease || this.#otherRoutes !== this.#kernel.summarizeRoutes();
	}

	/** Writes the whole table again. Errors: `LEASES_FAILED`, `LEASES_NOT_PERMITTED`, `LEASES_RANGE_TAKEN`. */
	rewrite(): Promise<void> {
		return this.#inTurn(() => this.#rewrite([]));
	}

	#liveRoute(lease: string): LeaseRoute | undefined {
		const route = this.#routes.get(lease);
		return route !== undefined && this.#kernel.exists(route.device) ? route : undefined;
	}

	async #add(route: LeaseRoute): Promise<void> {
		if (this.#batch === undefined) {
			const routes = new Map<string, LeaseRoute>();
			const done = this.#inTurn(() => {
				this.#batch = undefined;
				return this.#extend([...routes.values()]);
			});
			this.#batch = { routes, done };
		}

		this.#batch.routes.set(route.lease, route);
		this.#reserved.set(route.lease, route);
		await this.#batch.done.finally(() => this.#reserved.delete(route.lease));
	}

	async #extend(added: readonly LeaseRoute[]): Promise<void> {
		// A failure means that the table is missing or has an outdated entry. If it has another cause, the rewrite says so.
		const isExtended = await this.#kernel.extendTable(added).then(
			() => true,
			() => false,
		);
		if (!isExtended) return this.#rewrite(added);

		await this.#kernel.addRoutes(added);
		for (const route of added) {
			this.#hasMovedLease ||= this.#routes.has(route.lease);
			this.#routes.set(route.lease, route);
		}
	}

	async #rewrite(added: readonly LeaseRoute[]): Promise<void> {
		const kernel = this.#kernel;
		const otherRoutes = kernel.summarizeRoutes();
		const { routes: present, conflict } = await kernel.readRoutes();
		if (conflict !== undefined) {
			// The table would refuse the packets for that route.
			await kernel.removeTable();
			throw new DiscoError(
				"LEASES_RANGE_TAKEN",
				`this machine already routes ${conflict}, and leases need ${leaseRange}`,
			);
		}

		// Another program may have deleted a route whose container is still there.
		const presentIds = new Set(present.map(routeId));
		const missing = [...this.#routes.values(), ...added].filter(
			(route) => !presentIds.has(routeId(route)) && kernel.exists(route.device),
		);
		const all = [...present, ...missing];
		await kernel.writeTable(all);
		await kernel.addRoutes(missing);

		// Another registrator may have granted a lease since the routes were read.
		const writtenIds = new Set(all.map(routeId));
		const { routes: current } = await kernel.readRoutes();
		const overlooked = current.filter((route) => !writtenIds.has(routeId(route)));
		if (overlooked.length > 0) await kernel.extendTable(overlooked);

		// Two registrators can each have added a route for the test's lease. The kernel uses the one that it lists first.
		this.#routes = new Map(current.toReversed().map((route) => [route.lease, route]));
		this.#hasMovedLease = false;
		this.#otherRoutes = otherRoutes;
	}

	#inTurn(change: () => Promise<void>): Promise<void> {
		const done = this.#queue.then(change);
		this.#queue = Promise.allSettled([done]);
		return done;
	}
}

const routeId = ({ lease, device }: LeaseRoute) => `${lease} ${device.index}`;
