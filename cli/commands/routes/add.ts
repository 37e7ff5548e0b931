import type { Client, TxnOperation } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { externalNode, parseRouteAddress, type RouteAddress, routeAddressText } from "../../../lib/routes/index.ts";
import { optionNamed, parseOptions, placeName, readAssignments } from "../../../template/balancer/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { externalInstances, externalRouteOperations, withStaleInstancesRemoved } from "./external.ts";
import { projectFlag, removeVacantRoute } from "./owners.ts";

type Meta = Readonly<Record<string, string>>;

const flags = { datacenter: serverFlags.datacenter, ...clientFlags };

export const routesAdd = simpleCommand({
	usage: "[options] ADDRESS URL... [OPTION=VALUE...]",
	about:
		"Route an address to a host outside Docker. Requests are balanced across the URLs. Adding the address again replaces its URLs and options.",
	examples: [
		"disco routes add nas.example.com https://192.168.1.20:5001",
		"disco routes add printer.example.com http://printer.lan allow=lan",
	],
	flags,
	async run({ values, rest }, io) {
		const isOption = (word: string) => /^[\w-]+=/.test(word);
		const words = rest.filter((word) => !isOption(word));
		requireArguments(words, 2, 51, "an ADDRESS and 1 to 50 URLs");
		const [given = "", ...urls] = words;

		// With "allow=lan, 203.0.113.7", the second word would become a target. The error does not quote the word, because
		// it may be part of a secret.
		const stray = rest.findIndex((word, at) => !isOption(word) && isOption(rest[at - 1] ?? ""));
		if (stray >= 0) {
			const name = rest[stray - 1]?.split("=")[0];
			throw new DiscoError(
				"ARGUMENT_INVALID",
				`the argument after the option ${name} is not OPTION=VALUE; put URLs before the options, and quote a value that contains spaces`,
			);
		}

		// With "allow lan", both words would otherwise become targets, and the route would be unprotected.
		const bare = urls.find((url) => !/[.:]/.test(url));
		if (bare !== undefined) throw new DiscoError("ARGUMENT_INVALID", `"${bare}" is neither a URL nor OPTION=VALUE`);

		const address = parseRouteAddress(given);
		const options = readAssignments(rest.filter(isOption));
		parseOptions({ options, prefix: "" });
		const misplaced = [...options.keys()].find((name) => name !== "use" && !optionNamed(name)?.worksWithTcp);
		if (!address.scheme.startsWith("http") && misplaced !== undefined)
			throw new DiscoError("ROUTE_INVALID", `${misplaced} does not work with ${address.scheme}://`);
		const portless = address.scheme.startsWith("http") ? undefined : urls.find((url) => !/:\/\/|:\d+\/?$/.test(url));
		if (portless !== undefined)
			throw new DiscoError("ROUTE_INVALID", `the target "${portless}" has no port; use tcp://HOST:PORT`);

		const route = routeAddressText(address);
		const meta = { route, ...Object.fromEntries([...options].map(([name, value]) => [`route_${name}`, value])) };

		const name = await withClient(values, io, async (client) => {
			const { changes, emptied } = await planRemoval(client, address);
			// Reuse the service that already has this address, so that the route is not interrupted.
			const name = emptied[0] ?? (await pickServiceName(client, address));
			await applyChanges(client, [name, ...emptied], [...changes, ...externalRouteOperations({ name, urls, meta })]);
			return name;
		});

		io.stdout(`Added the route ${route} as the service ${name}. "disco routes" shows its state\n`);
		return 0;
	},
});

export const routesRemove = simpleCommand({
	usage: "[options] ADDRESS",
	about: "Remove a route created by disco routes add or disco routes import, or one that has lost all its instances.",
	examples: ["disco routes remove nas.example.com"],
	flags: { ...projectFlag, ...flags },
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one ADDRESS");
		const address = parseRouteAddress(rest[0] ?? "");
		const route = routeAddressText(address);

		await withClient(values, io, async (client) => {
			const { changes, emptied } = await planRemoval(client, address);
			if (changes.length + emptied.length > 0) await applyChanges(client, emptied, changes);
			else if (!(await removeVacantRoute(client, address, values.project)))
				throw new DiscoError(
					"ROUTE_UNKNOWN",
					`${route} is not a manually added route, or the token lacks permission to read it; to remove a container's route, stop the container first`,
				);
		});

		io.stdout(`Removed the route ${route}\n`);
		return 0;
	},
});

async function applyChanges(
	client: Client,
	replaced: readonly string[],
	operations: readonly TxnOperation[],
): Promise<void> {
	const result = await client.txn.apply(await withStaleInstancesRemoved(client, replaced, operations));
	if (!result.committed) throw new DiscoError("ROUTE_REFUSED", `nothing was changed: ${result.errors[0]?.What}`);
}

/** Returns an unused service name that is also valid in DNS, such as `nas-example-com`. */
async function pickServiceName(client: Client, address: RouteAddress): Promise<string> {
	const stem = placeName(address)
		.replace(/^:/, "tcp-")
		.replace("*", "any")
		.replaceAll(/[^a-z0-9]+/g, "-")
		.slice(0, 58);

	const taken = new Set(Object.keys((await client.catalog.services()).value).map((name) => name.toLowerCase()));
	let name = stem;
	for (let number = 2; taken.has(name); number++) name = `${stem}-${number}`;
	return name;
}

/**
 * Plans the removal of an address. `emptied` lists the services that have no other address, and `changes` removes the
 * address from the rest.
 */
async function planRemoval(client: Client, address: RouteAddress) {
	const changes: TxnOperation[] = [];
	const emptied = new Set<string>();

	for (const service of await externalInstances(client)) {
		const Meta = removeAddress(service.Meta ?? {}, placeName(address));
		if (Meta === undefined) continue;
		if ("route" in Meta) changes.push({ service: { verb: "cas", node: externalNode, service: { ...service, Meta } } });
		else emptied.add(service.Service);
	}

	return { changes, emptied: [...emptied] };
}

/**
 * Returns the metadata without the address `place`, with the remaining routes renumbered. Returns undefined if the
 * metadata does not contain the address.
 */
function removeAddress(meta: Meta, place: string): Meta | undefined {
	const matchesPlace = (text: string) =>
		text
			.toLowerCase()
			.replace(/^\w+:\/\//, "")
			.replace(/\/$/, "") === place;

	const lists = Object.entries(meta).flatMap(([key, text]) =>
		/^route(?:_\d+)?$/.test(key) ? { key, addresses: text.split(/[\s,]+/) } : [],
	);
	if (!lists.some(({ addresses }) => addresses.some(matchesPlace))) return undefined;

	const remaining = lists.filter(({ addresses }) => !addresses.every(matchesPlace));
	const entries = Object.entries(meta).flatMap(([key, value]) => {
		const prefix = /(?<=^|^warning_|^translated_order_)route(?:_\d+)?(?=_|$)/.exec(key)?.[0];
		if (prefix === undefined) return [[key, value]];

		const at = remaining.findIndex((list) => list.key === prefix);
		const text = key === prefix ? remaining[at]?.addresses.filter((each) => !matchesPlace(each)).join(",") : value;
		return at < 0 ? [] : [[key.replace(prefix, at === 0 ? "route" : `route_${at + 1}`), text]];
	});
	return Object.fromEntries(entries);
}
