import { andThen } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { hiddenToken } from "../../../datacenter/index.ts";
import type { ReadableInstances, Result } from "../../../endpoints/index.ts";
import type { InstanceRecord, PreparedQueryContent, PreparedQueryRecord } from "../../../state/index.ts";
import { anonymousToken } from "../../policy/index.ts";
import { mayReadInstance, withView } from "./filter-results.ts";
import { aclWrite, queryRead, queryWrite, Requester, type RuleDependencies } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { cachedView, type View } from "./views.ts";

/** The authorization rule for each prepared query endpoint. */
export const queryRules: FamilyRules<"query"> = {
	create: {
		authorize: (requester, query) => {
			requireQueryWrite(requester, query);

			// Unlike Consul, require a token for unnamed queries. No rule covers them, so anyone could otherwise fill the
			// state with them.
			const isAnonymous = requester.accessorId === anonymousToken.accessorId;
			if (!isNamed(query) && isAnonymous && !requester.may(aclWrite, "")) {
				throw new DiscoError(
					"PERMISSION_DENIED",
					"Permission denied: creating a prepared query without a name requires a token",
				);
			}
		},
	},
	update: {
		authorize: (requester, query) => {
			requireQueryWrite(requester, query);
			requireStoredQuery(requester, query.id);
		},
	},
	delete: { authorize: requireStoredQuery },
	get: { redact: redactQuery },
	explain: { redact: redactQuery },
	list: {
		redact: (requester, { value, ...result }) =>
			andThen(
				cachedView(value, requester.permissions, () => readableQueries(requester, value)),
				(view) =>
					withView(requester, { ...result, value }, view, () =>
						value.some((query) => isNamed(query) && !mayRead(requester, query)),
					),
			),
	},
	execute: {
		wrapWithLookup: async (deps, execute, idOrName, source, options) => {
			const { readable, hasHidden } = createInstanceFilter(deps, options.token);
			const result = await execute(idOrName, source, { ...options, readable });
			return hasHidden() && options.token !== "" ? { ...result, filteredByAcls: true } : result;
		},
	},
	instances: {
		wrapWithLookup: async (deps, instances, service, limit, options) => {
			const { readable, hasHidden } = createInstanceFilter(deps, options.token);
			const result = await instances(service, limit, { ...options, readable });
			return hasHidden() && options.token !== "" ? { ...result, filteredByAcls: true } : result;
		},
	},
};

/**
 * Returns whether the `query` rules of policies apply to this query. They match by name, so they cover named queries
 * and all templates: a template without a name matches every name, and is covered by the rules for the empty name.
 */
function isNamed({ name, template }: Omit<PreparedQueryContent, "id">): boolean {
	return name !== "" || template.type !== "";
}

/** As in Consul, tokens with `acl:write` can see every query. */
function mayRead(requester: Requester, { name }: PreparedQueryRecord): boolean {
	return requester.may(queryRead, name) || requester.may(aclWrite, "");
}

/** Requires `query:write` for the query's name. Unnamed queries need no permission. */
function requireQueryWrite(requester: Requester, query: Omit<PreparedQueryContent, "id">): void {
	if (isNamed(query)) requester.require(queryWrite, query.name);
}

/** Requires write permission for the stored query with this ID, if there is one. */
function requireStoredQuery(requester: Requester, id: string): void {
	const stored = requester.deps.state.preparedQuery(id).value;
	if (stored !== undefined) requireQueryWrite(requester, stored);
}

/**
 * Returns the queries that the requester may list. Unnamed queries are listed only for requesters with `acl:write`,
 * because their IDs act as secrets.
 */
function readableQueries(requester: Requester, queries: Queries): View<Queries> {
	const readable = queries
		.filter((query) => (isNamed(query) ? mayRead(requester, query) : requester.may(aclWrite, "")))
		.map((query) => withoutToken(requester, query));
	const isPartial = readable.length < queries.length || readable.some((query, at) => query !== queries[at]);
	return { value: isPartial ? Object.freeze(readable) : queries, isPartial };
}

type Queries = readonly PreparedQueryRecord[];
type QueryResult = Result<PreparedQueryRecord | undefined>;

/**
 * Fails if the requester may not read the query, and otherwise hides the query's token. An unnamed query is visible to
 * anyone who knows its ID.
 */
function redactQuery(requester: Requester, result: QueryResult): QueryResult {
	const { value } = result;
	if (value === undefined) return result;
	// `mayRead` checks `query:read` and then `acl:write`. `disco acl explain` reports the last check as the reason for a
	// denial, so `query:read`, which is the smaller permission, is checked once more.
	if (isNamed(value) && !mayRead(requester, value) && !requester.may(queryRead, value.name)) {
		throw new DiscoError("PERMISSION_DENIED", "Permission denied");
	}
	return { ...result, value: withoutToken(requester, value) };
}

/** Hides the token that is stored in a query, unless the requester has `acl:write`. */
function withoutToken(requester: Requester, query: PreparedQueryRecord): PreparedQueryRecord {
	return query.token === "" || requester.may(aclWrite, "") ? query : Object.freeze({ ...query, token: hiddenToken });
}

/**
 * Returns `readable`, which filters the instances that a query execution may return, and `hasHidden`, which reports
 * whether it removed any. If the query has a stored token, that token's permissions apply, and the requester's token is
 * not even looked up.
 */
function createInstanceFilter(
	deps: RuleDependencies,
	token: string,
): { readonly readable: ReadableInstances; readonly hasHidden: () => boolean } {
	let hasHidden = false;
	return {
		async readable(instances: readonly InstanceRecord[], queryToken: string) {
			const permissions = await (queryToken === ""
				? deps.requesterPermissions(token)
				: deps.getPermissions(queryToken));
			const readable = instances.filter(mayReadInstance(new Requester(permissions, true, deps)));
			hasHidden ||= readable.length < instances.length;
			return readable;
		},
		hasHidden: () => hasHidden,
	};
}
