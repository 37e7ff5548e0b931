import { dependencyKinds, descendants, directChildren, type KeyPairRecord } from "../dependencies/index.ts";
import { Advice, EmptyList, UnknownField } from "../gotmpl/index.ts";
import type { Lookup, Rendering } from "../runner/index.ts";
import { fieldAdvice } from "./field-advice.ts";

/** The data of the execution that has failed. */
interface Execution {
	readonly used: Rendering["used"];
	readonly lookup: Lookup;
}

/** Returns what the causes of an error say about correcting it, each part beginning with a semicolon. */
export function collectAdvice(error: Error, execution?: Execution): string {
	let advice = "";
	for (let { cause } = error; cause instanceof Error; { cause } = cause) {
		if (cause instanceof Advice) advice += `; ${cause.message}`;
		if (cause instanceof UnknownField) advice += `; ${fieldAdvice(cause.field, cause.known)}`;
		if (cause instanceof EmptyList) {
			const origin = execution === undefined ? "" : describeOrigin(cause.list, execution);
			advice += `; the list is empty${origin}; put this inside an if that tests the list`;
		}
	}
	return advice;
}

/** Names the query that has returned an empty list. */
function describeOrigin(list: unknown, { used, lookup }: Execution): string {
	// The argument of a query may be derived from a secret in a way that cannot be recognized.
	const usesSecret = used.some((each) => (each.secret ?? lookup(each)?.secrets) !== undefined);
	const lists = used.flatMap((dependency) => {
		const value = lookup(dependency)?.value;
		if (!Array.isArray(value)) return [];

		const isPairs = dependencyKinds[dependency.kind].value === "pairs";
		const pairs = value as readonly KeyPairRecord[];
		return {
			id: usesSecret ? dependency.kind : dependency.id,
			value,
			views: isPairs ? [directChildren(pairs), descendants(pairs)] : [value],
		};
	});

	const origin = lists.find(({ views }) => views.some((view) => view === list));
	if (origin !== undefined) return `, because ${origin.id} has no results`;

	// A function such as `entriesFor` returns a list of its own.
	const last = lists.at(-1);
	return last?.value.length === 0 ? `, and the last query, ${last.id}, has no results` : "";
}
