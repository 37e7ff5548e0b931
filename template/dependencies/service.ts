import { DiscoError } from "../../lib/errors.ts";
import { compareUtf8 } from "../../lib/json/index.ts";
import { isMaintenanceCheck, type ServiceEntry, type Use } from "../../protocol/api/index.ts";
import { toCheckRecord } from "./check.ts";
import { type Dependency, toFetched, withDatacenter } from "./dependency.ts";
import { sortedStrings } from "./order.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";
import type { ServiceInstanceRecord, ServiceStatus } from "./records.ts";

const grammar = buildGrammar(
	argumentSyntax.tag,
	argumentSyntax.serviceName,
	argumentSyntax.query,
	argumentSyntax.datacenter,
	argumentSyntax.near,
	argumentSyntax.filter,
);

const validStatuses: readonly string[] = ["any", "passing", "warning", "critical", "maintenance"];

/**
 * Reads the instances of a service in the requested states (passing, unless the filter says otherwise), sorted by node
 * and ID, or by round-trip time with `~NEAR`. Error: `DEPENDENCY_FORMAT`.
 */
export function serviceDependency(text: string): Dependency {
	return healthDependency("service", text);
}

/**
 * Like `serviceDependency`, but reads the service's proxies in a service mesh; the list is empty if there is no mesh.
 * Error: `DEPENDENCY_FORMAT`.
 */
export function connectDependency(text: string): Dependency {
	return healthDependency("connect", text);
}

/**
 * Reads the instances of a service whose name is taken literally, so it can contain any characters. The text has the
 * form `STATUSES|NAME`, such as `passing,warning|shop.api`.
 */
export function namedServiceDependency(text: string): Dependency {
	const separatorAt = text.indexOf("|");
	return queryDependency("service", {
		name: text.slice(separatorAt + 1),
		statuses: parseFilter(text.slice(0, separatorAt), text),
	});
}

/** Matches strings for which Go's `unicode.IsPrint` is true. Agents reject a path with other characters. */
const printablePattern = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;
/** A longer name may not fit into the first line of a request. */
const nameLengthMax = 1_000;

/** Returns why no request can ask for the service with this name, or undefined if one can. */
export function findNameProblem(name: string): string | undefined {
	if (name === "." || name === "..") return "its name cannot be a part of a URL's path";
	if (name.length > nameLengthMax) return `its name is longer than ${nameLengthMax} characters`;
	return printablePattern.test(name)
		? undefined
		: "its name has invisible characters, and agents reject lookups of such names";
}

/** Returns whether the text has consul-template's form `[TAG.]NAME...`. */
export function isServiceText(text: string): boolean {
	return grammar.test(text);
}

/**
 * Parses `[TAG.]NAME[@DATACENTER][~NEAR][|FILTER]` by matching it against the datacenter's list of services, so that a
 * name can contain any characters. If several names match, the longest is used. Returns undefined if the list has no
 * such service. Error: `DEPENDENCY_FORMAT`.
 */
export function listedServiceDependency(
	text: string,
	servicesIn: (datacenter: string | undefined) => readonly { readonly Name: string }[] | undefined,
): Dependency | undefined {
	const isListed = (datacenter: string | undefined, name: string) =>
		servicesIn(datacenter)?.some(({ Name }) => Name === name) === true;
	if (isListed(undefined, text)) return queryDependency("service", { name: text, statuses: ["passing"] });

	const parts = /^(.*?)(?:@([\w.-]+))?(?:~([\w.-]+))?(?:\|([\w,]+))?$/s.exec(text);
	if (parts === null) return undefined;
	const [, tagAndName = "", datacenter, near, filter] = parts;

	// Tries the longest name first, then moves one dot-separated part at a time from the name to the tag. For `a.b.c`, it
	// tries the name `a.b.c`, then `b.c` with the tag `a`, then `c` with the tag `a.b`.
	for (let start = 0; ; ) {
		const name = tagAndName.slice(start);
		if (isListed(datacenter, name)) {
			const tag = start === 0 ? undefined : tagAndName.slice(0, start - 1);
			return queryDependency("service", { tag, name, datacenter, near, statuses: parseFilter(filter, text) });
		}
		const dot = tagAndName.indexOf(".", start);
		if (dot < 0) return undefined;
		start = dot + 1;
	}
}

function healthDependency(kind: "service" | "connect", text: string): Dependency {
	return queryDependency(kind, parseServiceQuery(text));
}

