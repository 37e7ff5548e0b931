import type { AclGrants, AclLink } from "../../../client/index.ts";

/** Formats the policies, roles, identities and templated policies of a token or role. Empty sections are omitted. */
export function formatGrants(grants: AclGrants & { readonly Roles?: readonly AclLink[] }): string {
	return [
		formatSection("Policies", grants.Policies, formatLink),
		formatSection("Roles", grants.Roles, formatLink),
		formatSection(
			"Service Identities",
			grants.ServiceIdentities,
			({ ServiceName: name, Datacenters: datacenters }) => `${name} (Datacenters: ${formatDatacenters(datacenters)})`,
		),
		formatSection(
			"Node Identities",
			grants.NodeIdentities,
			({ NodeName: name, Datacenter: datacenter }) => `${name} (Datacenter: ${datacenter})`,
		),
		formatSection("Templated Policies", grants.TemplatedPolicies, (policy) => {
			const name = policy.TemplateVariables?.Name;
			const variable = name === undefined ? "" : `Name: ${name}, `;
			return `${policy.TemplateName} (${variable}Datacenters: ${formatDatacenters(policy.Datacenters)})`;
		}),
	].join("");
}

/** Returns the names of the datacenters, or `all` if the list is empty or missing. */
export function formatDatacenters(datacenters: readonly string[] | null | undefined): string {
	return datacenters === undefined || datacenters === null || datacenters.length === 0 ? "all" : datacenters.join(", ");
}

function formatSection<Item>(title: string, items: readonly Item[] | undefined, text: (item: Item) => string): string {
	if (items === undefined || items.length === 0) return "";
	return `${title}:\n${items.map((item) => `   ${text(item)}\n`).join("")}`;
}

function formatLink({ ID: id = "", Name: name = "" }: AclLink): string {
	return `${id} - ${name}`;
}
