import { andThen } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { hiddenToken } from "../../../datacenter/index.ts";
import type { ReadableInstances, Result } from "../../../endpoints/index.ts";
import type { InstanceRecord, PreparedQueryContent, PreparedQueryRecord } from "../../../state/index.ts";
import { anonymousToken } from "../../policy/index.ts";
import { aclWrite, queryRead, queryWrite, Requester, type RuleDependencies } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { mayReadInstance, withView } from "./shown.ts";
import { type View, viewOf } from "./views.ts";

export const queryRules: FamilyRules<"query"> = {
	create: {
		needs: (by, query) => {
			requireName(by, query);
			// Otherwise, anyone could fill up the state. Consul requires no permission here.
			if (!isNamed(query) && by.accessorId === anonymousToken.accessorId && !by.may(aclWrite, "")) {
				throw new DiscoError(
					"PERMISSION_DENIED",
					"Permission denied: creating a prepared query without a name requires a token",
				);
			}
		},
	},
	update: {
		needs: (by, query) => {
			requireName(by, query);
			requirePresent(by, query.id);
		},
	},
	delete: { needs: requirePresent },
	get: { shows: shownQuery },
	explain: { shows: shownQuery },
	list: {
		shows: (by, { value, ...result }) =>
			andThen(
				viewOf(value, by.permissions, () => readableQueries(by, value)),
				(view) =>
					withView(by, { ...result, value }, view, () => value.some((query) => isNamed(query) && !mayRead(by, query))),
			),
	},
	execute: {
		finds: async (parts, execute, idOrName, source, options) => {
			const { readable, hasHidden } = readableInstances(parts, options.token);
			const result = await execute(idOrName, source, { ...options, readable });
			return hasHidden() && options.token !== "" ? { ...result, filteredByAcls: true } : result;
		},
	},
	instances: {
		finds: async (parts, instances, service, limit, options) => {
			const { readable, hasHidden } = readableInstances(parts, options.token);
			const result = await instances(service, limit, { ...options, readable });
			return hasHidden() && options.token !== "" ? { ...result, filteredByAcls: true } : result;
		},
	},
};

/**
 * A query is protected by the rules for its name. A template without a name matches all names, and is protected by the
 * rules for the empty name.
 */
function isNamed({ name, template }: Omit<PreparedQueryContent, "id">): boolean {
	return name !== "" || template.type !== "";
}

/** As in Consul, tokens with `acl:write` can see every query. */
function mayRead(by: Requester, { name }: PreparedQueryRecord): boolean {
	return by.may(queryRead, name) || by.may(aclWrite, "");
}

function requireName(by: Requester, query: Omit<PreparedQueryContent, "id">): void {
	if (isNamed(query)) by.require(queryWrite, query.name);
}

/** Requires write permission for the stored query with this ID, if there is one. */
function requirePresent(by: Requester, id: string): void {
	const present = by.deps.state.preparedQuery(id).value;
	if (present !== undefined) requireName(by, present);
}

/** Unnamed queries are listed only for requesters that may read all secrets. */
function readableQueries(by: Requester, queries: Queries): View<Queries> {
	const readable = queries
		.filter((query) => (isNamed(query) ? mayRead(by, query) : by.may(aclWrite, "")))
		.map((query) => withoutToken(by, query));
	const isPartial = readable.length < queries.length || readable.some((query, at) => query !== queries[at]);
	return { value: isPartial ? Object.freeze(readable) : queries, isPartial };
}

type Queries = readonly PreparedQueryRecord[];
type Shown = Result<PreparedQueryRecord | undefined>;

/** An unnamed query is visible to anyone who knows its ID. */
function shownQuery(by: Requester, result: Shown): Shown {
	const { value } = result;
	if (value === undefined) return result;
	// `disco acl explain` reports the last permission check as the reason for a denial, so `query:read` is checked a
	// second time.
	if (isNamed(value) && !mayRead(by, value) && !by.may(queryRead, value.name)) {
		throw new DiscoError("PERMISSION_DENIED", "Permission denied");
	}
	return { ...result, value: withoutToken(by, value) };
}

function withoutToken(by: Requester, query: PreparedQueryRecord): PreparedQueryRecord {
	return query.token === "" || by.may(aclWrite, "") ? query : Object.freeze({ ...query, token: hiddenToken });
}

/**
 * Returns a function that selects the instances that a query execution may use, and another that reports whether any
 * were left out. If the query has its own token, that token is used instead of the requester's, which then does not
 * have to be known.
 */
function readableInstances(
	deps: RuleDependencies,
	token: string,
): { readonly readable: ReadableInstances; readonly hasHidden: () => boolean } {
	let hasHidden = false;
	return {
		async readable(instances: readonly InstanceRecord[], queryToken: string) {
			const permissions = await (queryToken === "" ? deps.requesterPermissions(token) : deps.permissionsOf(queryToken));
			const readable = instances.filter(mayReadInstance(new Requester(permissions, true, deps)));
			hasHidden ||= readable.length < instances.length;
			return readable;
		},
		hasHidden: () => hasHidden,
	};
}
