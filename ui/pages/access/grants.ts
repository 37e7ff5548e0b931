import type { AclExplainRequest } from "../../../protocol/api/index.ts";
import type { AclObject, Editable, Kind } from "../../api/access.ts";
import { type Field, splitList, type Values } from "../../components/fields.ts";

/** Returns the form fields for a token, policy or role. */
export function buildFields(kind: Kind, { object, policies, roles }: Editable): readonly Field[] {
	const { Name: name, Description: description, Rules: rules, Datacenters: datacenters } = object ?? {};
	const isNew = object === undefined;
	const descriptionField: Field = { name: "description", label: "Description", initial: description };

	if (kind === "policy") {
		return [
			{ name: "name", label: "Name", initial: name, isRequired: true },
			descriptionField,
			{
				name: "rules",
				label: "Rules",
				kind: "lines",
				initial: rules,
				hint: 'For example: service "web" { policy = "write" }',
			},
			{
				name: "datacenters",
				label: "Only in these datacenters",
				initial: datacenters?.join(", "),
				hint: "Comma-separated. Leave empty for all.",
			},
		];
	}

	const nodes = object?.NodeIdentities?.map(({ NodeName: node, Datacenter: datacenter }) => `${node}:${datacenter}`);
	const grantFields: readonly Field[] = [
		{
			name: "policies",
			label: "Policies",
			kind: "set",
			options: sortedNames(policies),
			initial: joinNames(object?.Policies),
		},
		{
			name: "services",
			label: "Services it may register",
			initial: object?.ServiceIdentities?.map(({ ServiceName: service }) => service).join(", "),
			hint: "Comma-separated names. Also grants permission to discover all services.",
		},
		{
			name: "nodes",
			label: "Nodes it may register",
			initial: nodes?.join(", "),
			hint: "Comma-separated NODE:DATACENTER pairs. A node's agent needs this.",
		},
	];

	if (kind === "role")
		return [{ name: "name", label: "Name", initial: name, isRequired: true }, descriptionField, ...grantFields];

	const tokenFields: readonly Field[] = [
		descriptionField,
		{ name: "roles", label: "Roles", kind: "set", options: sortedNames(roles), initial: joinNames(object?.Roles) },
		...grantFields,
	];
	if (!isNew) return tokenFields;

	// The expiry and the scope of a token can be set only when it is created.
	return [
		...tokenFields,
		{ name: "ttl", label: "Expires after", hint: "From 1m to 24h. Default: never." },
		{ name: "local", label: "Only valid in this datacenter", kind: "check" },
	];
}

/** Builds the ACL object from the form's values. Settings that the form does not cover are preserved. */
export function buildAclObject(kind: Kind, values: Values, object: AclObject | undefined): object {
	const { name = "", description = "", rules = "", ttl = "" } = values;
	const common = { ...object, Description: description };
	if (kind === "policy") {
		return { ...common, Name: name.trim(), Rules: rules, Datacenters: splitList(values["datacenters"]) };
	}

	// The form shows only the names of service identities, so reuse the existing ones to keep their other settings.
	const existingIdentities = new Map(object?.ServiceIdentities?.map((each) => [each.ServiceName, each]));
	const grantFields = {
		Policies: parseLinks(values["policies"]),
		ServiceIdentities: splitList(values["services"]).map(
			(service) => existingIdentities.get(service) ?? { ServiceName: service },
		),
		NodeIdentities: splitList(values["nodes"]).map((text) => {
			// Split at the last colon, because a node name may contain colons.
			const [node, datacenter = ""] = text.split(/:(?=[^:]*$)/);
			return { NodeName: node, Datacenter: datacenter };
		}),
	};

	if (kind === "role") return { ...common, ...grantFields, Name: name.trim() };
	return {
		...common,
		...grantFields,
		Roles: parseLinks(values["roles"]),
		...(ttl.trim() === "" ? {} : { ExpirationTTL: withoutDays(ttl.trim()) }),
		...(object === undefined ? { Local: Boolean(values["local"]) } : {}),
	};
}

/** The API's durations have no unit for days. */
function withoutDays(duration: string): string {
	return duration.replace(/^([\d.]+)d/, (_, days: string) => `${Number(days) * 24}h`);
}

type Links = AclObject["Policies"];

function sortedNames(links: Links): readonly string[] {
	return (links ?? []).flatMap(({ Name: name }) => name ?? []).toSorted();
}

function joinNames(links: Links): string {
	return sortedNames(links).join(",");
}

function parseLinks(text: string | undefined) {
	return splitList(text).map((name) => ({ Name: name }));
}

/** Describes the permissions of a token or role: `policy base, web; service api`. */
export function describeGrants(object: AclObject): string {
	const groups = {
		role: sortedNames(object.Roles),
		policy: sortedNames(object.Policies),
		service: object.ServiceIdentities?.map(({ ServiceName: name }) => name) ?? [],
		node: object.NodeIdentities?.map(({ NodeName: name }) => name) ?? [],
		"built-in policy": object.TemplatedPolicies?.map(({ TemplateName: name }) => name) ?? [],
	};

	return Object.entries(groups)
		.filter(([, names]) => names.length > 0)
		.map(([kind, names]) => `${kind} ${names.join(", ")}`)
		.join("; ");
}

/**
 * Parses the user's input as `disco acl explain` does. The input is either an HTTP request (`PUT /v1/kv/a`), or a list
 * of permissions, each optionally followed by a name (`key:write a operator:read`).
 */
export function parseExplainRequest(text: string): AclExplainRequest {
	const words = text.trim().split(/\s+/);
	const [method = "", path = ""] = words;
	const isHttpRequest = /^[a-z]+$/i.test(method) && /^(?:https?:\/)?\//i.test(path);
	if (isHttpRequest) return { Method: method.toUpperCase(), Path: path };

	const permissions: { Permission: string; Name?: string }[] = [];
	for (const word of words) {
		const last = permissions.at(-1);
		// A word starts a new permission if it looks like one, or if no permission is waiting for a name.
		if (last === undefined || last.Name !== undefined || /^[a-z]+:(?:read|write|list|write-prefix)$/.test(word)) {
			permissions.push({ Permission: word });
		} else last.Name = word;
	}

	return { Permissions: permissions };
}
