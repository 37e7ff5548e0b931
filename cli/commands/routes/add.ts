import { findOption, parseOptions, placeName, readAssignments } from "../../../balancer/index.ts";
import type { Client, TxnOperation } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import {
	externalNode,
	parseRouteAddress,
	type RouteAddress,
	routeAddressText,
} from "../../../protocol/routes/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { addDomain, rejectGivenHost, rejectInternalTargets, removeDomain } from "./domains.ts";
import { externalRouteOperations, readExternalInstances, withStaleInstancesRemoved } from "./external.ts";
import { projectFlag, removeVacantRoute } from "./owners.ts";

type Meta = Readonly<Record<string, string>>;

const flags = { datacenter: serverFlags.datacenter, ...clientFlags };

const schemeOrPortPattern = /:\/\/|:\d+\/?$/;
/** Matches a metadata key that holds a route's addresses: `route`, `route_2` and so on. */
const routeKeyPattern = /^route(?:_\d+)?$/;
/** Extracts the route that a metadata key belongs to, such as `route_2` from `route_2_allow` or `warning_route_2`. */
const owningRoutePattern = /(?<=^|^warning_|^translated_order_)route(?:_\d+)?(?=_|$)/;

export const routesAdd = simpleCommand({
	usage: "[options] ADDRESS (SERVICE | URL... [OPTION=VALUE...])",
	about:
		"Give a domain to a service, or route an address to a host outside Docker. Requests are balanced across the URLs. Adding the address again replaces its URLs and options.",
	examples: [
		"disco routes add shop.customer.example web",
		"disco routes add nas.example.com https://192.168.1.20:5001",
		"disco routes add printer.example.com http://printer.lan allow=lan",
	],
	flags,
	async run({ values, rest }, io) {
		const words = rest.filter((word) => !isOption(word));
		requireArguments(words, 2, 51, "an ADDRESS, and a SERVICE or 1 to 50 URLs");
		const [addressText = "", ...urls] = words;
		rejectArgumentAfterOption(rest);

		const [service = ""] = urls;
		if (urls.length === 1 && isBareWord(service)) {
			if (rest.some(isOption))
				throw new DiscoError("ARGUMENT_INVALID", "a domain has the options of its service's own route; set them there");

			const host = await withClient(values, io, (client) => addDomain(client, addressText, service));
			io.stdout(`Gave ${host} to the service ${service}. Run "disco routes ${host}" to see the domain's state\n`);
			return 0;
		}
		rejectBareWord(urls);

		const address = parseRouteAddress(addressText);
		const options = readAssignments(rest.filter(isOption));
		// This call only validates: it throws if an option is invalid.
		parseOptions({ options, prefix: "" });
		if (!address.scheme.startsWith("http")) validateTcpRoute(address, urls, [...options.keys()]);

		const route = routeAddressText(address);
		const meta = { route, ...Object.fromEntries([...options].map(([name, value]) => [`route_${name}`, value])) };

		const name = await withClient(values, io, async (client) => {
			await rejectInternalTargets(client, address, urls);
			await rejectGivenHost(client, address);
			const { changes, emptied } = await planRemoval(client, address);
			// If a service had only this address, reuse its name, so that the route is not interrupted.
			const name = emptied[0] ?? (await pickServiceName(client, address));
			await applyChanges(client, [name, ...emptied], [...changes, ...externalRouteOperations({ name, urls, meta })]);
			return name;
		});

		io.stdout(`Added the route ${route} as the service ${name}. Run "disco routes" to see the route's state\n`);
		return 0;
	},
});

export const routesRemove = simpleCommand({
	usage: "[options] ADDRESS",
	about:
		"Remove a domain or route created by disco routes add or disco routes import, or one that has lost all its instances.",
	examples: ["disco routes remove nas.example.com"],
	flags: { ...projectFlag, ...flags },
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one ADDRESS");
		const address = parseRouteAddress(rest[0] ?? "");
		const route = routeAddressText(address);

		await withClient(values, io, async (client) => {
			const { changes, emptied } = await planRemoval(client, address);
			if (changes.length + emptied.length > 0) await applyChanges(client, emptied, changes);
			else if (!(await removeDomain(client, address)) && !(await removeVacantRoute(client, address, values.project)))
				throw new DiscoError(
					"ROUTE_UNKNOWN",
					`${route} is not a manually added route, or the token lacks permission to read it; to remove a container's route, stop the container first`,
				);
		});

		io.stdout(`Removed the route ${route}\n`);
		return 0;
	},
});

/** Returns whether an argument has the form `OPTION=VALUE`. */
function isOption(word: string): boolean {
	return /^[\w-]+=/.test(word);
}

function isBareWord(word: string): boolean {
	return !/[.:]/.test(word);
}

/**
 * Rejects a non-option that follows an option. In an unquoted `allow=lan, 203.0.113.7`, the second word would otherwise
 * become a target URL. The error does not quote the word, because it may be part of a secret.
 */
function rejectArgumentAfterOption(words: readonly string[]): void {
	const strayIndex = words.findIndex((word, at) => !isOption(word) && isOption(words[at - 1] ?? ""));
	if (strayIndex < 0) return;

	const name = words[strayIndex - 1]?.split("=")[0];
	throw new DiscoError(
		"ARGUMENT_INVALID",
		`the argument after the option ${name} is not OPTION=VALUE; put URLs before the options, and quote a value that contains spaces`,
	);
}

