import { pause } from "../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import { compareUtf8 } from "../../lib/json/index.ts";
import { isMaintenanceCheck, type ServiceEntry, type Use } from "../../protocol/api/index.ts";
import { joinFilter, readWithFilter, splitFilter } from "../../protocol/catalog/instance-filter.ts";
import { Advice } from "../gotmpl/index.ts";
import { toCheckRecord } from "./check.ts";
import {
	type Dependency,
	type FetchContext,
	type Fetched,
	type FetchOptions,
	toFetched,
	withDatacenter,
} from "./dependency.ts";
import { sortedStrings } from "./order.ts";
import { argumentSyntax, buildGrammar, dependencyId, matchArgument, withPrefix } from "./query-text.ts";
import type { ServiceInstanceRecord, ServiceNameRecord, ServiceStatus } from "./records.ts";
import { selectorFor, toSelection } from "./selection.ts";

const grammar = buildGrammar(
	argumentSyntax.tags,
	argumentSyntax.serviceName,
	argumentSyntax.query,
	argumentSyntax.datacenter,
	argumentSyntax.near,
	argumentSyntax.filter,
);

const validStatuses: readonly string[] = ["any", "passing", "warning", "critical", "maintenance"];

/**
 * Reads the instances of a service in the requested states (passing, unless the filter says otherwise), sorted by node
 * and ID, or by round-trip time with `~NEAR`. The text can end in `where EXPRESSION`. Error: `DEPENDENCY_FORMAT`.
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

/** Throws `DEPENDENCY_FORMAT` if a text with a filter breaks the limits of a name, as which it is tried first. */
export function checkFilterText(text: string): void {
	if (splitFilter(text).filter === undefined || findNameProblem(text) === undefined) return;
	throw new DiscoError(
		"DEPENDENCY_FORMAT",
		`a service and its filter must be on one line, without tabs, and at most ${nameLengthMax} characters long`,
	);
}

/** Returns whether the text has the form `[TAG.]NAME...`. */
export function isServiceText(text: string): boolean {
	return grammar.test(splitFilter(text).selector);
}

/**
 * Parses `[TAG.]NAME[@DATACENTER][~NEAR][|FILTER]` by matching it against the datacenter's list of services, so that a
 * name can contain any characters. If several names match, the longest is used. Returns undefined if the list has no
 * such service. Error: `DEPENDENCY_FORMAT`.
 */
export function listedServiceDependency(text: string, servicesIn: ServiceLists): Dependency | undefined {
	const { selector, filter: expression } = splitFilter(text);
	// A name can contain the word `where` too.
	const query = findListed(text, servicesIn);
	if (query !== undefined || expression === undefined) return query && queryDependency("service", query);

	const filtered = findListed(selector, servicesIn);
	return filtered && queryDependency("service", { ...filtered, expression });
}

type ServiceLists = (datacenter: string | undefined) => readonly Partial<ServiceNameRecord>[] | undefined;

