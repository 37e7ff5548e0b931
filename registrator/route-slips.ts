/** Finds slips that would otherwise drop the protection of a route in silence. */
import type { Container } from "./container.ts";
import type { NearLabel } from "./labels/index.ts";
import { generalMetadata, type MetadataSpelling, metadataOfPort, metadataPairs } from "./metadata.ts";
import { unquoted } from "./route-keys.ts";

/** Groups: ports, number of the route, option, and what follows the name. */
const bareVariable = /^(?:(\d[\d,-]*)_(?:tcp_)?)?route(?![a-z0-9])(?:_(\d+))?([\w.-]*)(.*)$/is;
/** A Compose file may take these from the shell only sometimes, and a route is as safe without them. */
const harmless =
	/^_(?:balance|compress|cors|failover|header_.+|hold|prefer|protocol|redirect_from|secure_headers|sticky|timeout|weight)$/i;

/** Groups: ports, the key, and within it the number of the route and the option. */
const shortKey = /^(?:(\d[\d,-]*)_(?:tcp_)?)?((?:(\d+)_)?([a-z_]+))$/;
/** The values by which a protection differs from an application's own variable, such as `SERVICE_AUTH=http://auth:8080`. */
const names = /^(?!(?:true|false|none|on|off|yes|no|\d+)$)[\w., /-]+$/i;
const protectingValues = new Map([
	["allow", /^(?:lan\b|tailscale|cloudflare|\d+\.\d|[\da-f]*:)/i],
	["auth", names],
	["callers", names],
	["use", names],
	["forward_auth", /./],
	["except", /^\//],
	["exact", /^\//],
	["limit", /^\d+\s*\//],
	["body_max", /^\d/],
]);

export function routeSlips(container: Container, spelling: MetadataSpelling): readonly NearLabel[] {
	return [...variablesWithoutValue(container, spelling), ...optionsWithoutRoute(container, spelling)];
}

/** Returns whether a container has a variable or label for addresses without a value, as after `${DOMAIN}` was not set. */
export function hasEmptyRoute(container: Container, spelling: MetadataSpelling): boolean {
	const emptyKeys = [...metadataPairs(container, spelling)].flatMap(([key, value]) =>
		unquoted(value) === "" ? key : [],
	);
	return [...emptyKeys, ...bareKeys(container, spelling)].some((key) => /^(?:\d+_)?route(?:_\d+)?$/i.test(key));
}

/** Docker keeps a variable without `=` if the shell did not have it, or if a Compose list had `NAME:value`. */
function bareKeys({ environment }: Container, { prefix }: MetadataSpelling): readonly string[] {
	return environment.flatMap((each) =>
		each.startsWith(prefix) && !each.includes("=") ? each.slice(prefix.length) : [],
	);
}

function variablesWithoutValue(container: Container, spelling: MetadataSpelling): readonly NearLabel[] {
	return bareKeys(container, spelling).flatMap((text) => {
		const [, ports, number, option, tail = ""] = bareVariable.exec(text) ?? [];
		if (option === undefined) return [];
		if (tail === "" && (option === "" || harmless.test(option))) return [];

		// A label may have the value.
		const port = Number(ports) || undefined;
		const route = number === undefined ? "route" : `route_${number}`;
		const given = port
			? metadataOfPort(container, { innerPort: port, protocol: "tcp" }, spelling).ofPort
			: generalMetadata(container, spelling);
		if (tail === "" && given.has(route + option.toLowerCase())) return [];

		// The message leaves the tail out, because it may be a secret.
		const name = spelling.prefix + text.slice(0, text.length - tail.length);
		const problem = `${name} has no value; write ${name}=VALUE`;
		const addresses = option === "" ? unquoted(tail.replace(/^[:\s]+/, "")) : undefined;
		return { problem, metaKey: undefined, port, route: number === undefined ? undefined : route, addresses };
	});
}

function optionsWithoutRoute(container: Container, spelling: MetadataSpelling): readonly NearLabel[] {
	return [...metadataPairs(container, spelling)].flatMap(([key, value]) => {
		const [, ports, metaKey, number, option = ""] = shortKey.exec(key) ?? [];
		if (!protectingValues.get(option)?.test(unquoted(value))) return [];

		const meant = [ports, "route", metaKey].filter((part) => part !== undefined).join("_");
		const problem = `${spelling.prefix}${key.toUpperCase()} is not a label of a route; write ${spelling.prefix}${meant.toUpperCase()}`;
		return {
			problem,
			metaKey,
			port: Number(ports) || undefined,
			route: number && `route_${number}`,
			addresses: undefined,
		};
	});
}
