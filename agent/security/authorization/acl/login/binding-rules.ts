import { uuid } from "../../../../../lib/env/index.ts";
import { errorMessage } from "../../../../../lib/errors.ts";
import type { AclEndpoints } from "../../../../endpoints/index.ts";
import type { AclAuthMethodRecord, AclBindingRuleContent } from "../../../../state/index.ts";
import type { AclContext } from "../context.ts";
import { aclInvalid } from "../errors.ts";
import { isUuid, requireValidAclId } from "../ids.ts";
import { requireWritten } from "../policies.ts";
import type { Validator } from "./auth-methods.ts";
import { type BindType, bindTypes, interpolateBindName, isValidBindName } from "./bind-name.ts";

/** Returns the endpoints for binding rules. */
export function bindingRuleEndpoints(
	{ server, tables, change, random, settings }: AclContext,
	getValidator: (method: AclAuthMethodRecord) => Validator,
): Pick<AclEndpoints, "bindingRule" | "bindingRules" | "setBindingRule" | "deleteBindingRule"> {
	/** Fills in the ID of a new rule, or the auth method of an existing one. */
	function completeRule(rule: AclBindingRuleContent): AclBindingRuleContent {
		if (rule.id === "") return { ...rule, id: uuid(random) };

		if (!isUuid(rule.id)) throw aclInvalid("Binding Rule ID invalid UUID");
		const previous = tables().bindingRules.get(rule.id).value;
		if (previous === undefined) throw aclInvalid(`cannot find binding rule ${rule.id}`);
		if (rule.authMethod !== "" && rule.authMethod !== previous.authMethod) {
			throw aclInvalid("the AuthMethod field of an Binding Rule is immutable");
		}
		return { ...rule, authMethod: previous.authMethod };
	}

	function requireValid(rule: AclBindingRuleContent): void {
		const { authMethod, selector, bindType, bindName } = rule;
		if (authMethod === "") throw aclInvalid("Invalid Binding Rule: no AuthMethod is set");
		const method = tables().authMethods.get(authMethod).value;
		if (method === undefined) throw aclInvalid(`cannot find auth method with name ${JSON.stringify(authMethod)}`);

		try {
			if (selector !== "") settings.selectorFilter(selector);
		} catch (error) {
			throw aclInvalid(`invalid Binding Rule: Selector is invalid: ${errorMessage(error)}`);
		}

		if (bindType === "") throw aclInvalid("Invalid Binding Rule: no BindType is set");
		if (bindName === "") throw aclInvalid("Invalid Binding Rule: no BindName is set");
		const type = bindTypes.find((each) => each === bindType);
		if (type === undefined) throw aclInvalid(`Invalid Binding Rule: unknown BindType ${JSON.stringify(bindType)}`);

		// The actual claims are known only at login, so check the name templates with a placeholder for each one.
		const names = [...getValidator(method).config.claimMappings.values()];
		requireValidBindNames(type, rule, new Map(names.map((name) => [name, "fake"])));
	}

	return {
		async bindingRule(id, options) {
			requireValidAclId(id, "binding rule");
			return server.read(options, (watchSet) => tables().bindingRules.get(id, watchSet));
		},

		bindingRules: ({ authMethod }, options) =>
			server.read(options, (watchSet) =>
				authMethod === undefined
					? tables().bindingRules.list(watchSet)
					: tables().bindingRules.forAuthMethod(authMethod, watchSet),
			),

		async setBindingRule(input, options) {
			const bindingRule = completeRule(input);
			requireValid(bindingRule);
			await change(options, { kind: "binding-rule-set", bindingRule });
			return requireWritten(tables().bindingRules.get(bindingRule.id).value, "binding rule");
		},

		async deleteBindingRule(id, options) {
			requireValidAclId(id, "binding rule");
			if (tables().bindingRules.get(id).value !== undefined) {
				await change(options, { kind: "binding-rule-delete", id });
			}
		},
	};
}

/** Fails if the rule's names would be invalid regardless of a login's claims. */
function requireValidBindNames(type: BindType, rule: AclBindingRuleContent, values: ReadonlyMap<string, string>): void {
	let isValid: boolean;
	try {
		isValid = isValidBindName(type, interpolateBindName(rule.bindName, values));
		interpolateBindName(rule.bindVariable, values);
	} catch (error) {
		throw aclInvalid(`Invalid Binding Rule: invalid BindName: ${errorMessage(error)}`);
	}
	if (!isValid) throw aclInvalid("Invalid Binding Rule: invalid BindName");
}
