import { errorMessage } from "../../lib/errors.ts";

/** The next step for errors that any command may get, by the words in their text. The first match counts. */
const advice: readonly (readonly [pattern: RegExp, text: string])[] = [
	[/No cluster leader/, "disco status shows why, and what to do"],
	[
		/ 400 to \w+ \/v1\/kv\/\S*%(?:[01][\da-f]|7f)/i,
		"agents refuse keys with tabs, line breaks and other control characters",
	],
	[/No path to datacenter/, "disco catalog datacenters lists the known ones"],
	[/bootstrap no longer allowed/, "disco acl bootstrap -h says what to do if all management tokens are lost"],
	[/wasn't created via login/, "disco acl token delete deletes other tokens"],
	[/shows what the token needs/, "on a server of a secure cluster, disco login -server gets a management token"],
	// The client's error already has advice if the agent names the missing permission.
	[
		/Permission denied(?!.*; (?:disco acl explain|the request had))/s,
		"give a token that may do this with -token, or see disco login -h",
	],
];

/** Returns an error's text, with the next step if the text does not have one yet. */
export function adviceFor(error: unknown): string {
	// Go programs print a single error as a list, too.
	const text = errorMessage(error).replace(/1 error occurred:\s+\* /, "");
	const [, next] = advice.find(([pattern]) => pattern.test(text)) ?? [];
	return next === undefined || text.includes(next) ? text : `${text}; ${next}`;
}
