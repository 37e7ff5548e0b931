import type { Authorizer } from "../security/policy/index.ts";
import type { Endpoints, EventEndpoints } from "./endpoints.ts";
import type { Explain } from "./explain.ts";

/** Marks endpoints that check the token of each request. */
export const guard: unique symbol = Symbol("guard");

/**
 * Endpoints that are safe to expose outside this process: either each request is checked against its token's
 * permissions, or ACLs are off. Only the functions in this directory create them, so that HTTP, DNS, RPC and gRPC
 * cannot be handed unguarded endpoints.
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

/**
 * Marks a client agent's endpoints as guarded. They need no local check, because the server that handles each request
 * checks the token. `explain` forwards `POST /v1/acl/explain` requests to a server.
 */
export function checkedByServers<Remote extends Endpoints>(
	endpoints: Remote,
	explain: Explain,
): Remote & GuardedEndpoints {
	return { ...endpoints, [guard]: { explain } };
}

/** Marks endpoints that any client may use, because ACLs are off. */
export function openToAll<Unguarded extends Endpoints>(endpoints: Unguarded): Unguarded & GuardedEndpoints {
	return { ...endpoints, [guard]: {} };
}

/**
 * Returns endpoints that handle requests with the given permissions but never write: write methods fail with `DRY_RUN`
 * after the permission check. `permissions` can record which checks are made. Returns undefined if this agent does not
 * check permissions itself, because ACLs are off or it is a client agent.
 */
export function dryRun(endpoints: GuardedEndpoints, permissions: Authorizer): Endpoints | undefined {
	return endpoints[guard].dryRun?.(permissions);
}

/** Returns the function that a client agent calls to have a server explain a request. Returns undefined on a server. */
export function explainAtServer(endpoints: GuardedEndpoints): Explain | undefined {
	return endpoints[guard].explain;
}

/**
 * Returns whether ACLs are off. The ACL endpoints may exist even then, because ACLs can be turned on while the agent
 * runs.
 */
export function isAclOff(endpoints: GuardedEndpoints): boolean {
	return endpoints.acl === undefined || endpoints[guard].isAclOff?.() === true;
}

/**
 * Returns a copy of the endpoints whose ACLs can be switched on while the agent runs: `isAclOff` calls `isOff` to get
 * the current setting.
 */
export function withAclSwitch<Guarded extends GuardedEndpoints>(endpoints: Guarded, isOff: () => boolean): Guarded {
	return { ...endpoints, [guard]: { ...endpoints[guard], isAclOff: isOff } };
}
