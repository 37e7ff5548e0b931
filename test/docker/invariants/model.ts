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

export class Model {
	/** The replicas that are running and healthy. */
	replicas: readonly Replica[] = [];
	/** Sites and entrances where requests may fail, because the current event kills something that is handling them. */
	readonly disrupted = new Set<string | number>();
	/** Sites with a replica that is closing its port, which can reset a connection that it had not yet accepted. */
	readonly closing = new Set<string>();
	/** When the last container without a route was started, to take over a released address. */
	strangerStartedMs = 0;

	of(site: string): readonly Replica[] {
		return this.replicas.filter((replica) => replica.site === site);
	}

	/** Returns the invariant that an outcome breaks. */
	violation({ site, entrance, client }: Visit, { status, replica }: Outcome): string | undefined {
		if (replica !== undefined && replica.site !== site) return "right container";
		if (replica?.isProtected && client === "outsider") return "own protection";

		const isServed = status === 200 || (status === 403 && client === "outsider");
		const isExcused =
			this.disrupted.has(site) || this.disrupted.has(entrance) || (this.closing.has(site) && status === 502);
		return isServed || isExcused ? undefined : "available";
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
