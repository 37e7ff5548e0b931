import { DiscoError } from "../../lib/errors.ts";
import { Advice } from "../gotmpl/index.ts";

/**
 * The parts from which the arguments of template functions are built (test/conformance/template/FUNCTIONS.md "API
 * functions"), as regular expressions with one named group each. For example, `blue.web@dc2|passing` consists of a tag,
 * a service name, a datacenter and a filter.
 */
export const argumentSyntax = {
	query: String.raw`(?:\?(?<query>[\w\-=&]+))?`,
	datacenter: String.raw`(?:@(?<datacenter>[\w.\-]+))?`,
	near: String.raw`(?:~(?<near>[\w.\-]+))?`,
	filter: String.raw`(?:\|(?<filter>[\w,]+))?`,
	tag: String.raw`(?:(?<tag>[\w=:.\-]+)\.)?`,
	tags: String.raw`(?:(?<tags>[\w=:.\-]+(?:,[\w=:.\-]+)*)\.)?`,
	serviceName: String.raw`(?<name>[\w\-]+)`,
	nodeName: String.raw`(?<name>[\w.\-]+)`,
	key: "/?(?<key>[^@?]+)",
} as const;

const queryKeys = ["ns", "peer", "partition", "sameness-group"];

/** What to do about an argument that does not have the form of its function. */
const formAdvice: Readonly<Record<string, string>> = {
	"catalog.services": "services lists all services, and takes only @DATACENTER; for the instances of one, use service",
	"catalog.nodes": "nodes lists all nodes, and takes only @DATACENTER and ~NEAR; for one of them, use node",
	"health.service":
		"the form is [TAGS.]NAME[@DATACENTER][|STATUSES][ where FILTER], as in blue,eu.web where Service.Meta.version == 2",
};

const nestedTagAdvice =
	"braces inside quotes are not expanded; pass the field without both, or build the text with printf";

/** Combines syntax pieces into a regular expression that matches a whole argument. */
export function buildGrammar(...parts: readonly string[]): RegExp {
	return new RegExp(`^${parts.join("")}$`, "s");
}

/**
 * Matches a function's argument against its grammar, and returns the named groups.
 *
 * Errors: `DEPENDENCY_FORMAT`, with consul-template's wording (`health.service: invalid format: "..."`), because people
 * search for it; `DEPENDENCY_UNSUPPORTED` for namespaces, partitions and peers, which Consul's community edition does
 * not have.
 */
export function matchArgument(
	grammar: RegExp,
	text: string,
	kind: string,
): Readonly<Record<string, string | undefined>> {
	const groups = grammar.exec(text)?.groups;
	if (groups === undefined) {
		const advice = text.includes("{{") ? nestedTagAdvice : formAdvice[kind];
		const cause = advice === undefined ? undefined : new Advice(advice);
		throw new DiscoError("DEPENDENCY_FORMAT", `${kind}: invalid format: ${JSON.stringify(text)}`, { cause });
	}
	if (groups["query"] !== undefined) rejectParameters(groups["query"], kind);
	return groups;
}

/**
 * Throws for the part of an argument after `?`, because disco supports none of its parameters. Parameters that
 * consul-template also rejects get the same error as there.
 */
function rejectParameters(query: string, kind: string): never {
	const keys = query.split("&").map((part) => part.split("=", 1)[0] ?? "");
	const unknown = keys.find((key) => !queryKeys.includes(key));
	if (unknown !== undefined) {
		throw new DiscoError(
			"DEPENDENCY_FORMAT",
			`${kind}: invalid query parameter key "${unknown}" in query "${query}": supported keys: ${queryKeys.join(",")}`,
			{ cause: formAdvice[kind] === undefined ? undefined : new Advice(formAdvice[kind]) },
		);
	}

	if (kind === "health.service" && keys.includes("peer") && keys.includes("sameness-group")) {
		throw new DiscoError("DEPENDENCY_FORMAT", `${kind}: cannot specify both peer and sameness-group`);
	}

	throw new DiscoError(
		"DEPENDENCY_UNSUPPORTED",
		`${kind}: "?${query}": namespaces, partitions and peers are not supported; remove the part after ?`,
	);
}

/** Returns `KIND(TEXT)`, or only `KIND` if there is no text. Parts that are undefined or empty are left out. */
export function dependencyId(kind: string, ...parts: readonly (string | undefined)[]): string {
	const inside = parts.join("");
	return inside === "" ? kind : `${kind}(${inside})`;
}

/** Returns `prefix + value`, or an empty string if there is no value. */
export function withPrefix(prefix: string, value: string | undefined): string {
	return value === undefined || value === "" ? "" : prefix + value;
}
