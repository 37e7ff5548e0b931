import type { PreparedQuery } from "../../../protocol/api/index.ts";
import { type Field, splitList, type Values } from "../../components/fields.ts";

/** The only type of query template that exists. It matches all names that begin with the query's name. */
const templateType = "name_prefix_match";

/** Returns the form fields for a query. */
export function buildFields(query: PreparedQuery | undefined): readonly Field[] {
	const { Name: name, Service: service, DNS: dns, Template: template } = query ?? { Service: { Service: "" } };

	return [
		{ name: "name", label: "Name", initial: name, hint: "Clients look up NAME.query.consul, or this query's ID." },
		{ name: "service", label: "Service", initial: service.Service, isRequired: true },
		{ name: "tags", label: "Tags", initial: service.Tags?.join(", "), hint: "Required tags. !TAG excludes instances." },
		{
			name: "passing",
			label: "Only instances without warnings",
			kind: "check",
			initial: service.OnlyPassing ? "on" : "",
		},
		{
			name: "near",
			label: "Near",
			initial: service.Near,
			hint: "Sort by distance to a node, _agent or _ip (client).",
		},
		{
			name: "nearest",
			label: "Nearest datacenters to try",
			initial: String(service.Failover?.NearestN || ""),
			hint: "Number of other datacenters to try if this one has no healthy instance.",
		},
		{ name: "datacenters", label: "Then these datacenters", initial: service.Failover?.Datacenters?.join(", ") },
		{
			name: "ttl",
			label: "DNS TTL",
			initial: dns?.TTL,
			hint: "How long clients may cache the answer, such as 10s.",
		},
		{
			name: "template",
			label: "Match all names that begin with this name (template)",
			kind: "check",
			initial: template?.Type ? "on" : "",
		},
		{
			name: "regexp",
			label: "Regular expression of the template",
			initial: template?.Regexp,
			hint: `The other fields can use its groups: \${match(1)}.`,
		},
	];
}

/** Builds the query from the form's values. Settings that the form does not cover are preserved. */
export function buildQuery(values: Values, existing: PreparedQuery | undefined): PreparedQuery {
	const { name = "", service = "", near = "", ttl = "", regexp = "" } = values;
	const nearest = values["nearest"]?.trim() ?? "";
	if (!/^\d{0,4}$/.test(nearest)) throw new Error("The number of nearest datacenters must be a whole number.");

	const datacenters = splitList(values["datacenters"]);
	// Drop the existing list of datacenters, so that it is removed if the user has emptied the field.
	const { Datacenters: _, ...failover } = existing?.Service.Failover ?? {};

	return {
		...existing,
		Name: name.trim(),
		Service: {
			...existing?.Service,
			Service: service.trim(),
			Tags: splitList(values["tags"]),
			OnlyPassing: values["passing"] !== "",
			Near: near.trim(),
			Failover: {
				...failover,
				NearestN: Number(nearest),
				...(datacenters.length === 0 ? {} : { Datacenters: datacenters }),
			},
		},
		DNS: { TTL: ttl.trim() },
		Template: values["template"] === "" ? { Type: "" } : { ...existing?.Template, Type: templateType, Regexp: regexp },
	};
}
