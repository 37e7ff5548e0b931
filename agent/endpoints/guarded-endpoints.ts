import type { Authorizer } from "../security/policy/index.ts";
import type { Endpoints, EventEndpoints } from "./endpoints.ts";
import type { Explain } from "./explain.ts";

/** Marks endpoints that check the token of each request. */
export const guard: unique symbol = Symbol("guard");

/**
 * Endpoints that programs outside of this process may use: each request is checked with the rights of its token, or ACLs are off. Only the
 * functions in this folder make them, so that HTTP, DNS, RPC and gRPC cannot be given others.
 */
export interface GuardedEndpoints extends Endpoints {
	readonly [guard]: {
		/** See `dryRun`. Absent if this agent does not check permissions itself. */
		readonly dryRun?: (permissions: Authorizer) => Endpoints;
		/** See `explainAtServer`. */
		readonly explain?: Explain;
		/** See `isAclOff`. */
		readonly isAclOff?: () => boolean;
	};
}

/** A client agent's endpoints for user events, which check the token of each request as well. */
export interface GuardedEvents extends EventEndpoints {
	readonly [guard]: object;
}

/** Marks the endpoints of a client agent. The server that answers checks the token. `explain` asks a server about permissions. */
export function checkedByServers<Remote extends Endpoints>(
	endpoints: Remote,
	explain: Explain,
): Remote & GuardedEndpoints {
	return { ...endpoints, [guard]: { explain } };
}

/** Marks endpoints that every program may use, because ACLs are off. */
export function openToAll<Own extends Endpoints>(endpoints: Own): Own & GuardedEndpoints {
	return { ...endpoints, [guard]: {} };
}

/**
 * Returns endpoints that do everything that a request would do with the given rights, except writing: methods that write fail with `DRY_RUN`
 * after their permissions were checked. The rights can record what is asked. Returns undefined if this agent does not check permissions
 * itself, because ACLs are off or it is a client.
 */
export function dryRun(endpoints: GuardedEndpoints, permissions: Authorizer): Endpoints | undefined {
	return endpoints[guard].dryRun?.(permissions);
}

/** Returns the function with which a client agent asks a server to explain a request. Returns undefined on a server. */
export function explainAtServer(endpoints: GuardedEndpoints): Explain | undefined {
	return endpoints[guard].explain;
}

/** Returns whether access control is off. Its endpoints can exist nevertheless, because it may be turned on while the agent runs. */
export function isAclOff(endpoints: GuardedEndpoints): boolean {
	return endpoints.acl === undefined || endpoints[guard].isAclOff?.() === true;
}

/** Returns the endpoints with `isAclOff` that asks this function. */
export function withAclSwitch<Given extends GuardedEndpoints>(endpoints: Given, isOff: () => boolean): Given {
	return { ...endpoints, [guard]: { ...endpoints[guard], isAclOff: isOff } };
}
