// The model for the invariant tests. It shares no code with the product.

/** A running container with a route. It responds to each request with this record. */
export interface Replica {
	readonly name: string;
	readonly site: string;
	readonly machine: number;
	/** Whether its labels have an allow list, which admits only the insider. */
	readonly isProtected: boolean;
}

export interface Visit {
	readonly site: string;
	/** The machine that receives the request. */
	readonly entrance: number;
	readonly client: "insider" | "outsider";
}

export interface Outcome {
	/** The HTTP status, or the connection error. */
	readonly status: number | string;
	readonly replica?: Replica;
}

/** A request that has ended. Its times are `Date.now` values. */
export interface Request extends Visit, Outcome {
	readonly startedMs: number;
	readonly endedMs: number;
	readonly isOnKeptConnection: boolean;
	/** The site's replicas that were running for all of that time. */
	readonly survivors: readonly Replica[];
}

/** A step of an event that can affect requests. It takes effect at an unknown moment of its period. */
export interface Hit {
	readonly kind:
		| "new site"
		| "stop"
		| "kill"
		| "pause"
		| "disconnect"
		| "outage"
		| "power cut"
		| "Docker restart"
		| "reload";
	readonly machine: number;
	/** The replica, unless it hits the whole machine. */
	readonly name?: string | undefined;
	/** The sites of the replicas that it affects. */
	readonly sites: readonly string[];
	readonly fromMs: number;
	readonly untilMs: number;
}

export class Model {
	/** The replicas that are running and healthy. */
	replicas: readonly Replica[] = [];
	/** The machine that has no power, and that visitors therefore avoid. */
	lostMachine: number | undefined;

	of(site: string): readonly Replica[] {
		return this.replicas.filter((replica) => replica.site === site);
	}

	/** Returns the invariant that a request breaks. */
	violation({ site, client, status, replica }: Request): string | undefined {
		if (replica !== undefined && replica.site !== site) return "right container";
		if (replica?.isProtected && client === "outsider") return "own protection";

		const isServed = status === 200 || (status === 403 && client === "outsider");
		return isServed ? undefined : "available";
	}

	/** Returns whether a series of requests got the results that the running replicas' labels call for. */
	isConverged({ site, client }: Visit, outcomes: readonly Outcome[]): boolean {
		const replicas = this.of(site);
		const responders = new Set(outcomes.map(({ status, replica }) => replica?.name ?? status));
		const admitting = replicas.filter(({ isProtected }) => client === "insider" || !isProtected);
		const allowed = new Set<string | number>(admitting.map(({ name }) => name));
		if (admitting.length < replicas.length) allowed.add(403);

		// While replicas disagree about their protection, the outsider may be denied access to all of them.
		const agree = new Set(replicas.map(({ isProtected }) => isProtected)).size === 1;
		const mayMissSome = !agree && client === "outsider";
		return [...responders].every((each) => allowed.has(each)) && (mayMissSome || responders.size === allowed.size);
	}
}
