import { boolean, integer, listOf, objectOf, text } from "../../../lib/json/index.ts";
import { type DomainsReport, domainStates } from "../../../protocol/api/index.ts";

// Decodes the report on the services' domains in a balancer's announcement.

/** Unknown fields are ignored, because a newer balancer may send more. */
const lenient = { ignoreUnknown: true };

const groupBody = objectOf({ Service: text, State: text, Problem: text, Names: listOf(text) }, lenient);

export const domainsBody = objectOf({ Index: integer, Groups: listOf(groupBody), IsTruncated: boolean }, lenient);

/** Fills in defaults for missing fields. `truncate` shortens strings that are too long. */
export function toDomainsReport(
	{ Index = 0, Groups = [], IsTruncated }: ReturnType<typeof domainsBody>,
	truncate: (text: string | undefined) => string,
): DomainsReport {
	const groups = Groups.map(({ Service, State, Problem, Names = [] }) => ({
		Service: truncate(Service),
		State: domainStates.find((state) => state === State) ?? "unknown",
		Problem: truncate(Problem),
		Names: Names.map(truncate),
	}));
	return { Index, Groups: groups, ...(IsTruncated && { IsTruncated }) };
}
