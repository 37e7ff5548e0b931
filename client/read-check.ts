import { BoundedMap } from "../lib/collections/bounded-map.ts";
import type { Clock } from "../lib/env/index.ts";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import type { AclAuthorizationRequest } from "../protocol/api/index.ts";
import type { Client } from "./client.ts";
import { isHttpStatus } from "./errors.ts";
import { callOptions, type ReadOptions, type ReadResult } from "./http/read.ts";
import type { CallOptions } from "./http/request.ts";

/**
 * How long an agent may keep reporting a permission that the token has lost. By default, client agents cache a token's
 * permissions for 30 s, while the servers already filter entries by its new permissions.
 */
const cachedPermissionsMs = 35_000;
/** Maximum number of reads whose history is kept. */
const readsMax = 20_000;

/** A read permission. Having it for any one of the names is enough. Errors show the first name. */
export interface ReadPermission {
	readonly resource: "service" | "node" | "key" | "event";
	readonly names: readonly string[];
}

/** The permissions that a read requires. */
export interface Requirements {
	/** The permission for the service or node that the read requests by name. */
	readonly named?: ReadPermission;
	/** The permission for the entries in the result. Its first name is a prefix that covers all possible entries. */
	readonly entries?: ReadPermission;
	/**
	 * Set if the token needs `entries` only for the entries that exist. For example, a service without instances is on no
	 * node, so reading it requires no node permission.
	 */
	readonly isOnlyForExistingEntries?: true;
}

/** The part of a result that says whether ACLs may have removed entries. */
export type Filtering = Pick<ReadResult<unknown>, "filteredByAcls" | "deniesByDefault">;

/** The earlier results of one read, which help to judge its next empty result. */
interface ReadHistory {
	/**
	 * The name of an entry from the last non-empty result. A token that can still read this entry does not need
	 * permission for the whole prefix.
	 */
	lastEntryName?: string;
	/** When the agent started hiding all entries, even though it reported that the token may read them. */
	hiddenSinceMs?: number;
	// Whether the last read failed with `READ_DENIED`.
	wasDenied?: boolean;
}

export interface ReadCheckOptions {
	/** Whether the client sends a token. */
	readonly hasToken: boolean;
	readonly clock: Pick<Clock, "monotonicMs">;
}

export type ReadCheck = ReturnType<typeof createReadCheck>;

/**
 * Creates the checks that tell a list without entries from one whose entries ACLs have hidden. They fail with
 * `READ_DENIED`, which names the missing permission.
 */
export function createReadCheck(client: Client, { hasToken, clock }: ReadCheckOptions) {
	const histories = new BoundedMap<string, ReadHistory>({ entriesMax: readsMax });

	function getOrCreateHistory(id: string): ReadHistory {
		const history = histories.get(id) ?? {};
		histories.set(id, history);
		return history;
	}

	/** Returns the reason why an empty result cannot be trusted, or undefined if it can. */
	async function findDenialReason(
		requirements: Requirements,
		history: ReadHistory,
		isFiltered: boolean,
		options: ReadOptions,
	) {
		// Agents report that they have filtered out entries, but only to callers that send a token. Without a token, a
		// result can therefore never be known to be complete.
		const isComplete = hasToken && !isFiltered;
		const { named, entries } = requirements;
		const permissions: ReadPermission[] = named === undefined ? [] : [named];
		const canSkipEntries = isComplete && requirements.isOnlyForExistingEntries === true;
		if (entries !== undefined && !canSkipEntries) {
			permissions.push({
				...entries,
				names: history.lastEntryName === undefined ? entries.names : [...entries.names, history.lastEntryName],
			});
		}

		const missing = await fetchMissingPermissions(client, permissions, isComplete, options);
		if (missing.length > 0) return formatDenial(missing, hasToken);

		// The agent says that the token has the permissions. If an entry that was visible is now filtered out, that may
		// come from the agent's outdated cache, so distrust the result until the cache has expired.
		if (!isFiltered || history.lastEntryName === undefined) return undefined;
		history.hiddenSinceMs ??= clock.monotonicMs();
		if (clock.monotonicMs() - history.hiddenSinceMs >= cachedPermissionsMs) return undefined;
		return `all entries are now hidden from the token, which may have lost the permission ${permissions.map(formatPermission).join(" or ")}`;
	}

	/**
	 * Performs a read. If the result is empty, checks that the token has the permissions for it. `id` identifies the
	 * read's history. `firstEntryName` returns the name of an entry in the result, or undefined if the result is empty.
	 */
	async function checkedRead<Options extends ReadOptions, Value>(
		id: string,
		requirements: Requirements,
		options: Options,
		read: (options: Options) => Promise<ReadResult<Value>>,
		firstEntryName: (value: Value) => string | undefined,
	): Promise<ReadResult<Value>> {
		const result = await read(options);
		if (result.deniesByDefault !== true) return result;

		const history = getOrCreateHistory(historyId(id, options));
		const entryName = firstEntryName(result.value);
		if (entryName !== undefined) {
			Object.assign(history, { lastEntryName: entryName, hiddenSinceMs: undefined, wasDenied: false });
			return result;
		}

		// Without a token, the mark follows from the rules, so it does not mean that an entry has been hidden.
		const reason = await findDenialReason(requirements, history, hasToken && result.filteredByAcls === true, options);
		const { wasDenied = false } = history;
		history.wasDenied = reason !== undefined;
		if (reason !== undefined) throw new DiscoError("READ_DENIED", reason);

		// After an earlier denial, the token may have been granted the permission between this read and the check. The
		// empty result would then be outdated, so read again without blocking.
		return wasDenied ? checkedRead(id, requirements, { ...options, index: 0 }, read, firstEntryName) : result;
	}

	/** Records an entry that another request has returned for the read `id`. */
	function recordEntry(id: string, lastEntryName: string, options: CallOptions): void {
		histories.set(historyId(id, options), { lastEntryName });
	}

	/**
	 * Fails if ACLs have removed entries from a result. Callers without a token are told only about `deny` rules for
	 * keys, so they need the `permissions` for everything that the result could contain.
	 */
	async function requireComplete(result: Filtering, permissions: readonly ReadPermission[]): Promise<void> {
		const isFiltered = result.filteredByAcls === true;
		if (!isFiltered && (hasToken || result.deniesByDefault !== true)) return;

		const missing = await fetchMissingPermissions(client, permissions, /* isComplete */ false, {});
		if (missing.length > 0) throw new DiscoError("READ_DENIED", formatDenial(missing, hasToken));
		if (!isFiltered) return;

		const names = permissions.map(({ resource }) => `'${resource}:read'`).join(" or ");
		throw new DiscoError(
			"READ_DENIED",
			hasToken
				? `the token lacks permission ${names} on some of the entries; change its policies, or use another token`
				: `requests without a token lack permission ${names} on some of the entries; set CONSUL_HTTP_TOKEN_FILE`,
		);
	}

	return { checkedRead, recordEntry, requireComplete };
}