/**
 * Rejects a target without a dot or colon. If the user typed `allow lan` instead of `allow=lan`, both words would
 * otherwise become targets, and the route would be unprotected.
 */
function rejectBareWord(urls: readonly string[]): void {
	const bareWord = urls.find(isBareWord);
	if (bareWord !== undefined)
		throw new DiscoError("ARGUMENT_INVALID", `"${bareWord}" is neither a URL nor OPTION=VALUE`);
}

/** Rejects the options and targets that work only for HTTP routes. */
function validateTcpRoute(address: RouteAddress, urls: readonly string[], optionNames: readonly string[]): void {
	const httpOnlyOption = optionNames.find((name) => name !== "use" && !findOption(name)?.worksWithTcp);
	if (httpOnlyOption !== undefined)
		throw new DiscoError("ROUTE_INVALID", `${httpOnlyOption} does not work with ${address.scheme}://`);

	// A target without a scheme or port would default to port 80, which makes sense only for HTTP.
	const urlWithoutPort = urls.find((url) => !schemeOrPortPattern.test(url));
	if (urlWithoutPort !== undefined)
		throw new DiscoError("ROUTE_INVALID", `the target "${urlWithoutPort}" has no port; use tcp://HOST:PORT`);
}

/**
 * Applies the operations in one transaction. Instances of the `replacedServices` that the operations do not register
 * again are deleted.
 */
async function applyChanges(
	client: Client,
	replacedServices: readonly string[],
	operations: readonly TxnOperation[],
): Promise<void> {
	const result = await client.txn.apply(await withStaleInstancesRemoved(client, replacedServices, operations));
	if (!result.committed) throw new DiscoError("ROUTE_REFUSED", `nothing was changed: ${result.errors[0]?.What}`);
}

/** Returns an unused service name that is also valid in DNS, such as `nas-example-com`. */
async function pickServiceName(client: Client, address: RouteAddress): Promise<string> {
	const baseName = placeName(address)
		.replace(/^:/, "tcp-")
		.replace("*", "any")
		.replaceAll(/[^a-z0-9]+/g, "-")
		// A DNS label has at most 63 characters, and a suffix such as `-2` may still be added.
		.slice(0, 58);

	const takenNames = new Set(Object.keys((await client.catalog.services()).value).map((name) => name.toLowerCase()));
	let name = baseName;
	for (let number = 2; takenNames.has(name); number++) name = `${baseName}-${number}`;
	return name;
}

/**
 * Plans the removal of an address from the manually added services. `emptied` lists the services that have no other
 * address and must be deleted or replaced. `changes` are the operations that remove the address from the other
 * services.
 */
async function planRemoval(client: Client, address: RouteAddress) {
	const changes: TxnOperation[] = [];
	const emptied = new Set<string>();

	for (const service of await readExternalInstances(client)) {
		const Meta = removeAddress(service.Meta ?? {}, placeName(address));
		if (Meta === undefined) continue;
		if ("route" in Meta) changes.push({ service: { verb: "cas", node: externalNode, service: { ...service, Meta } } });
		else emptied.add(service.Service);
	}

	return { changes, emptied: [...emptied] };
}

/**
 * Returns a service's metadata without `removedAddress` (in the form that `placeName` returns, such as
 * `example.com/api`), or undefined if the metadata does not contain that address.
 *
 * Routes are stored under the keys `route`, `route_2` and so on, each with a list of addresses. Their options have keys
 * such as `route_2_allow`. A route that loses its last address is dropped together with its options, and the remaining
 * routes are renumbered.
 */
function removeAddress(meta: Meta, removedAddress: string): Meta | undefined {
	const isRemoved = (address: string) => normalizeAddress(address) === removedAddress;

	const routes = Object.entries(meta)
		.filter(([key]) => routeKeyPattern.test(key))
		.map(([key, text]) => ({ key, addresses: text.split(/[\s,]+/) }));
	if (!routes.some(({ addresses }) => addresses.some(isRemoved))) return undefined;

	const remainingRoutes = routes
		.map(({ key, addresses }) => ({ key, addresses: addresses.filter((each) => !isRemoved(each)) }))
		.filter(({ addresses }) => addresses.length > 0);
	return renumberRoutes(meta, remainingRoutes);
}

/** Lowercases an address, and strips its scheme and trailing slash. */
function normalizeAddress(address: string): string {
	return address
		.toLowerCase()
		.replace(/^\w+:\/\//, "")
		.replace(/\/$/, "");
}

/** Rewrites the metadata so that it has only these routes, numbered without gaps. Keys unrelated to routes are kept. */
function renumberRoutes(
	meta: Meta,
	routes: readonly { readonly key: string; readonly addresses: readonly string[] }[],
): Meta {
	const entries = Object.entries(meta).flatMap(([key, value]): [string, string][] => {
		const routeKey = owningRoutePattern.exec(key)?.[0];
		if (routeKey === undefined) return [[key, value]];

		const route = routes.find((each) => each.key === routeKey);
		if (route === undefined) return [];

		const newIndex = routes.indexOf(route);
		const newKey = key.replace(routeKey, newIndex === 0 ? "route" : `route_${newIndex + 1}`);
		const newValue = key === routeKey ? route.addresses.join(",") : value;
		return [[newKey, newValue]];
	});
	return Object.fromEntries(entries);
}
