import { isHttpStatus } from "../../client/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { explainTokenText, missingTokenText, noLeaderText } from "../../protocol/api/matched-texts.ts";

/**
 * Advice for errors that any command can run into. The texts are Consul's, or shared with their writer. The first match
 * wins.
 */
const adviceByPattern: readonly (readonly [pattern: RegExp, text: string])[] = [
	[new RegExp(noLeaderText), "run disco status to see why, and what to do"],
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
	const matchingAdvice = isKeyWithControlCharacter(error)
		? "agents reject keys with tabs, line breaks or other control characters"
		: adviceByPattern.find(([pattern]) => pattern.test(text))?.[1];
	return matchingAdvice === undefined || text.includes(matchingAdvice) ? text : `${text}; ${matchingAdvice}`;
}

/** Returns whether an error is caused by a 400 response to a key with a percent-encoded control character. */
function isKeyWithControlCharacter(error: unknown): boolean {
	if (isHttpStatus(error, 400)) return /^\/v1\/kv\/.*%(?:[01][\da-f]|7f)/i.test(error.path);
	return error instanceof Error && isKeyWithControlCharacter(error.cause);
}