function historyId(id: string, options: CallOptions): string {
	return `${id} ${options.datacenter ?? ""}`;
}

export function permissionForAll(resource: ReadPermission["resource"]): ReadPermission {
	return { resource, names: [""] };
}

/**
 * Returns the permission for listing a prefix. Both `app/` and `app` are accepted, because templates use `ls "app"` for
 * the keys that policies describe as `key_prefix "app/"`.
 */
export function permissionForPrefix(prefix: string): ReadPermission {
	const path = prefix.replace(/^\/+/, "");
	return { resource: "key", names: path === "" || path.endsWith("/") ? [path] : [`${path}/`, path] };
}

/**
 * Queries the agent for the token's permissions, and returns those that are missing. `isComplete` means that the agent
 * has confirmed that it filtered nothing out of the empty result.
 */
async function fetchMissingPermissions(
	client: Client,
	permissions: readonly ReadPermission[],
	isComplete: boolean,
	options: ReadOptions,
): Promise<readonly ReadPermission[]> {
	if (permissions.length === 0) return [];

	const requests = permissions.flatMap(({ resource, names }) =>
		names.map((name): AclAuthorizationRequest => ({ Resource: resource, Access: "read", Segment: name })),
	);

	try {
		const responses = await client.acl.authorize(requests, callOptions(options));
		return permissions.filter(
			({ resource }) => !responses.some(({ Resource, Allow }) => Resource === resource && Allow),
		);
	} catch (error) {
		// Agents report a default policy of deny even while access control is off. Nothing is hidden in that case.
		if (isHttpStatus(error, 401) && error.body.includes("ACL support disabled")) return [];
		if (!(error instanceof DiscoError) || error.code !== "HTTP_STATUS" || error.retryable) throw error;

		// The check was rejected, possibly by a proxy that forwards only GET requests. Accept the empty result only if it
		// is known to be complete.
		if (isComplete) return [];
		throw new DiscoError(
			"READ_DENIED",
			`entries may be hidden, and the client failed to check whether the token has the permission ${permissions.map(formatPermission).join(" and ")}: ${errorMessage(error)}`,
			{ cause: error },
		);
	}
}

function formatPermission({ resource, names: [name = ""] }: ReadPermission): string {
	return `'${resource}:read' on ${name === "" ? `all ${resource}s` : JSON.stringify(name)}`;
}

function formatDenial(missing: readonly ReadPermission[], hasToken: boolean): string {
	const permissions = missing.map(formatPermission).join(" and ");
	return hasToken
		? `the token lacks permission ${permissions}; add the permission to the token's policies, or use another token`
		: `requests without a token lack permission ${permissions}; set CONSUL_HTTP_TOKEN_FILE, or (if you use disco-edge) run: disco login -docker`;
}
