import { type Endpoints, type WriteOptions, wrapMethods } from "../../endpoints/index.ts";

/**
 * Returns the endpoints of a server that knows other datacenters. A call whose options name one of them is made there, with the same
 * parameters. `own` answers all others.
 */
export function routeToDatacenters<Own extends Endpoints>(parts: {
	readonly own: Own;
	/** This server's datacenter. */
	readonly datacenter: string;
	/** Fails with `DATACENTER_UNKNOWN`. */
	readonly endpointsOf: (datacenter: string) => Endpoints;
}): Own {
	const { own, datacenter, endpointsOf } = parts;
	const isElsewhere = (name: string) => name !== "" && name !== datacenter;
	const { status } = own;
	return {
		...wrapMethods(own, (method, _, find) => {
			// An async function, so that an unknown datacenter rejects the call like every other error.
			const elsewhere = async (wanted: string, parameters: unknown[]) => find(endpointsOf(wanted))?.(...parameters);
			return (...parameters) => {
				const wanted = (parameters.at(-1) as Partial<WriteOptions>).datacenter ?? "";
				return isElsewhere(wanted) ? elsewhere(wanted, parameters) : method(...parameters);
			};
		}),
		// Events of other datacenters are sent by `EventEndpoints.fire`, and each agent has its own list of events.
		status: {
			leader: async (wanted = "") =>
				isElsewhere(wanted) ? endpointsOf(wanted).status.leader(wanted) : status.leader(wanted),
			peers: async (wanted = "") =>
				isElsewhere(wanted) ? endpointsOf(wanted).status.peers(wanted) : status.peers(wanted),
		},
	};
}
