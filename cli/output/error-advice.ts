import { explainTokenText, missingTokenText } from "../../lib/api/matched-texts.ts";
import { errorMessage } from "../../lib/errors.ts";

/** Advice for errors that any command can run into, matched by the error's text. The first match wins. */
const adviceByPattern: readonly (readonly [pattern: RegExp, text: string])[] = [
	[/No cluster leader/, "run disco status to see why, and what to do"],
	// Matches a 400 response for a KV path that contains a percent-encoded control character.
	[
		/ 400 to \w+ \/v1\/kv\/\S*%(?:[01][\da-f]|7f)/i,
		"agents reject keys with tabs, line breaks or other control characters",
	],
	[/No path to datacenter/, "run disco catalog datacenters to list the known datacenters"],
	[/bootstrap no longer allowed/, "see disco acl bootstrap -h for what to do if all management tokens are lost"],
	[/wasn't created via login/, "use disco acl token delete to delete such a token"],
	[new RegExp(explainTokenText), "on a server of a secure cluster, run disco login -server to get a management token"],
	// Do not match if the client has already added its own advice, which it does when the agent reports which permission
	// is missing.
	[
		new RegExp(`Permission denied(?!.*; (?:${explainTokenText}|${missingTokenText}))`, "s"),
		"pass a token that has this permission with -token, or see disco login -h",
	],
];

/** Returns an error's message, followed by advice unless the message already includes it. */
export function messageWithAdvice(error: unknown): string {
	// Go programs format even a single error as a list, so strip the list's heading.
	const text = errorMessage(error).replace(/1 error occurred:\s+\* /, "");
	const [, matchingAdvice] = adviceByPattern.find(([pattern]) => pattern.test(text)) ?? [];
	return matchingAdvice === undefined || text.includes(matchingAdvice) ? text : `${text}; ${matchingAdvice}`;
}
