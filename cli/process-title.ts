import { hideSecretFields } from "../lib/api/verdict/hide-secrets.ts";

/**
 * Returns the command line without its secrets, or undefined if it has none. The process list shows it to all users of the machine as long as
 * the command runs.
 */
export function titleWithoutSecrets(words: readonly string[]): string | undefined {
	const hidden = (hideSecretFields(words) as readonly string[]).map((word) =>
		word.replace(/(disco-join-\d+-)[\w-]+/, "$1<hidden>"),
	);
	const at = words.indexOf("set-agent-token");
	// Its second argument is a secret without an option. Options may surround it, so all words after the first argument are hidden.
	const typeAt = words.findIndex((word, position) => position > at && !word.startsWith("-"));
	const shown = hidden.map((word, position) => (at >= 0 && typeAt >= 0 && position > typeAt ? secretless(word) : word));
	return shown.every((word, position) => word === words[position]) ? undefined : shown.join(" ");
}

/** Names of files and `-` are not secret. */
function secretless(word: string): string {
	return word === "-" || word.startsWith("@") ? word : "<hidden>";
}
