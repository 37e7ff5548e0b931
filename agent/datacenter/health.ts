import { andThen, inSlices, type MaybePromise } from "../../lib/async/in-slices.ts";
import { withoutPause } from "../../lib/async/steps.ts";
import type { HealthEndpoints, Server } from "../endpoints/index.ts";
import type { InstanceRecord, QueryResult, WatchSet } from "../state/index.ts";
import { instanceSelector } from "./select.ts";

/**
 * Returns a service's instances as clients see them. The `protect` setting keeps some failed instances in the results
 * when too many fail at the same time. With it, the read runs without yielding to the event loop, because the
 * protection has to see the service's states in the order in which they occurred.
 */
export function visibleInstances(
	{ store, protection, clock }: Server,
	name: string,
	watchSet?: WatchSet,
): MaybePromise<QueryResult<readonly InstanceRecord[]>> {
	if (!protection.isOn()) return inSlices(store.serviceInstances(name, watchSet), clock);
	const { index, value } = withoutPause(store.serviceInstances(name, watchSet));
	return { index, value: protection.apply(name, value) };
}

/** Serves `/v1/health/...` from this server's state. */
export function healthEndpoints(server: Server): HealthEndpoints {
	const { store } = server;
	return {
		node: (name, options) => server.read(options, (watchSet) => store.nodeChecks(name, watchSet)),
		checks: (service, options) =>
			server.read(options, (watchSet) => store.serviceChecks(service, watchSet, options.nodeMeta)),
		service: (name, options) => {
			const select = instanceSelector(server.selections, options);
			return server.read(options, (watchSet) => andThen(visibleInstances(server, name, watchSet), select));
		},
		state: (status, options) =>
			server.read(options, (watchSet) =>
				inSlices(store.checksInState(status, watchSet, options.nodeMeta), server.clock),
			),
		byAddress: (address, options) => server.read(options, (watchSet) => store.instancesByAddress(address, watchSet)),
	};
}
