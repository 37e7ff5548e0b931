import { type Endpoints, type WriteOptions, wrapMethods } from "../../endpoints/index.ts";

/**
 * Wraps a server's endpoints so that calls can reach other datacenters. A call whose options specify another datacenter
 * is forwarded there with the same parameters. `ownEndpoints` handle all other calls.
 */
export function routeToDatacenters<Own extends Endpoints>(deps: {
	readonly ownEndpoints: Own;
	/** This server's datacenter. */
	readonly datacenter: string;
	/** Returns the endpoints of another datacenter. Fails with `DATACENTER_UNKNOWN`. */
	readonly getEndpoints: (datacenter: string) => Endpoints;
}): Own {
	const { ownEndpoints, datacenter, getEndpoints } = deps;
	const isRemote = (name: string) => name !== "" && name !== datacenter;
	const { status } = ownEndpoints;

	return {
		...wrapMethods(ownEndpoints, (method, _, findSameMethod) => {
			// This function is async so that an unknown datacenter rejects the promise like any other error, instead of
			// throwing.
			const callRemote = async (target: string, parameters: unknown[]) =>
				findSameMethod(getEndpoints(target))?.(...parameters);
			return (...parameters) => {
				// The last parameter of every routed method is its options object.
				const target = (parameters.at(-1) as Partial<WriteOptions>).datacenter ?? "";
				return isRemote(target) ? callRemote(target, parameters) : method(...parameters);
			};
		}),
		// The status methods take the datacenter as their only parameter, so they are routed separately. Events need no
		// routing here: `EventEndpoints.fire` sends them to other datacenters, and each agent keeps its own event list.
		status: {
			leader: async (target = "") =>
				isRemote(target) ? getEndpoints(target).status.leader(target) : status.leader(target),
			peers: async (target = "") =>
				isRemote(target) ? getEndpoints(target).status.peers(target) : status.peers(target),
		},
	};
}
