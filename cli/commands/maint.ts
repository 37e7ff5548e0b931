import { type Client, isHttpStatus, readJson } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type AgentCheck, nodeMaintenanceId, serviceMaintenancePrefix } from "../../protocol/api/index.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { findInstanceByName } from "../input/find-instance.ts";
import { allServices, type HiddenEntries, named } from "../input/hidden-entries.ts";
import { formatFlags, jsonText, wantsJson } from "../output/format.ts";

export const maint = simpleCommand({
	usage: "[options]",
	about:
		"Put the node or a service into maintenance, or take it out again. During maintenance, the node or service is excluded from DNS and health queries. Without options, print what is in maintenance.",
	examples: [
		"disco maint -enable -reason 'new disk'",
		"disco maint -enable -service api-1",
		"disco maint -enable -node db-2",
		"disco maint",
	],
	flags: {
		disable: { kind: "bool", usage: "End maintenance" },
		enable: { kind: "bool", usage: "Start maintenance" },
		node: { kind: "string", usage: "Name of another node (default: the agent's own)", placeholder: "name" },
		reason: { kind: "string", usage: "Reason to show in the check", placeholder: "text" },
		service: {
			kind: "string",
			usage: "ID of a service, or CONTAINER@NODE (default: the whole node)",
			placeholder: "id",
		},
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { enable = false, disable = false, reason, service, node } = values;
		if (enable && disable) throw argumentError("specify either -enable or -disable, not both");
		if (!enable && reason !== undefined) throw argumentError("-reason needs -enable");

		const onlyLists = !enable && !disable;
		if (onlyLists && service !== undefined) throw argumentError("-service needs -enable or -disable");
		if (onlyLists && node !== undefined) throw argumentError("-node needs -enable or -disable");

		return withClient(values, io, async (client, _read, hidden) => {
			if (onlyLists) {
				const entries = await listMaintenance(client, hidden);
				if (entries.length === 0) io.stderr("Neither the node nor any of its services is in maintenance\n");
				io.stdout(wantsJson(values.format) ? jsonText(entries) : entries.map(formatEntry).join("\n"));
				return 0;
			}

			const options = reason === undefined ? {} : { reason };
			if (node !== undefined) await setRemoteMaintenance(client.agents, { node, service, enable }, options);
			else if (service === undefined) await client.agent.maintenance(enable, options);
			else {
				await client.agent.serviceMaintenance(service, enable, options).catch(async (error: unknown) => {
					if (!isHttpStatus(error, 404)) throw error;
					const found = await findInstanceByName(client, service);
					await client.agents.serviceMaintenance(found.node, found.service.ID, enable, options);
				});
			}

			io.stdout(`${describeTarget(node, service)} is ${enable ? "in maintenance" : "no longer in maintenance"}\n`);
			return 0;
		});
	},
});

/** Names the service or, without one, the node whose maintenance mode was changed. */
function describeTarget(node: string | undefined, service: string | undefined): string {
	if (service !== undefined) return `Service ${service}`;
	return node === undefined ? "Node" : `Node ${node}`;
}

function setRemoteMaintenance(
	agents: Client["agents"],
	{ node, service, enable }: { readonly node: string; readonly service: string | undefined; readonly enable: boolean },
	options: { readonly reason?: string },
): Promise<void> {
	if (service === undefined) return agents.maintenance(node, enable, options);
	return agents.serviceMaintenance(node, service, enable, options);
}

/** A node or service in maintenance. Only services have a `ServiceID`. */
interface MaintenanceEntry {
	readonly Node?: string;
	readonly ServiceID?: string;
	readonly Reason: string;
}

async function listMaintenance(client: Client, hidden: HiddenEntries): Promise<readonly MaintenanceEntry[]> {
	const { NodeName } = (await client.agent.self()).Config;
	// With the filter, the agent reports hidden checks only if they are those of a maintenance.
	const filter = `CheckID == "${nodeMaintenanceId}" or CheckID matches "^${serviceMaintenancePrefix}"`;
	const listed = await readJson<Readonly<Record<string, AgentCheck>>>(client, "/v1/agent/checks", { filter });
	const checks = Object.values(listed.value);
	if (checks.length === 0) await hidden.refuse(listed, named("node", NodeName), allServices);

	const node = checks.find((check) => check.CheckID === nodeMaintenanceId);
	const services = checks
		.filter((check) => check.CheckID.startsWith(serviceMaintenancePrefix))
		.map((check) => ({ ServiceID: check.CheckID.slice(serviceMaintenancePrefix.length), Reason: check.Notes }));

	if (node === undefined) return services;
	return [{ Node: NodeName, Reason: node.Notes }, ...services];
}

function formatEntry({ Node: node, ServiceID: id, Reason: reason }: MaintenanceEntry): string {
	return node === undefined
		? `Service:\n  ID:     ${id}\n  Reason: ${reason}\n`
		: `Node:\n  Name:   ${node}\n  Reason: ${reason}\n`;
}

function argumentError(text: string): DiscoError {
	return new DiscoError("ARGUMENT_INVALID", text);
}
