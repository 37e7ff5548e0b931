import type { Client, TxnOperation } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { findMetaProblem } from "../../../protocol/catalog/service-meta.ts";
import { externalNode } from "../../../protocol/routes/index.ts";

/**
 * A service that runs outside Docker. It is registered in the catalog on a dedicated external node, with one instance
 * for each URL. `meta` holds its routes, under the keys `route`, `route_2` and so on.
 */
export interface ExternalRoute {
	readonly name: string;
	readonly urls: readonly string[];
	readonly meta: Readonly<Record<string, string>>;
}

const defaultPorts: Readonly<Record<string, string>> = { http: "80", h2c: "80", https: "443" };

/** Returns the operations that register an instance for each URL. Error: `ROUTE_INVALID`. */
export function externalRouteOperations({ name, urls, meta }: ExternalRoute): readonly TxnOperation[] {
	const targets = urls.map(parseTarget);
	const [scheme, secondScheme] = new Set(targets.map((target) => target.scheme));
	if (secondScheme !== undefined)
		throw invalidRoute(`all targets must use the same scheme (got ${scheme} and ${secondScheme})`);

	// If the targets use HTTPS or h2c, every HTTP route needs a `protocol` option that says so.
	const httpRouteKeys = Object.keys(meta).filter(
		(key) => /^route(?:_\d+)?$/.test(key) && !/^(?:tcp|tls):/i.test(meta[key] ?? ""),
	);
	const protocols =
		scheme === "https" || scheme === "h2c" ? httpRouteKeys.map((key) => [`${key}_protocol`, scheme]) : [];
	const Meta = { ...Object.fromEntries(protocols), ...meta };

	for (const [key, value] of Object.entries(meta))
		if (value.length > 512)
			throw invalidRoute(`${key} is longer than 512 characters; use an option set for longer values`);
	const problem = findMetaProblem(Meta);
	if (problem !== undefined) throw invalidRoute(problem);

	return targets.map(({ Address, Port }) => ({
		service: {
			verb: "set",
			node: externalNode,
			service: { ID: `${name}:${Address}:${Port}`, Service: name, Address, Port, Meta },
		},
	}));
}

function parseTarget(url: string) {
	if (url.includes("@"))
		throw invalidRoute(
			"a target cannot contain a user or password; set request_header_authorization in an option set instead",
		);

	const pattern = /^(?:(https?|h2c|tcp):\/\/)?(?:([\w.-]{1,253})|\[([\da-f:.]+)\])(?::(\d+))?(\/.*)?$/;
	const [, scheme = "http", name, ipv6, explicitPort, path = "/"] = pattern.exec(url.trim().toLowerCase()) ?? [];
	const Address = ipv6 ?? name;
	const port = explicitPort ?? defaultPorts[scheme];

	// `URL.canParse` rejects what the pattern lets through: malformed IP addresses, and ports above 65535.
	if (Address === undefined || !(Number(port) >= 1) || !URL.canParse(`http://${name ?? `[${Address}]`}:${port}`))
		throw invalidRoute(`${JSON.stringify(url)} is not a target such as http://192.168.1.20:8080 or https://nas.lan`);
	if (path !== "/")
		throw invalidRoute(`the target ${JSON.stringify(url)} has a path; use the option rewrite=PATH instead`);

	return { scheme, Address, Port: Number(port) };
}

/** Returns the service instances that run outside Docker. */
export async function readExternalInstances(client: Client) {
	return Object.values((await client.catalog.node(externalNode)).value?.Services ?? {});
}

/**
 * Returns `operations`, preceded by operations that create the external node and delete the stale instances. An
 * instance is stale if it belongs to one of the named services and `operations` does not mention it.
 */
export async function withStaleInstancesRemoved(
	client: Client,
	names: readonly string[],
	operations: readonly TxnOperation[],
): Promise<readonly TxnOperation[]> {
	if (names.length === 0) return operations;

	const currentIds = new Set(operations.flatMap((each) => ("service" in each ? [each.service.service.ID] : [])));
	const staleInstances = (await readExternalInstances(client)).filter(
		({ ID, Service }) => names.includes(Service) && !currentIds.has(ID),
	);

	return [
		{ node: { verb: "set", node: { Node: externalNode, Address: "0.0.0.0", Meta: { "external-node": "true" } } } },
		...staleInstances.map(
			({ ID, Service }): TxnOperation => ({
				service: { verb: "delete", node: externalNode, service: { ID, Service } },
			}),
		),
		...operations,
	];
}

function invalidRoute(text: string): DiscoError {
	return new DiscoError("ROUTE_INVALID", text);
}
