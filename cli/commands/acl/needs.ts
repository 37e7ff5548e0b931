import { isNamedPermission, type NamedNeed, permissionNames } from "../../../agent/security/policy/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nearest } from "../../../lib/text/nearest.ts";

/**
 * Parses the permissions to check (the "needs") from arguments such as `key:write app/db operator:read`. Most
 * permissions are followed by a name, such as a key or a service; those for `acl`, `keyring` and `operator` are not.
 */
export function parseNeeds(words: readonly string[]): readonly NamedNeed[] {
	const needs: NamedNeed[] = [];
	for (let index = 0; index < words.length; index++) {
		const permissionText = words[index] as string;
		const permission = permissionNames.get(permissionText);
		if (permission === undefined) throw unknownPermissionError(permissionText, needs.at(-1));

		const name = isNamedPermission(permission) ? words[++index] : "";
		if (name === undefined) {
			throw new DiscoError("ARGUMENT_INVALID", `${permissionText} needs a name, as in ${permissionText} web`);
		}
		needs.push({ permissionName: permissionText, permission, name });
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
	return words.every((word, index) => {
		const preceding = permissionNames.get(words[index - 1] ?? "");
		return !word.startsWith("-") || (preceding !== undefined && isNamedPermission(preceding));
	});
}

function unknownPermissionError(word: string, preceding: NamedNeed | undefined): DiscoError {
	if (word.startsWith("-")) {
		return new DiscoError("ARGUMENT_INVALID", `"${word}" is misplaced: options come before the permissions`);
	}

	const suggestion = nearest(word, permissionNames.keys());
	const advice = suggestion === undefined ? "" : `; did you mean ${suggestion}?`;
	const position =
		preceding === undefined
			? ""
			: ` (after ${preceding.permissionName}${isNamedPermission(preceding.permission) ? " and its name" : ""})`;
	return new DiscoError(
		"ARGUMENT_INVALID",
		`"${word}"${position} is not a permission such as key:write, service:read or operator:read${advice}`,
	);
}
