import { readJson } from "../../../client/index.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import { fittedColumns } from "../../../lib/terminal/columns.ts";
import type { AgentCheck, AgentService } from "../../../protocol/api/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { allServices } from "../../input/hidden-entries.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

/** A service has the status of its worst check. */
const statusesBestToWorst = ["passing", "warning", "critical"];

export const servicesList = simpleCommand({
	usage: "[options]",
	about: `Print the services that are registered with the agent, with their IDs, addresses and health. Run "disco services" to list the services in the whole
datacenter.`,
	examples: ["disco services list", "disco services list -format=json | jq -r '.[].ID'"],
	flags: { ...formatFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const { services, checks, address } = await withClient(values, io, async (client, _read, hidden) => {
			const listed = await readJson<Readonly<Record<string, AgentService>>>(client, "/v1/agent/services");
			const services = Object.values(listed.value);
			if (services.length === 0) await hidden.refuse(listed, allServices);

			return {
				services,
				checks: Object.values(await client.agent.checks()),
				address: (await client.agent.self()).Member.Addr,
			};
		});

		const found = services
			.map((service) => ({
				ID: service.ID,
				Service: service.Service,
				Address: service.Address || address,
				Port: service.Port || 0,
				Status: worstStatus(checks.filter(({ ServiceID }) => ServiceID === service.ID)),
				Tags: service.Tags ?? [],
			}))
			.sort((a, b) => (a.Service === b.Service ? compare(a.ID, b.ID) : compare(a.Service, b.Service)));

		if (json) io.stdout(jsonText(found));
		else if (found.length === 0) io.stderr("No services are registered with this agent\n");
		else {
			const rows = found.map((each) => [
				each.ID,
				each.Service,
				formatAddress(each.Address, each.Port),
				each.Status,
				each.Tags.join(","),
			]);
			io.stdout(
				fittedColumns([["ID", "Service", "Address", "Status", "Tags"], ...rows], {
					width: io.columns,
					expendable: ["Tags"],
				}),
			);
		}
		return 0;
	},
});

/** Returns the address of a service, with the port if it has one. */
function formatAddress(address: string, port: number): string {
	return port === 0 ? address : hostPort(address, port);
}

function worstStatus(checks: readonly AgentCheck[]): string {
	return (
		statusesBestToWorst[Math.max(0, ...checks.map(({ Status }) => statusesBestToWorst.indexOf(Status)))] ?? "passing"
	);
}

function compare(a: string, b: string): number {
	return a < b ? -1 : a > b ? 1 : 0;
}