function findListed(text: string, servicesIn: ServiceLists): ServiceQuery | undefined {
	const find = (datacenter: string | undefined, name: string) =>
		servicesIn(datacenter)?.find(({ Name }) => Name === name);
	if (find(undefined, text) !== undefined) return { name: text, statuses: ["passing"] };

	const parts = /^(.*?)(?:@([\w.-]+))?(?:~([\w.-]+))?(?:\|([\w,]+))?$/s.exec(text);
	if (parts === null) return undefined;
	const [, tagAndName = "", datacenter, near, filter] = parts;

	// Tries the longest name first, then moves one dot-separated part at a time from the name to the tag. For `a.b.c`, it
	// tries the name `a.b.c`, then `b.c` with the tag `a`, then `c` with the tag `a.b`.
	for (let start = 0; ; ) {
		const name = tagAndName.slice(start);
		const service = find(datacenter, name);
		if (service !== undefined) {
			const tag = start === 0 ? undefined : tagAndName.slice(0, start - 1);
			// A tag that the service has is taken as it is, even if it contains a comma.
			const isOneTag = tag !== undefined && service.Tags?.includes(tag) === true;
			if (!isOneTag && splitFilter(tag ?? "").filter !== undefined) return undefined;
			const tags = isOneTag ? [tag] : tag?.split(/\s*,\s*/);
			return { tags, name, datacenter, near, statuses: parseFilter(filter, text) };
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
		async fetch(context, options) {
			try {
				return await fetchInstances(kind, query, context, options);
			} catch (error) {
				if (errorCode(error) !== "FILTER_INVALID") throw error;

				// The first read (index 0) returns immediately. Later ones pause, as a blocking query would.
				if (options.index > 0) await pause(options.waitMs, context.clock, options.signal);
				return { value: error, index: 1, lastContactMs: 0 };
			}
		},
	};
}

/** A longer filter is not repeated for each instance that it rejects. */
const quotedFilterLengthMax = 120;

async function fetchInstances(
	kind: "service" | "connect",
	query: ServiceQuery,
	{ client }: FetchContext,
	options: FetchOptions,
): Promise<Fetched> {
	const { name, tags, near, datacenter, statuses, expression } = query;
	const readOptions = {
		// The API can only filter for passing instances, and it treats maintenance as critical. All other statuses are
		// therefore selected in `toInstanceRecords`.
		passing: statuses.length === 1 && statuses[0] === "passing",
		...withDatacenter(options, datacenter),
		...(tags === undefined ? {} : { tags }),
		...(near === undefined ? {} : { near }),
	};

	// An agent without a service mesh does not have the connect endpoint, so there are no proxies.
	const read = (more: { readonly index?: 0; readonly filter?: string; readonly passing?: false }) =>
		client.health[kind](name, { ...readOptions, ...more });
	const response = await readWithFilter(expression, read);
	const fetched = toFetched(response, toInstanceRecords(response.value ?? [], query));
	if (expression === undefined || datacenter !== undefined) return fetched;

	// Only the agent can evaluate the filter, so it is also asked which instances do not match.
	const rejected = await read({ index: 0, filter: `not (${expression})`, passing: false }).catch((error: unknown) => {
		// The token sees none of them, so they are not reported.
		if (errorCode(error) !== "READ_DENIED") throw error;
		return { value: [] };
	});
	const filter = expression.length > quotedFilterLengthMax ? "of the file" : expression;
	const use = { ...toUse(query), Selector: selectorFor(expression) };
	return { ...fetched, selection: toSelection(use, rejected.value ?? [], `it does not match the filter ${filter}`) };
}

interface ServiceQuery {
	/** An instance must have all of these. */
	readonly tags?: readonly string[] | undefined;
	readonly name: string;
	readonly datacenter?: string | undefined;
	readonly near?: string | undefined;
	/** The requested states, sorted and without duplicates. */
	readonly statuses: readonly string[];
	/** The filter expression that the agent evaluates. */
	readonly expression?: string | undefined;
}

function toUse({ name, tags: [Tag, ...OtherTags] = [], statuses, expression }: ServiceQuery): Use {
	const Statuses = statuses.join(",");
	return {
		Kind: "service",
		Name: name,
		...(Tag && { Tag }),
		...(OtherTags.length > 0 && { OtherTags }),
		...(expression && { Selector: selectorFor(expression) }),
		...(Statuses !== "passing" && { Statuses }),
	};
}

function parseServiceQuery(text: string): ServiceQuery {
	checkFilterText(text);
	const { selector, filter: expression } = splitFilter(text);
	const { tags, name = "", datacenter, near, filter } = matchArgument(grammar, selector, "health.service");
	return { tags: tags?.split(","), name, datacenter, near, statuses: parseFilter(filter, selector), expression };
}

function parseFilter(filter: string | undefined, text: string): readonly string[] {
	if (filter === undefined) return ["passing"];

	const statuses = filter.split(",").filter((status) => status !== "");
	for (const status of statuses) {
		if (!validStatuses.includes(status)) {
			const cause = new Advice(
				`the statuses are ${validStatuses.join(", ")}; a tag comes before the name, as in blue.web`,
			);
			throw new DiscoError("DEPENDENCY_FORMAT", `health.service: invalid filter: "${status}" in "${text}"`, { cause });
		}
	}
	return [...new Set(statuses)].sort();
}

function formatQuery({ tags, name, datacenter, near, statuses, expression }: ServiceQuery): string {
	const tagPrefix = tags === undefined ? "" : `${tags.join(",")}.`;
	// Quotes distinguish the service "shop.api" from the service `api` with the tag `shop`.
	const displayName = /^[\w-]+$/.test(name) ? name : JSON.stringify(name);
	const place = `${withPrefix("@", datacenter)}${withPrefix("~", near)}`;
	return joinFilter(`${tagPrefix}${displayName}${place}|${statuses.join(",")}`, expression);
}

/** Converts the API's entries to filtered and sorted records. */
export function toInstanceRecords(entries: readonly ServiceEntry[], query: Pick<ServiceQuery, "near" | "statuses">) {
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
