import {
	type Client,
	createReadCheck,
	type Filtering,
	permissionForAll,
	permissionForPrefix,
	type ReadCheck,
	type ReadPermission,
} from "../../client/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { nodeClock } from "../../lib/node/index.ts";

export const allNodes = permissionForAll("node");
export const allServices = permissionForAll("service");

/** Returns the permission to read one service, node or event. */
export function named(resource: ReadPermission["resource"], name: string): ReadPermission {
	return { resource, names: [name] };
}

/**
 * Returns the permission to read the keys below a prefix. `app` needs the permission for `app/`, because a token that
 * may read `app` can still be denied that directory.
 */
export function keysBelow(prefix: string): ReadPermission {
	const { resource, names } = permissionForPrefix(prefix);
	return { resource, names: names.slice(0, 1) };
}

/** Keeps a command from presenting a list that ACLs have cut as the truth. Each check fails with `READ_DENIED`. */
export interface HiddenEntries {
	/** Fails unless the result is complete. A command calls this before it reports that a list is empty. */
	refuse(result: Filtering, ...permissions: readonly ReadPermission[]): Promise<void>;
	/** Checks a read that a command repeats for as long as it runs, in the same way as the tools do. */
	readonly checkedRead: ReadCheck["checkedRead"];
}

/** Checks nothing, like Consul's commands. */
export const acceptHiddenEntries: HiddenEntries = {
	refuse: async () => {},
	checkedRead: (_id, _requirements, options, read) => read(options),
};

/** Creates the checks for a client that sends `token`. */
export function checkHiddenEntries(client: Client, token: string): HiddenEntries {
	// Consul treats the secret of the anonymous token like a missing token.
	const hasToken = token !== "" && token !== "anonymous";
	const { checkedRead, requireComplete } = createReadCheck(client, { hasToken, clock: nodeClock });

	return {
		checkedRead,
		refuse: (result, ...permissions) =>
			requireComplete(result, permissions).catch((error: unknown) => {
				if (errorCode(error) !== "READ_DENIED") throw error;
				throw new DiscoError("READ_DENIED", `failed to read all entries: ${errorMessage(error)}`, { cause: error });
			}),
	};
}
