/** Finds slips that would otherwise drop the protection of a route in silence. */
import type { NearLabel } from "./labels/index.ts";
import type { ContainerMetadata } from "./metadata.ts";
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

export function routeSlips(metadata: ContainerMetadata): readonly NearLabel[] {
	return [...variablesWithoutValue(metadata), ...optionsWithoutRoute(metadata)];
}

/** Returns whether a container has a variable or label for addresses without a value, as after `${DOMAIN}` was not set. */
export function hasEmptyRoute(metadata: ContainerMetadata): boolean {
	const emptyKeys = metadata.written.flatMap(({ fullKey, value }) => (unquoted(value) === "" ? fullKey : []));
	return [...emptyKeys, ...metadata.withoutValue].some((key) => /^(?:\d+_)?route(?:_\d+)?$/i.test(key));
}

function variablesWithoutValue(metadata: ContainerMetadata): readonly NearLabel[] {
	return metadata.withoutValue.flatMap((text) => {
		const [, ports, number, option, tail = ""] = bareVariable.exec(text) ?? [];
		if (option === undefined) return [];
		if (tail === "" && (option === "" || harmless.test(option))) return [];

		// A label may have the value.
		const port = Number(ports) || undefined;
		const route = number === undefined ? "route" : `route_${number}`;
		const given = port ? metadata.forPort(port).ofPort : metadata.generalKeys;
		if (tail === "" && given.has(route + option.toLowerCase())) return [];

		// The message leaves the tail out, because it may be a secret.
		const name = metadata.spelling.prefix + text.slice(0, text.length - tail.length);
		const problem = `${name} has no value; write ${name}=VALUE`;
		const addresses = option === "" ? unquoted(tail.replace(/^[:\s]+/, "")) : undefined;
		return { problem, metaKey: undefined, port, route: number === undefined ? undefined : route, addresses };
	});
}

function optionsWithoutRoute(metadata: ContainerMetadata): readonly NearLabel[] {
	return metadata.written.flatMap(({ variable, fullKey, value }) => {
		const [, ports, metaKey, number, option = ""] = shortKey.exec(fullKey) ?? [];
		if (!protectingValues.get(option)?.test(unquoted(value))) return [];

		const meant = [ports, "route", metaKey].filter((part) => part !== undefined).join("_");
		const problem = `${variable} is not a label of a route; write ${metadata.spelling.prefix}${meant.toUpperCase()}`;
		return {
			problem,
			metaKey,
			port: Number(ports) || undefined,
			route: number && `route_${number}`,
			addresses: undefined,
		};
	});
}
