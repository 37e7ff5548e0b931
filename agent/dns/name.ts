import type { IpAddress } from "../../lib/net/ip-address.ts";
import { recordType } from "./records.ts";

/** The meaning of a name inside the zone. Strings are in lower case. An empty `datacenter` means the agent's own. */
export type NameQuery =
	| { readonly kind: "service"; readonly service: string; readonly tag: string; readonly datacenter: string }
	| { readonly kind: "node"; readonly node: string; readonly datacenter: string }
	/** A prepared query. */
	| { readonly kind: "query"; readonly query: string; readonly datacenter: string }
	/** An IP address that is encoded in the name, as in `<hex>.addr.<domain>`. */
	| { readonly kind: "address"; readonly address: IpAddress }
	/** The name exists, but has no records. */
	| { readonly kind: "empty" }
	/** The name does not exist (NXDOMAIN). */
	| { readonly kind: "nothing"; readonly reason: string };

/** A name in one of the served domains. */
export interface ZoneName {
	/** The labels before the domain, in lower case. */
	readonly labels: readonly string[];
	/** The domain, spelled as in the question. Answers repeat this spelling. */
	readonly domain: string;
	/** The served domain in lower case, as it is configured. */
	readonly zone: string;
}

/**
 * Finds the served domain that contains the name. If one domain contains the other, the longest match wins. Returns
 * undefined for names outside the domains. `domains` must be in lower case, without leading or trailing dots.
 */
export function matchZone(name: string, domains: readonly string[]): ZoneName | undefined {
	const lower = name.toLowerCase();
	const zone = domains
		.filter((domain) => domain !== "" && (lower === domain || lower.endsWith(`.${domain}`)))
		.reduce((longest, domain) => (domain.length > longest.length ? domain : longest), "");
	if (zone === "") return undefined;

	const left = lower.slice(0, -zone.length - 1);
	return {
		labels: lower.length === zone.length ? [] : left.split("."),
		domain: name.slice(-zone.length),
		zone,
	};
}

const kindLabels: ReadonlySet<string> = new Set([
	"service",
	"connect",
	"virtual",
	"ingress",
	"node",
	"query",
	"addr",
] as const);

/**
 * A name split at its kind label, such as `service` or `node`. In `v2.web.service.dc1`, `left` is `["v2", "web"]` and
 * `right`, which holds the datacenter, is `["dc1"]`.
 */
interface SplitName {
	readonly kind: string;
	readonly left: readonly string[];
	readonly right: readonly string[];
}

/**
 * Splits a zone name (lower case, without the domain) at its rightmost kind label. In SRV questions,
 * `_name._tag.<domain>` counts as a service even without a kind label. Returns undefined if the name has no kind.
 */
export function splitName(labels: readonly string[], type: number): SplitName | undefined {
	for (let at = labels.length - 1; at >= 0; at--) {
		const label = labels[at] ?? "";
		if (kindLabels.has(label)) return { kind: label, left: labels.slice(0, at), right: labels.slice(at + 1) };
		if (type === recordType.SRV && label.startsWith("_")) {
			return { kind: "service", left: labels.slice(0, at + 1), right: labels.slice(at + 1) };
		}
	}
	return undefined;
}

/** Returns the meaning of a zone name. With `compat`, names are interpreted strictly as in Consul 1.14. */
export function parseName(labels: readonly string[], type: number, compat = false): NameQuery {
	const split = splitName(labels, type);
	if (split === undefined) {
		return { kind: "nothing", reason: "the name does not contain .service, .node, .query or .addr" };
	}
	return parseKind(split, compat);
}

function parseKind({ kind, left, right }: SplitName, compat: boolean): NameQuery {
	if (left.length === 0) return { kind: "nothing", reason: `the name has nothing before .${kind}` };
	if (kind === "addr") return parseAddress(left);

	const datacenter = parseDatacenter(right, kind);
	if (datacenter === undefined) return { kind: "nothing", reason: `"${right.join(".")}" is not a datacenter` };

	switch (kind) {
		case "service": {
			const { service, tag } = parseService(left);
			return { kind: "service", service, tag, datacenter };
		}
		case "node":
			return { kind: "node", node: left.join("."), datacenter };
		case "query":
			return { kind: "query", query: compat ? left.join(".") : parseQuery(left), datacenter };
		case "virtual":
			// These names resolve to virtual addresses of the service mesh. In Consul they exist for every service, but
			// without the mesh they have no address.
			return { kind: "empty" };
		default:
			return { kind: "nothing", reason: `service mesh names (.${kind}) are not supported` };
	}
}

/**
 * Parses the labels after the kind: nothing, `<datacenter>`, or (except for prepared queries) `<datacenter>.dc`.
 * Returns undefined for anything else.
 */
function parseDatacenter(right: readonly string[], kind: string): string | undefined {
	if (right.length <= 1) return right[0] ?? "";
	return right.length === 2 && right[1] === "dc" && kind !== "query" ? right[0] : undefined;
}

/**
 * Returns a prepared query's name, which may contain dots. RFC 2782's `_name._proto` is accepted as well (like Consul
 * 1.15), and the protocol is ignored.
 */
function parseQuery(left: readonly string[]): string {
	const isSrvName = left.length > 1 && left[0]?.startsWith("_") === true && left.at(-1)?.startsWith("_") === true;
	return isSrvName ? left.slice(0, -1).join(".").slice(1) : left.join(".");
}

/** A service, and the tag that its instances must have. An empty tag selects all instances. */
export interface ServiceName {
	readonly service: string;
	readonly tag: string;
}

/**
 * Parses RFC 2782's `_service._proto`, where any protocol other than tcp is a tag, or `[tag.]service`, where the tag
 * may contain dots.
 */
export function parseService(left: readonly string[]): ServiceName {
	const [first = "", second = ""] = left;
	if (left.length === 2 && first.startsWith("_") && second.startsWith("_")) {
		const tag = second.slice(1);
		return { service: first.slice(1), tag: tag === "tcp" ? "" : tag };
	}
	return { service: left.at(-1) ?? "", tag: left.slice(0, -1).join(".") };
}

/**
 * Parses an address written in hexadecimal. Like Consul, it derives the address family from half the number of digits,
 * rounded down. So 9 digits count as a malformed IPv4 address (the name does not exist), while 6 digits match neither
 * family (the name exists but has no records).
 */
function parseAddress(left: readonly string[]): NameQuery {
	const [digits = ""] = left;
	if (left.length !== 1)
		return { kind: "nothing", reason: "an address must be a single label of 8 or 32 hexadecimal digits" };

	// Consul counts a non-ASCII byte as four characters, such as \195.
	const length = Buffer.from(digits).reduce((sum, byte) => sum + (byte > 126 ? 4 : 1), 0);
	const bytesCount = Math.floor(length / 2);
	if (bytesCount !== 4 && bytesCount !== 16) return { kind: "empty" };
	if (!/^(?:[0-9a-f]{2})+$/.test(digits)) return { kind: "nothing", reason: `"${digits}" is not hexadecimal` };

	// 32 digits are IPv6 even if they spell an IPv4-mapped address, because the length decides the family.
	return { kind: "address", address: { version: bytesCount === 4 ? 4 : 6, bytes: Buffer.from(digits, "hex") } };
}
