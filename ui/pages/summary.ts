import type { State } from "../health.ts";
import { countInState } from "../situation.ts";
import { pluralize } from "../words.ts";

/** Returns the sentence below the heading of a list: `1 of 9 routes is down, and 3 are degraded.` */
export function summarizeStates(rows: readonly { readonly state: State }[], noun: string): string {
	if (rows.length === 0) return "";

	const [down, degraded] = [countInState(rows, "critical"), countInState(rows, "warning")];
	const beVerb = (number: number) => (number === 1 ? "is" : "are");
	const total = pluralize(rows.length, noun);

	if (down === 0 && degraded === 0) return `${total} ${beVerb(rows.length)} listed.`;
	if (down === 0) return `${degraded} of ${total} ${beVerb(degraded)} degraded.`;

	const degradedClause = degraded === 0 ? "" : `, and ${degraded} ${beVerb(degraded)} degraded`;
	return `${down} of ${total} ${beVerb(down)} down${degradedClause}.`;
}
