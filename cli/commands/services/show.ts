import { type Client, isHttpStatus, type ReadOptions } from "../../../client/index.ts";
import { fallbackOnFailure } from "../../../lib/async/fallback-on-failure.ts";
import { mapConcurrently } from "../../../lib/async/map-concurrently.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { outputWidth, wrapWithLabel } from "../../../lib/terminal/wrap.ts";
import type { LostServer, Tool } from "../../../protocol/api/index.ts";
import { type Ejection, listEjections } from "../../../protocol/api/instance-state.ts";
import { findBalancers, mergeRoutes } from "../../../protocol/routes/index.ts";
import { readLostServers } from "../../../status/client/servers.ts";
import { type Fault, findFaults, listCrashes } from "../../../status/service-faults.ts";
import {
	buildServiceRows,
	hasInstanceCounts,
	isUserService,
	type ServiceCounts,
	type ServiceRow,
} from "../../../status/service-rows.ts";
import type { CommandIo } from "../../command.ts";
import { withClient } from "../../input/client-flags.ts";
import { allNodes, allServices, type HiddenEntries, named } from "../../input/hidden-entries.ts";
import { jsonText } from "../../output/format.ts";
import { describeMissingService } from "../../output/unknown-service.ts";
import { listInstances, summarizeService } from "./instances.ts";
import { formatServiceDetails, formatServiceList, type RoutedService } from "./text.ts";

/**
 * Limits the wait for routes and lost servers (failed servers that were removed from the cluster), because the list is
 * still useful without them.
 */
const contextTimeout = { timeoutMs: 3_000 };
const staleWarning = "the cluster has no leader, so this is the last state that it recorded";
const hiddenWarning = "access control hides some services or instances from this token";

/**
 * Prints all services, or the instances of the service `name`. `fallbackAdvice` is printed if the name is unknown and
 * no service has a similar name.
 */
export function showServices(
	name: string | undefined,
	{
		values,
		json,
		io,
		fallbackAdvice,
	}: {
		readonly values: Parameters<typeof withClient>[0];
		readonly json: boolean;
		readonly io: CommandIo;
		readonly fallbackAdvice: string | undefined;
	},
): Promise<number> {
	const width = outputWidth(io);
	const warn = (text: string) => io.stderr(wrapWithLabel("Warning: ", text, width));

	return withClient(values, io, async (client, read, hidden) => {
		if (name === undefined) {
			const { counts, isFiltered } = await readCounts(client, read, hidden);
			const { lost, faults, withRoutes } = await readContext(client, warn);
			const services = buildServiceRows(counts, lost, faults).map(withRoutes);

			if (isFiltered) warn(hiddenWarning);
			if (json) io.stdout(jsonText(services.map(serviceToJson)));
			// If ACLs hide every service, skip the list, because it would wrongly say that no services exist.
			else if (services.length > 0 || !isFiltered) io.stdout(formatServiceList(services, width));
			return 0;
		}

		const found = await client.health.service(name, { ...read, brief: true });
		const { value: entries, filteredByAcls } = found;
		const context = await readContext(client, warn);

		// Service names are case-insensitive in the catalog, so use the spelling with which the service was registered.
		const canonicalName = entries[0]?.Service.Service ?? name;
		const lost = context.lost.filter(({ Services }) => Services.includes(canonicalName));
		const row = buildRowFromInstances(canonicalName, entries, lost, context.faults);

		if (row === undefined) {
			await hidden.refuse(found, named("service", name), allNodes);
			// `missingReason` is undefined if the service is in the catalog. Its instances must then be hidden by ACLs.
			const missingReason = await describeMissingService(client, name, { read, fallbackAdvice });
			throw new DiscoError(
				"SERVICE_UNKNOWN",
				missingReason ?? `no instance of "${name}" is visible; the token needs node:read`,
			);
		}

		if (filteredByAcls) warn(hiddenWarning);
		const isStale = !found.knownLeader;
		if (isStale) warn(staleWarning);
		const service = context.withRoutes(row);
		const instances = listInstances(entries, { ...context, isStale });

		if (json) io.stdout(jsonText({ ...serviceToJson(service), Instances: instances }));
		else io.stdout(formatServiceDetails(service, { instances, lost, width, nowMs: Date.now() }));
		return 0;
	});
}

/** Returns the row for one service, or undefined if neither an instance nor a lost server has that service. */
function buildRowFromInstances(
	name: string,
	entries: Parameters<typeof summarizeService>[1],
	lost: readonly LostServer[],
	faults: ReadonlyMap<string, readonly Fault[]>,
): ServiceRow | undefined {
	const summaries = entries.length === 0 ? [] : [summarizeService(name, entries)];
	return buildServiceRows(summaries, lost, faults).find((row) => row.name === name);
}

/**
 * Reads how many instances of each service are healthy. Consul's summaries do not include these counts, so with Consul
 * this takes one request per service.
 */
async function readCounts(
	client: Client,
	read: ReadOptions,
	hidden: HiddenEntries,
): Promise<{ readonly counts: readonly ServiceCounts[]; readonly isFiltered: boolean }> {
	const listed = await client.summaries.briefServices(read);
	const { value, filteredByAcls } = listed;
	const summaries = value.filter(isUserService);
	const counts = hasInstanceCounts(summaries)
		? summaries
		: await mapConcurrently(summaries, async ({ Name }) =>
				summarizeService(Name, (await client.health.service(Name, read)).value),
			);

	const withInstances = counts.filter(({ InstanceCount }) => InstanceCount > 0);
	if (withInstances.length === 0) await hidden.refuse(listed, allServices, allNodes);
	return { counts: withInstances, isFiltered: filteredByAcls === true };
}

/**
 * Reads the lost servers (failed servers that were removed from the cluster) and the routes. If a request fails, it
 * warns and continues without that information.
 */
async function readContext(
	client: Client,
	warn: (text: string) => void,
): Promise<{
	readonly lost: readonly LostServer[];
	readonly tools: readonly Tool[];
	readonly ejections: readonly Ejection[];
	readonly faults: ReadonlyMap<string, readonly Fault[]>;
	readonly withRoutes: (row: ServiceRow) => RoutedService;
}> {
	const warnAndSkip = (subject: string) => (error: unknown) => {
		const fallback = fallbackOnFailure([])(error);
		// A 404 needs no warning: it comes from Consul or from an agent that runs with `-compat`, which have no balancers.
		if (!isHttpStatus(error, 404))
			warn(
				`failed to read ${subject}: ${isHttpStatus(error, 403) ? "the token lacks permission" : errorMessage(error)}`,
			);
		return fallback;
	};

	const [lost, tools] = await Promise.all([
		readLostServers(client, contextTimeout).catch(warnAndSkip("lost servers")),
		client.consumers.tools(contextTimeout).catch(warnAndSkip("routes")),
	]);

	const merged = mergeRoutes(findBalancers(tools));
	const ejections = listEjections(merged);
	const routes = new Map<string, readonly string[]>();
	for (const { Service, Address, State } of merged) {
		if (State !== "refused") routes.set(Service, [...(routes.get(Service) ?? []), Address]);
	}

	return {
		lost,
		tools,
		ejections,
		faults: findFaults(merged, listCrashes(tools)),
		withRoutes: (row) => ({ ...row, routes: (routes.get(row.name) ?? []).toSorted() }),
	};
}

function serviceToJson({ name, state, servingCount, instanceCount, cause, routes, tags }: RoutedService): object {
	return {
		Name: name,
		State: state,
		Serving: servingCount,
		Total: instanceCount,
		Cause: cause,
		Routes: routes,
		Tags: tags,
	};
}
