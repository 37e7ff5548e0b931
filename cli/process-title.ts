import { hideSecretFields } from "../lib/api/verdict/hide-secrets.ts";

/**
 * Returns the command line with its secrets hidden, or undefined if it contains none. This matters because all users of
 * the machine can see the command line in the process list while the command runs.
 */
export function titleWithoutSecrets(words: readonly string[]): string | undefined {
	const hidden = (hideSecretFields(words) as readonly string[]).map((word) =>
		word.replace(/(disco-join-\d+-)[\w-]+/, "$1<hidden>"),
	);

	// The second argument of `set-agent-token` is a secret, but no option marks it. Options may surround it, so all words
	// after the first argument are hidden.
	const commandAt = words.indexOf("set-agent-token");
	const typeAt = words.findIndex((word, position) => position > commandAt && !word.startsWith("-"));
	const setsToken = commandAt >= 0 && typeAt >= 0;
	const redacted = hidden.map((word, position) => (setsToken && position > typeAt ? hideUnlessFile(word) : word));

	return redacted.every((word, position) => word === words[position]) ? undefined : redacted.join(" ");
}

/** Hides a word, unless it is `@FILE` or `-`, which are not secret. */
function hideUnlessFile(word: string): string {
	return word === "-" || word.startsWith("@") ? word : "<hidden>";
}
