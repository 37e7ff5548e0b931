/**
 * Finds typos in route settings that would otherwise silently leave a route unprotected: a variable without a value
 * (`SERVICE_ROUTE_AUTH:admins`), and an option without `ROUTE_` (`SERVICE_AUTH=admins`).
 */

import { unquote } from "../../protocol/routes/meta-keys.ts";
import type { MisspeltLabel } from "../importers/index.ts";
import type { ContainerMetadata } from "./metadata.ts";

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

export function findRouteTypos(metadata: ContainerMetadata): readonly MisspeltLabel[] {
	return [...variablesWithoutValue(metadata), ...optionsWithoutRoute(metadata)];
}

/** Returns whether a variable or label for a route's addresses is empty, as happens when `${DOMAIN}` is not set. */
export function hasEmptyRoute(metadata: ContainerMetadata): boolean {
	const emptyKeys = metadata.written.flatMap(({ fullKey, value }) => (unquote(value) === "" ? fullKey : []));
	return [...emptyKeys, ...metadata.withoutValue].some((key) => /^(?:\d+_)?route(?:_\d+)?$/i.test(key));
}

function variablesWithoutValue(metadata: ContainerMetadata): readonly MisspeltLabel[] {
	return metadata.withoutValue.flatMap((variable) => checkVariableWithoutValue(variable, metadata) ?? []);
}

/** Returns the typo in a variable that has no `=`, or undefined if it is unrelated to routes or is harmless. */
function checkVariableWithoutValue(variable: string, metadata: ContainerMetadata): MisspeltLabel | undefined {
	const [, ports, routeNumber, option, textAfterName = ""] = valuelessVariablePattern.exec(variable) ?? [];
	if (option === undefined) return undefined;

	const isBareName = textAfterName === "";
	const isAddressVariable = option === "";
	if (isBareName && (isAddressVariable || harmlessOptionPattern.test(option))) return undefined;

	// The variable is not a mistake if a label sets the same key, because the label supplies the missing value.
	const port = Number(ports) || undefined;
	const routeKey = routeNumber === undefined ? "route" : `route_${routeNumber}`;
	const keysWithValue = port ? metadata.forPort(port).portSpecificKeys : metadata.generalKeys;
	if (isBareName && keysWithValue.has(routeKey + option.toLowerCase())) return undefined;

	// The message omits the text after the name, because it may be a secret.
	const name = metadata.spelling.prefix + variable.slice(0, variable.length - textAfterName.length);
	return {
		problem: `${name} has no value; use ${name}=VALUE`,
		metaKey: undefined,
		port,
		route: routeNumber === undefined ? undefined : routeKey,
		addresses: isAddressVariable ? unquote(textAfterName.replace(/^[:\s]+/, "")) : undefined,
	};
}

function optionsWithoutRoute(metadata: ContainerMetadata): readonly MisspeltLabel[] {
	return metadata.written.flatMap(({ variable, fullKey, value }) => {
		const [, ports, metaKey, routeNumber, option = ""] = keyWithoutRoutePattern.exec(fullKey) ?? [];
		if (!valuePatternByOption.get(option)?.test(unquote(value))) return [];

		const suggestion = [ports, "route", metaKey].filter((part) => part !== undefined).join("_");
		const problem = `${variable} is not a route label; use ${metadata.spelling.prefix}${suggestion.toUpperCase()}`;
		return {
			problem,
			metaKey,
			port: Number(ports) || undefined,
			route: routeNumber === undefined ? undefined : `route_${routeNumber}`,
			addresses: undefined,
		};
	});
}
