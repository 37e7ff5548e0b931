import { hasName, type NamedNeed, permissionNames } from "../../../agent/security/policy/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nearest } from "../../../lib/text/nearest.ts";

/**
 * Parses the permissions to check (the "needs") from arguments such as `key:write app/db operator:read`. Most
 * permissions are followed by a name, such as a key or a service; those for `acl`, `keyring` and `operator` are not.
 */
export function parseNeeds(words: readonly string[]): readonly NamedNeed[] {
	const needs: NamedNeed[] = [];
	for (let at = 0; at < words.length; at++) {
		const typed = words[at] as string;
		const permission = permissionNames.get(typed);
		if (permission === undefined) throw unknownPermission(typed, needs.at(-1));

		const name = hasName(permission) ? words[++at] : "";
		if (name === undefined) {
			throw new DiscoError("ARGUMENT_INVALID", `${typed} needs a name, as in ${typed} web`);
		}
		needs.push({ permissionName: typed, permission, name });
	}

	if (needs.length === 0) {
		throw new DiscoError(
			"ARGUMENT_INVALID",
			"nothing to evaluate: specify a PERMISSION and a NAME, as in key:write app/db",
		);
	}
	return needs;
}

/** Returns whether each word that begins with a dash is the name after a permission, and therefore not an option. */
export function hasDashesOnlyInNames(words: readonly string[]): boolean {
	return words.every((word, at) => {
		const before = permissionNames.get(words[at - 1] ?? "");
		return !word.startsWith("-") || (before !== undefined && hasName(before));
	});
}

function unknownPermission(word: string, before: NamedNeed | undefined): DiscoError {
	if (word.startsWith("-")) {
		return new DiscoError("ARGUMENT_INVALID", `"${word}" is misplaced: options come before the permissions`);
	}

	const suggestion = nearest(word, permissionNames.keys());
	const advice = suggestion === undefined ? "" : `; did you mean ${suggestion}?`;
	const previous =
		before === undefined ? "" : ` (after ${before.permissionName}${hasName(before.permission) ? " and its name" : ""})`;
	return new DiscoError(
		"ARGUMENT_INVALID",
		`"${word}"${previous} is not a permission such as key:write, service:read or operator:read${advice}`,
	);
}
