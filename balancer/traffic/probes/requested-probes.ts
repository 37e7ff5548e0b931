import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { InstanceProbe } from "../../../protocol/api/index.ts";
import { withoutQuery } from "../../options/probe.ts";
import { serverSuffix } from "../../proxy/backends.ts";
import type { Claim } from "../../routes/labels.ts";
import type { Route } from "../../routes/types.ts";
import type { Prober } from "./prober.ts";
import { isProbed, probedPath, probeRequest } from "./request.ts";
import { type CurrentRoute, probeTarget } from "./target.ts";

/** Limits the cached results to twice the number of probes that a single query can request. */
const resultsMax = 4_000;

/**
 * The probes that `disco deploy` requests. It polls with a token of its choice, and each token causes one probe per
 * instance. A new token therefore requests a new probe.
 */
export class RequestedProbes {
	readonly #prober: Prober;
	readonly #currentRoute: CurrentRoute;
	readonly #results = new BoundedMap<string, InstanceProbe>({ entriesMax: resultsMax });

	constructor(prober: Prober, currentRoute: CurrentRoute) {
		this.#prober = prober;
		this.#currentRoute = currentRoute;
	}

	/**
	 * Starts a probe unless the token already has one, and returns its state; undefined if the instance is not probed.
	 * The probe uses the instance's own options, because a new version may have different labels than the route currently
	 * does.
	 */
	startOrGet(token: string, route: Route, claim: Claim): InstanceProbe | undefined {
		// Remote instances are skipped, because the balancer on their machine receives the same query and probes them.
		const isRemote = claim.instance.Link?.way === "linked" || claim.instance.Link?.way === "down";
		if (isRemote || !isProbed(route, claim, claim.options)) return undefined;

		const suffix = serverSuffix(claim.instance);
		const resultKey = `${route.key} ${suffix} ${claim.instance.CreateIndex} ${token}`;
		const known = this.#results.get(resultKey);
		if (known !== undefined) return known;

		const path = withoutQuery(probedPath(route, claim.options));
		if (probeRequest(route, claim, claim.options) === undefined)
			return { State: "pending", Text: `GET ${path} waits until the instance is healthy` };

		const pending: InstanceProbe = { State: "pending", Text: `GET ${path} has no response yet` };
		this.#results.set(resultKey, pending);

		const target = probeTarget(route, claim, this.#currentRoute, (_, current) => current.options);
		void this.#prober.probe(target, "deployment").then((result) => {
			if (result === undefined) this.#results.delete(resultKey);
			else this.#results.set(resultKey, result);
		});
		return pending;
	}
}
