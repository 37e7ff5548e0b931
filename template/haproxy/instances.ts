import { crc32 } from "../../lib/checksum/index.ts";
import { formatIpAddress, parseIpAddress } from "../../lib/net/ip-address.ts";
import type { ServiceInstanceRecord } from "../dependencies/index.ts";

/** An instance of a service, as a backend needs it. */
export interface Instance {
	/** Identifies the instance as long as it exists. */
	readonly key: string;
	/** A server name made from the service id. Instances on two nodes can have the same. */
	readonly label: string;
	/** A server name made from service id and node, for the case that another server already has `label`. */
	readonly longLabel: string;
	readonly address: string;
	readonly port: number;
	/** From 0 to 256. */
	readonly weight: number;
	readonly draining: boolean;
}

type InstanceRecord = Pick<ServiceInstanceRecord, "Node" | "ID" | "Address" | "Port" | "Status" | "Weights">;

const portMax = 65_535;
/** HAProxy's maximum weight. */
const weightMax = 256;
/**
 * With agent checks, weights are multiplied by this factor if they stay below the maximum. Agents report a percentage of the
 * weight, and HAProxy rounds 75 % of 1 down to 0, which would stop the server.
 */
export const agentWeightFactor = 10;
/** Longer service ids are cut; a checksum keeps them unique. */
const labelLengthMax = 100;

/**
 * Returns the instances that belong in a backend, and a message about each one that HAProxy cannot have.
 *
 * Passing and warning instances receive requests, with their weight for that state. Instances in maintenance are drained.
 * Critical ones are left out. If a weight exceeds 256, all are scaled so that the greatest is 256. For `agentChecked` see
 * `agentWeightFactor`.
 */
export function instancesOf(
	records: readonly InstanceRecord[],
	agentChecked = false,
): {
	readonly instances: readonly Instance[];
	readonly leftOut: readonly string[];
} {
	const leftOut: string[] = [];
	const taken: { readonly record: InstanceRecord; readonly address: string; readonly weight: number }[] = [];
	for (const record of records) {
		const { Node, ID, Address, Port, Status, Weights } = record;
		if (Status === "critical") continue;
		const address = parseIpAddress(Address);
		const reason =
			address === undefined
				? `its address ${JSON.stringify(Address)} is not an IP address, and HAProxy accepts nothing else while it runs`
				: !(Port >= 1 && Port <= portMax)
					? `its port ${Port} is not between 1 and ${portMax}`
					: undefined;
		if (address === undefined || reason !== undefined) {
			leftOut.push(`service ${JSON.stringify(ID)} on node ${JSON.stringify(Node)} is left out: ${reason}`);
			continue;
		}
		const weight = Math.max(0, Status === "warning" ? Weights.Warning : Weights.Passing);
		taken.push({ record, address: formatIpAddress(address), weight });
	}
	const scale = Math.min(
		agentChecked ? agentWeightFactor : 1,
		weightMax / Math.max(1, ...taken.map(({ weight }) => weight)),
	);
	const instances = taken.map(({ record, address, weight }) => ({
		key: `${record.Node}\0${record.ID}`,
		label: labelOf(record.ID),
		longLabel: labelOf(`${record.ID}_${record.Node}`),
		address,
		port: record.Port,
		weight: weight === 0 ? 0 : Math.max(1, Math.round(weight * scale)),
		draining: record.Status === "maintenance",
	}));
	return { instances, leftOut };
}

/**
 * Returns a server name with only the characters that HAProxy allows. If characters were replaced, a checksum keeps the name
 * unique, whatever other ids exist.
 */
function labelOf(id: string): string {
	const label = id.replace(/[^A-Za-z0-9_.:-]/gu, "_");
	if (label === id && label !== "" && label.length <= labelLengthMax) return label;
	return `${label.slice(0, labelLengthMax)}_${crc32(Buffer.from(id)).toString(16).padStart(8, "0")}`;
}
