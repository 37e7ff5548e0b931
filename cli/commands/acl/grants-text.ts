import type { AclGrants, AclLink } from "../../../client/index.ts";

/** Formats the policies, roles, identities and templated policies of a token or role. Empty sections are omitted. */
export function grantsText(grants: AclGrants & { readonly Roles?: readonly AclLink[] }): string {
	return [
		section("Policies", grants.Policies, linkText),
		section("Roles", grants.Roles, linkText),
		section(
			"Service Identities",
			grants.ServiceIdentities,
			({ ServiceName: name, Datacenters: datacenters }) => `${name} (Datacenters: ${datacentersText(datacenters)})`,
		),
		section(
			"Node Identities",
			grants.NodeIdentities,
			({ NodeName: name, Datacenter: datacenter }) => `${name} (Datacenter: ${datacenter})`,
		),
		section("Templated Policies", grants.TemplatedPolicies, (policy) => {
			const name = policy.TemplateVariables?.Name;
			const variable = name === undefined ? "" : `Name: ${name}, `;
			return `${policy.TemplateName} (${variable}Datacenters: ${datacentersText(policy.Datacenters)})`;
		}),
	].join("");
}

/** Returns the names of the datacenters, or `all` if the list is empty or missing. */
export function datacentersText(datacenters: readonly string[] | null | undefined): string {
	return datacenters === undefined || datacenters === null || datacenters.length === 0 ? "all" : datacenters.join(", ");
}

function section<Item>(title: string, items: readonly Item[] | undefined, text: (item: Item) => string): string {
	if (items === undefined || items.length === 0) return "";
	return `${title}:\n${items.map((item) => `   ${text(item)}\n`).join("")}`;
}

function linkText({ ID: id = "", Name: name = "" }: AclLink): string {
	return `${id} - ${name}`;
}
