import { hideSecretFields } from "../status/hide-secrets.ts";

/**
 * Returns the command line with its secrets hidden, or undefined if it contains none. The caller uses it as the process
 * title, because all users of the machine can see a running command's arguments in the process list.
 */
export function titleWithoutSecrets(words: readonly string[]): string | undefined {
	// Hide the values of secret options and of `edge set`, and join tokens.
	const setsVariables = words.some((word, position) => word === "edge" && words[position + 1] === "set");
	const hidden = (hideSecretFields(words) as readonly string[])
		.map((word) => word.replace(/(disco-join-\d+-)[\w-]+/, "$1<hidden>"))
		.map((word) => (setsVariables ? word.replace(/^(\w+=).+/s, "$1<hidden>") : word));

	// In `set-agent-token TYPE TOKEN`, the secret is a positional argument. Options can appear before and after it, so
	// hide every word that follows TYPE.
	const commandIndex = words.indexOf("set-agent-token");
	const typeIndex = words.findIndex((word, position) => position > commandIndex && !word.startsWith("-"));
	const setsToken = commandIndex >= 0 && typeIndex >= 0;
	const redacted = hidden.map((word, position) => (setsToken && position > typeIndex ? hideUnlessFile(word) : word));

	return redacted.every((word, position) => word === words[position]) ? undefined : redacted.join(" ");
}

/** Hides a word, unless it is `@FILE` or `-`, which are not secret. */
function hideUnlessFile(word: string): string {
	return word === "-" || word.startsWith("@") ? word : "<hidden>";
}
