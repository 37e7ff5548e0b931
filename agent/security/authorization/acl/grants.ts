import type { AclGrants } from "../../../state/index.ts";
import { isIdentityName, isPrefixName, policyTemplates } from "../../policy/index.ts";
import { aclInvalid } from "./errors.ts";

type Identities = Omit<AclGrants, "policies">;

/** Validates the identities and templates of a token or role, and merges duplicates. */
export function validateIdentities(identities: Identities, owner: "token" | "role", isLocal: boolean): Identities {
	for (const { service, datacenters } of identities.serviceIdentities) {
		if (service === "") throw aclInvalid(`Service identity is missing the service name field on this ${owner}`);
		if (isLocal && datacenters.length > 0) {
			const name = JSON.stringify(service);
			throw aclInvalid(`Service identity ${name} cannot specify a list of datacenters on a local token`);
		}
		if (!isIdentityName(service)) throw aclInvalid(`Service identity ${JSON.stringify(service)} ${invalidName}`);
	}

	for (const { node, datacenter } of identities.nodeIdentities) {
		if (node === "") throw aclInvalid(`Node identity is missing the node name field on this ${owner}`);
		if (datacenter === "") throw aclInvalid(`Node identity is missing the datacenter field on this ${owner}`);
		if (!isIdentityName(node)) throw aclInvalid(`Node identity ${invalidName}`);
	}

	for (const { template, name } of identities.templatedPolicies) requireTemplate(template, name, owner);

	return {
		serviceIdentities: mergeServiceIdentities(identities.serviceIdentities),
		nodeIdentities: unique(identities.nodeIdentities),
		templatedPolicies: unique(identities.templatedPolicies),
	};
}

const invalidName = "has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed";

function requireTemplate(template: string, name: string, owner: "token" | "role"): void {
	if (template === "") throw aclInvalid(`templated policy is missing the template name field on this ${owner}`);

	const quoted = JSON.stringify(template);
	const found = policyTemplates.find((each) => each.name === template);
	if (found === undefined) throw aclInvalid(`no such ACL templated policy with Name ${quoted}`);

	if (found.takesPrefix === true) {
		if (isPrefixName(name)) return;
		const expected = "a prefix such as service/api/prod, of up to 256 letters, digits and the characters _.-/";
		throw aclInvalid(`validation error for templated policy ${quoted}: the variable Name must be ${expected}`);
	}
	if (found.needsName && !isIdentityName(name)) {
		throw aclInvalid(`validation error for templated policy ${quoted}: the variable Name ${invalidName}`);
	}
	if (!found.needsName && name !== "") {
		throw aclInvalid(`validation error for templated policy ${quoted}: it has no variables`);
	}
}

/**
 * Merges identities of the same service by combining their datacenters. An empty list of datacenters means all of them,
 * so if one of the identities has an empty list, so does the result.
 */
function mergeServiceIdentities(identities: AclGrants["serviceIdentities"]): AclGrants["serviceIdentities"] {
	const merged = new Map<string, ReadonlySet<string>>();
	for (const { service, datacenters } of identities) {
		const known = merged.get(service);
		const isEverywhere = datacenters.length === 0 || known?.size === 0;
		merged.set(service, new Set(isEverywhere ? [] : [...(known ?? []), ...datacenters]));
	}
	return [...merged].map(([service, datacenters]) => ({ service, datacenters: [...datacenters].sort() }));
}

function unique<Item>(items: readonly Item[]): readonly Item[] {
	return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
