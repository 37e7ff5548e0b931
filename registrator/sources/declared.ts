import { DiscoError } from "../../lib/errors.ts";
import { replaceUnprintable } from "../mapping/names.ts";
import { findMistypedKey } from "./keys.ts";
import { type DeclaredPort, parseExposedPorts, parsePublishedPorts } from "./ports.ts";

/** Maximum number of ports per service. Each port becomes a registration, so a huge range is treated as a mistake. */
const portsMax = 1_000;

type Fields = Readonly<Record<string, unknown>>;

/**
 * Converts a service in Compose format to Docker's inspect response for its container, so that the rest of the code
 * handles both alike.
 *
 * It reads `image`, `container_name`, `hostname`, `environment`, `labels`, `ports`, `expose`, `network_mode`, and
 * `networks` with `ipv4_address` and `ipv6_address`. `name` is the container's name unless `container_name` is set.
 * `where` is the prefix for error messages. Error: `SOURCE_INVALID`, which names the field.
 */
export function toInspectResponse(name: string, declared: unknown, where: string): Fields {
	const service = expectObject(declared, where, "a service must be an object");
	const mistyped = findMistypedKey(Object.keys(service));
	if (mistyped !== undefined)
		throw invalid(`${where}: unknown key "${mistyped.key}"; did you mean "${mistyped.suggestion}"?`);

	const containerName = replaceUnprintable(expectText(service["container_name"], `${where}: container_name`) || name);
	// The list form of `networks` has no addresses, so only the map form is read.
	const networks = Object.entries(Array.isArray(service["networks"]) ? {} : optionalObject(service, "networks", where));
	const published = expectList(service["ports"], `${where}: ports`).flatMap((port) =>
		parsePublishedPorts(port, `${where}: ports`),
	);
	const exposed = expectList(service["expose"], `${where}: expose`).flatMap((port) =>
		parseExposedPorts(port, `${where}: expose`),
	);

	const mode = expectText(service["network_mode"], `${where}: network_mode`) || networks[0]?.[0] || "default";
	// Like Docker, list exposed ports without a binding, but only if the container has its own network.
	const unbound = mode === "host" || mode === "none" ? [] : exposed;
	if (published.length + exposed.length > portsMax) throw invalid(`${where}: more than ${portsMax} ports`);

	const bindingsByPort = new Map<string, DeclaredPort[]>();
	for (const port of published) bindingsByPort.set(port.inner, [...(bindingsByPort.get(port.inner) ?? []), port]);

	return {
		Id: containerName,
		Name: `/${containerName}`,
		State: { Running: true },
		Config: {
			Hostname: expectText(service["hostname"], `${where}: hostname`) || containerName,
			Image: expectText(service["image"], `${where}: image`) || name,
			Env: parseVariables(service["environment"], `${where}: environment`),
			Labels: Object.fromEntries(parsePairs(service["labels"], `${where}: labels`)),
			ExposedPorts: Object.fromEntries([...exposed, ...bindingsByPort.keys()].map((port) => [port, {}])),
		},
		HostConfig: { NetworkMode: mode },
		NetworkSettings: {
			Ports: Object.fromEntries([
				...unbound.map((inner) => [inner, []]),
				...[...bindingsByPort].map(([inner, bindings]) => [inner, toHostBindings(bindings)]),
			]),
			Networks: Object.fromEntries(
				networks.map(([network, settings]) => [
					network,
					toNetworkAddresses(settings, `${where}: networks: ${network}`),
				]),
			),
		},
	};
}

/** Converts the bindings of one port to Docker's format, and leaves out those without a host port. */
function toHostBindings(bindings: readonly DeclaredPort[]): readonly Fields[] {
	return bindings.filter(({ HostPort }) => HostPort !== "").map(({ HostIp, HostPort }) => ({ HostIp, HostPort }));
}

/** Converts a service's settings for one network to Docker's format. */
function toNetworkAddresses(settings: unknown, where: string): Fields {
	const addresses = settings === null ? {} : expectObject(settings, where, "must be an object or empty");
	return {
		IPAddress: expectText(addresses["ipv4_address"], where),
		GlobalIPv6Address: expectText(addresses["ipv6_address"], where),
	};
}

/**
 * Returns the variables as `KEY=value`. Rejects `KEY = value` in a list, because the space would become part of the
 * name.
 */
function parseVariables(value: unknown, where: string): string[] {
	return parsePairs(value, where).map(([key, entry]) => {
		if (/\s$/.test(key)) throw invalid(`${where}: "${key}=" has a space before the equals sign; use ${key.trim()}=`);
		return `${key}=${entry}`;
	});
}

/** Returns the pairs of a map or of a list of `KEY=value`. Values can also be numbers, booleans or empty. */
function parsePairs(value: unknown, where: string): [string, string][] {
	if (Array.isArray(value)) {
		return value.map((element: unknown) => {
			const [key = "", ...valueParts] = expectText(element, where).split("=");
			return [key, valueParts.join("=")];
		});
	}

	if (value === undefined || value === null) return [];
	return Object.entries(expectObject(value, where, "must be a map or a list")).map(([key, entry]) => [
		key,
		expectText(entry, where),
	]);
}

/** Converts a scalar to a string, and a missing value to "". Error: `SOURCE_INVALID` for a list or a map. */
function expectText(value: unknown, where: string): string {
	if (value === undefined || value === null) return "";
	if (typeof value !== "object") return String(value);
	throw invalid(`${where}: must be text, not ${describeKind(value)}`);
}

function describeKind(value: unknown): string {
	if (Array.isArray(value)) return "a list";
	return typeof value === "object" ? "a map" : String(value);
}

function expectList(value: unknown, where: string): readonly unknown[] {
	if (value === undefined || value === null) return [];
	if (Array.isArray(value)) return value;
	throw invalid(`${where}: must be a list, not ${describeKind(value)}`);
}

function optionalObject(service: Fields, name: string, where: string): Fields {
	const value = service[name];
	return value === undefined || value === null
		? {}
		: expectObject(value, `${where}: ${name}`, "must be a map or a list");
}

/** Returns `value` as an object. Error: `SOURCE_INVALID`. */
export function expectObject(value: unknown, where: string, message: string): Fields {
	if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as Fields;
	throw invalid(`${where}: ${message}`);
}

function invalid(message: string): DiscoError {
	return new DiscoError("SOURCE_INVALID", message, { retryable: true });
}
