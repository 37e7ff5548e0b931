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
			// Everybody could fill the state otherwise. Consul requires nothing here.
			if (!isNamed(query) && by.accessorId === anonymousToken.accessorId && !by.may(aclWrite, "")) {
				throw new DiscoError(
					"PERMISSION_DENIED",
					"Permission denied: creating a prepared query without a name needs a token",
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

/** A query is protected by its name. A template without a name applies to all names and is protected by the empty one. */
function isNamed({ name, template }: Omit<PreparedQueryContent, "id">): boolean {
	return name !== "" || template.type !== "";
}

/** Tokens that may change access control see every query, as in Consul. */
function mayRead(by: Requester, { name }: PreparedQueryRecord): boolean {
	return by.may(queryRead, name) || by.may(aclWrite, "");
}

function requireName(by: Requester, query: Omit<PreparedQueryContent, "id">): void {
	if (isNamed(query)) by.require(queryWrite, query.name);
}

/** Requires the permission for the query that has this ID now. */
function requirePresent(by: Requester, id: string): void {
	const present = by.parts.state.preparedQuery(id).value;
	if (present !== undefined) requireName(by, present);
}

/** Queries without a name are listed only for those who may read all secrets. */
function readableQueries(by: Requester, queries: Queries): View<Queries> {
	const readable = queries
		.filter((query) => (isNamed(query) ? mayRead(by, query) : by.may(aclWrite, "")))
		.map((query) => withoutToken(by, query));
	const isPartial = readable.length < queries.length || readable.some((query, at) => query !== queries[at]);
	return { value: isPartial ? Object.freeze(readable) : queries, isPartial };
}

type Queries = readonly PreparedQueryRecord[];
type Shown = Result<PreparedQueryRecord | undefined>;

/** A query without a name is shown to everybody who knows its ID. */
function shownQuery(by: Requester, result: Shown): Shown {
	const { value } = result;
	if (value === undefined) return result;
	// `disco acl explain` gives the last question as the reason for a refusal, so this one is asked again.
	if (isNamed(value) && !mayRead(by, value) && !by.may(queryRead, value.name)) {
		throw new DiscoError("PERMISSION_DENIED", "Permission denied");
	}
	return { ...result, value: withoutToken(by, value) };
}

function withoutToken(by: Requester, query: PreparedQueryRecord): PreparedQueryRecord {
	return query.token === "" || by.may(aclWrite, "") ? query : Object.freeze({ ...query, token: hiddenToken });
}

/**
 * Returns the function that selects the instances that an execution may use, and one that says whether it left out any. The query's own token
 * counts instead of the requester's, which may then be unknown.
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
