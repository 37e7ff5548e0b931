import { isIdentityName, isPolicyName, isRoleName, policyTemplates } from "../../../policy/index.ts";
import { aclInvalid } from "../errors.ts";

export const bindTypes = ["service", "node", "role", "policy", "templated-policy"] as const;
export type BindType = (typeof bindTypes)[number];

/**
 * Replaces `${value.NAME}` in a binding rule's name template with the claim's value. The value is converted to lower
 * case, because identity names cannot contain capitals. `$${` is an escaped `${`. Fails with `ACL_INVALID` for an
 * unknown variable or a missing `}`.
 */
export function interpolateBindName(template: string, values: ReadonlyMap<string, string>): string {
	let filled = "";
	let at = 0;

	while (at < template.length) {
		const start = template.indexOf("${", at);
		if (start === -1) break;
		if (template[start - 1] === "$") {
			filled += `${template.slice(at, start - 1)}\${`;
			at = start + 2;
			continue;
		}

		const end = template.indexOf("}", start);
		if (end === -1) {
			throw aclInvalid(`parse error at 1:${template.length + 1}: expected "}" but found end of string`);
		}

		const variable = template.slice(start + 2, end).trim();
		const value = variable.startsWith("value.") ? values.get(variable.slice("value.".length)) : undefined;
		if (value === undefined) throw aclInvalid(`1:${start + 3}: unknown variable accessed: ${variable}`);

		filled += template.slice(at, start) + value.toLowerCase();
		at = end + 1;
	}

	return filled + template.slice(at);
}

/** Returns whether a binding rule of this type can bind to the name. */
export function isBindName(type: BindType, name: string): boolean {
	switch (type) {
		case "service":
		case "node":
			return isIdentityName(name);
		case "role":
			return isRoleName(name);
		case "policy":
			return isPolicyName(name);
		case "templated-policy":
			return policyTemplates.some((template) => template.name === name);
	}
}