function queryDependency(kind: "service" | "connect", query: ServiceQuery): Dependency {
	return {
		kind: `health.${kind}`,
		id: dependencyId(`health.${kind}`, formatQuery(query)),
		use: query.datacenter === undefined ? toUse(query) : undefined,
		async fetch({ client }, options) {
			const readOptions = {
				// The API can only filter for passing instances, and it treats maintenance as critical. All other filters are
				// therefore applied in `toInstanceRecords`.
				passing: query.statuses.length === 1 && query.statuses[0] === "passing",
				...withDatacenter(options, query.datacenter),
				...(query.tag === undefined ? {} : { tags: [query.tag] }),
				...(query.near === undefined ? {} : { near: query.near }),
			};

			// An agent without a service mesh does not have the connect endpoint, so there are no proxies.
			const response = await (kind === "service"
				? client.health.service(query.name, readOptions)
				: client.health.connect(query.name, readOptions));
			return toFetched(response, toInstanceRecords(response.value ?? [], query));
		},
	};
}

interface ServiceQuery {
	readonly tag?: string | undefined;
	readonly name: string;
	readonly datacenter?: string | undefined;
	readonly near?: string | undefined;
	/** The requested states, sorted and without duplicates. */
	readonly statuses: readonly string[];
}

function toUse({ name, tag, statuses }: ServiceQuery): Use {
	const Statuses = statuses.join(",");
	return { Kind: "service", Name: name, ...(tag && { Tag: tag }), ...(Statuses !== "passing" && { Statuses }) };
}

function parseServiceQuery(text: string): ServiceQuery {
	const { tag, name = "", datacenter, near, filter } = matchArgument(grammar, text, "health.service");
	return { tag, name, datacenter, near, statuses: parseFilter(filter, text) };
}

function parseFilter(filter: string | undefined, text: string): readonly string[] {
	if (filter === undefined) return ["passing"];

	const statuses = filter.split(",").filter((status) => status !== "");
	for (const status of statuses) {
		if (!validStatuses.includes(status)) {
			throw new DiscoError("DEPENDENCY_FORMAT", `health.service: invalid filter: "${status}" in "${text}"`);
		}
	}
	return [...new Set(statuses)].sort();
}

function formatQuery({ tag, name, datacenter, near, statuses }: ServiceQuery): string {
	const tagPrefix = tag === undefined ? "" : `${tag}.`;
	// Quotes distinguish the service "shop.api" from the service `api` with the tag `shop`.
	const displayName = /^[\w-]+$/.test(name) ? name : JSON.stringify(name);
	return `${tagPrefix}${displayName}${withPrefix("@", datacenter)}${withPrefix("~", near)}|${statuses.join(",")}`;
}

/** Converts the API's entries to filtered and sorted records. */
function toInstanceRecords(entries: readonly ServiceEntry[], query: Pick<ServiceQuery, "near" | "statuses">) {
	const all = entries.map(toInstanceRecord);
	const records = query.statuses.includes("any") ? all : all.filter(({ Status }) => query.statuses.includes(Status));
	return query.near === undefined ? records.sort(byNodeAndId) : records;
}

function byNodeAndId(a: ServiceInstanceRecord, b: ServiceInstanceRecord): number {
	return compareUtf8(a.Node, b.Node) || compareUtf8(a.ID, b.ID);
}

function toInstanceRecord({ Node: node, Service: service, Checks: checks }: ServiceEntry): ServiceInstanceRecord {
	return {
		Node: node.Node,
		NodeID: node.ID,
		NodeAddress: node.Address,
		NodeTaggedAddresses: node.TaggedAddresses ?? undefined,
		NodeMeta: node.Meta ?? undefined,
		ServiceMeta: service.Meta ?? undefined,
		Address: service.Address === "" ? node.Address : service.Address,
		ServiceTaggedAddresses: service.TaggedAddresses ?? undefined,
		ID: service.ID,
		Name: service.Service,
		Tags: sortedStrings(service.Tags),
		Checks: checks.map(toCheckRecord),
		Status: worstStatus(checks),
		// The API omits port 0.
		Port: service.Port ?? 0,
		Weights: { Passing: service.Weights.Passing, Warning: service.Weights.Warning },
	};
}

/**
 * Returns the worst status, in the order maintenance, critical, warning, passing. A service without checks is passing.
 */
export function worstStatus(checks: readonly { readonly CheckID: string; readonly Status: string }[]): ServiceStatus {
	let worst: ServiceStatus = "passing";
	for (const { CheckID, Status } of checks) {
		if (isMaintenanceCheck(CheckID)) return "maintenance";
		if (Status === "critical" || (Status === "warning" && worst === "passing")) worst = Status;
	}
	return worst;
}
