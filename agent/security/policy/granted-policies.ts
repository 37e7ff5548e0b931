import { nodeIdentityRules, policyTemplates, serviceIdentityRules } from "./templates.ts";

/** Everything that a token and its roles grant. An empty list of datacenters means all datacenters. */
export interface Granted {
	readonly policies: readonly {
		readonly name: string;
		readonly rules: string;
		readonly datacenters: readonly string[];
	}[];
	readonly serviceIdentities: readonly { readonly service: string; readonly datacenters: readonly string[] }[];
	readonly nodeIdentities: readonly { readonly node: string; readonly datacenter: string }[];
	readonly templatedPolicies: readonly {
		readonly template: string;
		readonly name: string;
		readonly datacenters: readonly string[];
	}[];
}

/** A policy before it is parsed. */
export interface PolicyText {
	readonly name: string;
	readonly rules: string;
}

/**
 * Returns the policies that apply in a datacenter, including those generated from identities and templates. Unknown
 * templates, for example from newer versions, grant nothing.
 */
export function grantedPolicies(granted: Granted, datacenter: string): readonly PolicyText[] {
	const appliesHere = ({ datacenters }: { readonly datacenters: readonly string[] }) =>
		datacenters.length === 0 || datacenters.includes(datacenter);

	return [
		...granted.policies.filter(appliesHere).map(({ name, rules }) => ({ name, rules })),
		...granted.serviceIdentities
			.filter(appliesHere)
			.map(({ service }) => ({ name: `service identity ${service}`, rules: serviceIdentityRules(service) })),
		...granted.nodeIdentities
			.filter((identity) => identity.datacenter === datacenter)
			.map(({ node }) => ({ name: `node identity ${node}`, rules: nodeIdentityRules(node) })),
		...granted.templatedPolicies.filter(appliesHere).flatMap(({ template, name }) => {
			const found = policyTemplates.find((each) => each.name === template);
			return found === undefined ? [] : [{ name: `${template} ${name}`.trimEnd(), rules: found.rules(name) }];
		}),
	];
}
