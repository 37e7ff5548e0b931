import { formatColumns } from "../../../lib/terminal/columns.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

/** The counts of one datacenter in `/v1/operator/usage`. */
interface ServiceUsage {
	readonly Services: number;
	readonly ServiceInstances: number;
	/** Number of mesh services of each kind. disco stores them, but they have no effect. */
	readonly ConnectServiceInstances: Readonly<Record<string, number>>;
	/** Number of service instances that are not part of a service mesh, excluding the servers themselves. */
	readonly BillableServiceInstances: number;
	readonly Nodes: number;
}

type Rows = readonly (readonly [datacenter: string, usage: ServiceUsage])[];

export const usageInstances = simpleCommand({
	usage: "[options]",
	about: "Print how many services, instances and nodes are registered.",
	examples: ["disco operator usage instances", "disco operator usage instances -all-datacenters"],
	flags: {
		"all-datacenters": { kind: "bool", usage: "Include all datacenters" },
		billable: { kind: "bool", usage: "Count only services that are not part of a service mesh" },
		connect: { kind: "bool", usage: "Count only services that are part of a service mesh" },
		...formatFlags,
		...serverFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const query = { global: values["all-datacenters"], stale: values.stale };
		const response = await withClient(values, io, (client) => client.call({ path: "/v1/operator/usage", query }));
		const { Usage } = JSON.parse(response.body.toString("utf8")) as {
			readonly Usage: Readonly<Record<string, ServiceUsage>>;
		};

		if (json) {
			io.stdout(jsonText(Usage));
			return 0;
		}

		const rows = Object.entries(Usage).sort(([a], [b]) => (a < b ? -1 : 1));
		if (values.connect !== true) io.stdout(`${formatBillableUsage(rows)}\n`);
		if (values.billable !== true) io.stdout(formatMeshUsage(rows));
		return 0;
	},
});

function formatBillableUsage(rows: Rows): string {
	const total = (count: (usage: ServiceUsage) => number) =>
		String(rows.reduce((sum, [, usage]) => sum + count(usage), 0));
	const instances = total(({ BillableServiceInstances }) => BillableServiceInstances);

	const totalRow = ["Total", total(({ Nodes }) => Nodes), total(({ Services }) => Services), instances];

	return [
		`Billable Service Instances Total: ${instances}\n`,
		...rows.map(([name, usage]) => `${name} Billable Service Instances: ${usage.BillableServiceInstances}\n`),
		"\n",
		formatColumns([
			["Datacenter", "Nodes", "Services", "Service instances"],
			...rows.map(([name, usage]) => [
				name,
				String(usage.Nodes),
				String(usage.Services),
				String(usage.BillableServiceInstances),
			]),
			...(rows.length > 1 ? [totalRow] : []),
		]),
	].join("");
}

function formatMeshUsage(rows: Rows): string {
	const meshRows = rows.flatMap(([name, usage]) =>
		Object.entries(usage.ConnectServiceInstances).map(([kind, count]) => [name, kind, String(count)]),
	);
	return `Connect Services\n${formatColumns([["Datacenter", "Type", "Service instances"], ...meshRows])}`;
}
