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
	let result = "";
	let position = 0;

	while (position < template.length) {
		const start = template.indexOf("${", position);
		if (start === -1) break;
		if (template[start - 1] === "$") {
			result += `${template.slice(position, start - 1)}\${`;
			position = start + 2;
			continue;
		}

		const end = template.indexOf("}", start);
		if (end === -1) {
			throw aclInvalid(`parse error at 1:${template.length + 1}: expected "}" but found end of string`);
		}

		const variable = template.slice(start + 2, end).trim();
		const value = variable.startsWith("value.") ? values.get(variable.slice("value.".length)) : undefined;
		if (value === undefined) throw aclInvalid(`1:${start + 3}: unknown variable accessed: ${variable}`);

		result += template.slice(position, start) + value.toLowerCase();
		position = end + 1;
	}

	return result + template.slice(position);
}

/** Returns whether a binding rule of this type can bind to the name. */
export function isValidBindName(type: BindType, name: string): boolean {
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
