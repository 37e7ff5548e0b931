/**
 * Finds typos in route settings that would otherwise silently leave a route unprotected: a variable without a value
 * (`SERVICE_ROUTE_AUTH:admins`), and an option without `ROUTE_` (`SERVICE_AUTH=admins`).
 */
import type { NearLabel } from "./labels/index.ts";
import type { ContainerMetadata } from "./metadata.ts";
import { unquote } from "./route-keys.ts";

/**
 * Matches a route variable that has no value. The groups capture the ports, the route number, the option, and any text
 * after the name.
 */
const valuelessVariablePattern = /^(?:(\d[\d,-]*)_(?:tcp_)?)?route(?![a-z0-9])(?:_(\d+))?([\w.-]*)(.*)$/is;
/**
 * Matches the options that may lack a value. A Compose file may pass them through from a shell that does not always set
 * them, and a route is just as safe without them.
 */
const harmlessOptionPattern =
	/^_(?:balance|compress|cors|failover|header_.+|hold|prefer|protocol|redirect_from|secure_headers|sticky|timeout|weight)$/i;

/**
 * Matches a key that may be a route option with `ROUTE_` missing. The groups capture the ports, the whole key, and
 * within the key the route number and the option.
 */
const keyWithoutRoutePattern = /^(?:(\d[\d,-]*)_(?:tcp_)?)?((?:(\d+)_)?([a-z_]+))$/;
/** Matches a list of names, but not a boolean, a number or a URL. */
const nameListPattern = /^(?!(?:true|false|none|on|off|yes|no|\d+)$)[\w., /-]+$/i;
/**
 * What the value of each option that restricts access looks like. This tells a mistyped option from an application's
 * own variable with the same name, such as `SERVICE_AUTH=http://auth:8080`.
 */
const valuePatternByOption = new Map([
	["allow", /^(?:lan\b|tailscale|cloudflare|\d+\.\d|[\da-f]*:)/i],
	["auth", nameListPattern],
	["callers", nameListPattern],
	["use", nameListPattern],
	["forward_auth", /./],
	["except", /^\//],
	["exact", /^\//],
	["limit", /^\d+\s*\//],
	["body_max", /^\d/],
]);

export function findRouteTypos(metadata: ContainerMetadata): readonly NearLabel[] {
	return [...variablesWithoutValue(metadata), ...optionsWithoutRoute(metadata)];
}

/** Returns whether a variable or label for a route's addresses is empty, as happens when `${DOMAIN}` is not set. */
export function hasEmptyRoute(metadata: ContainerMetadata): boolean {
	const emptyKeys = metadata.written.flatMap(({ fullKey, value }) => (unquote(value) === "" ? fullKey : []));
	return [...emptyKeys, ...metadata.withoutValue].some((key) => /^(?:\d+_)?route(?:_\d+)?$/i.test(key));
}

function variablesWithoutValue(metadata: ContainerMetadata): readonly NearLabel[] {
	return metadata.withoutValue.flatMap((text) => {
		const [, ports, number, option, tail = ""] = valuelessVariablePattern.exec(text) ?? [];
		if (option === undefined) return [];
		if (tail === "" && (option === "" || harmlessOptionPattern.test(option))) return [];

		// The variable is not a mistake if a label sets the same key, because the label supplies the missing value.
		const port = Number(ports) || undefined;
		const route = number === undefined ? "route" : `route_${number}`;
		const keysWithValue = port ? metadata.forPort(port).portSpecificKeys : metadata.generalKeys;
		if (tail === "" && keysWithValue.has(route + option.toLowerCase())) return [];

		// The message omits the text after the name, because it may be a secret.
		const name = metadata.spelling.prefix + text.slice(0, text.length - tail.length);
		const problem = `${name} has no value; use ${name}=VALUE`;
		const addresses = option === "" ? unquote(tail.replace(/^[:\s]+/, "")) : undefined;
		return { problem, metaKey: undefined, port, route: number === undefined ? undefined : route, addresses };
	});
}

function optionsWithoutRoute(metadata: ContainerMetadata): readonly NearLabel[] {
	return metadata.written.flatMap(({ variable, fullKey, value }) => {
		const [, ports, metaKey, number, option = ""] = keyWithoutRoutePattern.exec(fullKey) ?? [];
		if (!valuePatternByOption.get(option)?.test(unquote(value))) return [];

		const suggestion = [ports, "route", metaKey].filter((part) => part !== undefined).join("_");
		const problem = `${variable} is not a route label; use ${metadata.spelling.prefix}${suggestion.toUpperCase()}`;
		return {
			problem,
			metaKey,
			port: Number(ports) || undefined,
			route: number && `route_${number}`,
			addresses: undefined,
		};
	});
}
