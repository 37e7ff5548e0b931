import { ownerKey, placeName, primaryName, readOwners, toPrimary, withStandbys } from "../../../balancer/index.ts";
import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { MergedRoute } from "../../../protocol/api/index.ts";
import { parseRouteAddress, routeAddressText } from "../../../protocol/routes/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { projectFlag, readRoutesAt } from "./owners.ts";

export const routesMove = simpleCommand({
	usage: "[options] ADDRESS INSTANCE",
	about: `Move an internal TCP name, such as that of a database, to another running instance. INSTANCE is a container, a machine, CONTAINER@MACHINE or
an instance's ID. Open connections stay on the previous instance, and no data is copied.`,
	examples: ["disco routes move tcp://db.internal:5432 shop-db-1@m2"],
	flags: { ...projectFlag, datacenter: serverFlags.datacenter, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 2, 2, "an ADDRESS and an INSTANCE");
		const [addressText = "", instanceName = ""] = rest;
		const address = parseRouteAddress(/^[^/]+:\d+$/.test(addressText) ? `tcp://${addressText}` : addressText);
		const text = routeAddressText(address);
		if (address.scheme !== "tcp" || address.host === "")
			throw new DiscoError(
				"ROUTE_INVALID",
				`only an address such as tcp://db.internal:5432 can be moved; run "disco routes reserve" to assign a host to another service`,
			);

		await withClient(values, io, async (client) => {
			const routes = await readRoutesAt(client, address, values.project);
			const { route, primary, title, obstacle } = selectInstance(
				await readCandidates(client, routes),
				instanceName,
				text,
			);
			if (obstacle !== undefined) throw new DiscoError("ROUTE_REFUSED", `cannot move ${text} to ${title}: ${obstacle}`);

			// The balancers send connections to the instance that the address's owner record names as `Primary`.
			const { Service, Project = "-" } = route;
			const key = ownerKey(placeName({ ...address, scope: Project }));
			// The previous primary becomes a standby even if it is stopped, because its data goes stale from now on.
			const { Primary: previous, Standbys = [] } =
				(await readOwners(client)).find((each) => each.key === key)?.owner ?? {};
			const standbys = previous === undefined ? Standbys : [...Standbys, primaryName(previous)];
			const owner = withStandbys({ Service, Address: text, Project, Primary: primary }, standbys);
			await client.kv.put(key, JSON.stringify(owner));
			io.stdout(
				`New connections to ${text} now go to ${title}. Stop the previous instance to close existing connections\n`,
			);
		});
		return 0;
	},
});

/** Returns the instances of the routes, each with the names by which a user can choose it. */
async function readCandidates(client: Client, routes: readonly MergedRoute[]) {
	const candidates = [];
	for (const route of routes) {
		const { value: entries } = await client.health.service(route.Service);

		for (const {
			Node: { Node },
			Service: service,
		} of entries) {
			const { ID } = service;
			if (!route.Instances.some((instance) => instance.Node === Node && instance.ID === ID)) continue;

			const Meta = service.Meta ?? {};
			const primary = toPrimary({ Node, ID, Meta });
			const title = primaryName(primary);
			candidates.push({
				route,
				primary,
				title,
				names: [title, primary.Name, Node, ID],
				obstacle: findObstacle(route, Meta),
			});
		}
	}
	return candidates;
}

/** Returns why the balancers would not pin the name to an instance with this metadata, or undefined if they would. */
function findObstacle({ Address, Cause, Options, Problems }: MergedRoute, meta: Readonly<Record<string, string>>) {
	if (Cause === "reserved") return Problems[0];
	if (Options.some((option) => /^(?:balance|failover)\b/.test(option)))
		return "with ROUTE_BALANCE or ROUTE_FAILOVER, the name is not pinned to a single instance";

	// Look for a route key that contains this address and has weight 0, such as `route_2` with `route_2_weight`.
	const isStandby = Object.entries(meta).some(
		([key, value]) => value.toLowerCase().includes(Address) && meta[`${key}_weight`] === "0",
	);
	return isStandby ? "it has ROUTE_WEIGHT=0; remove that label first" : undefined;
}

/** Returns the candidate that the user's name refers to. Fails unless there is exactly one. */
function selectInstance(candidates: Awaited<ReturnType<typeof readCandidates>>, instanceName: string, address: string) {
	const matching = candidates.filter(({ names }) => names.includes(instanceName));
	const [firstMatch] = matching;
	if (firstMatch !== undefined && matching.length === 1) return firstMatch;

	if (candidates.length === 0)
		throw new DiscoError(
			"ROUTE_UNKNOWN",
			`no running instance serves ${address}, or the token lacks permission to read it`,
		);
	const choices = (firstMatch === undefined ? candidates : matching).map(({ title }) => title).join(", ");
	throw new DiscoError(
		"ARGUMENT_INVALID",
		`"${instanceName}" does not match exactly one instance of ${address}; choose from ${choices}`,
	);
}
