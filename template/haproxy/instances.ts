import { crc32 } from "../../lib/checksum/index.ts";
import { formatIpAddress, parseIpAddress } from "../../lib/net/ip-address.ts";
import type { LeftOutInstance } from "../../protocol/api/index.ts";
import { validateEndpoint } from "../functions/index.ts";
import type { LeasedRecord } from "./lease-filter.ts";

/** A service instance, reduced to the fields that a backend needs. */
export interface Instance {
	/** Identifies the instance as long as it exists. */
	readonly key: string;
	/** A server name derived from the service ID. Instances on different nodes can have the same `label`. */
	readonly label: string;
	/** A server name derived from the service ID and the node. It is used if another server is already named `label`. */
	readonly longLabel: string;
	readonly address: string;
	readonly port: number;
	/** From 0 to 256. */
	readonly weight: number;
	readonly draining: boolean;
	readonly comment?: string;
}

type InstanceRecord = Pick<LeasedRecord, "Node" | "ID" | "Address" | "Port" | "Status" | "Weights" | "Comment">;

/** A record that HAProxy can use, with its normalized address and its weight before scaling. */
interface UsableRecord {
	readonly record: InstanceRecord;
	readonly address: string;
	readonly isNamed: boolean;
	readonly weight: number;
}

const portMax = 65_535;
/** HAProxy's maximum weight. */
const weightMax = 256;
/**
 * If the backend uses HAProxy's agent checks (`agent-check`), weights are multiplied by this factor, or by less if that
 * would exceed `weightMax`. Such an agent reports a percentage of the weight, and HAProxy would round 75% of 1 down to
 * 0, which takes the server out of rotation.
 */
export const agentWeightFactor = 10;
/**
 * The maximum number of characters of a service ID that are used in a server name. Longer IDs are truncated, and a
 * checksum keeps the names unique.
 */
const labelLengthMax = 100;

/**
 * Returns the instances that belong in a backend, and the reason for each one that HAProxy cannot use.
 *
 * Passing and warning instances receive requests, with their weight for that state. Instances in maintenance are
 * drained. Critical instances are omitted. If a weight exceeds 256, all weights are scaled so that the largest is 256.
 *
 * Set `agentChecked` if the servers use HAProxy's agent checks, which need larger weights (`agentWeightFactor`).
 *
 * The Runtime API accepts only IP addresses. With `allowsHostNames`, instances with a host name are returned in `named`
 * instead of being left out.
 */
export function selectInstances(
	records: readonly InstanceRecord[],
	agentChecked = false,
	allowsHostNames = false,
): {
	readonly instances: readonly Instance[];
	readonly named: readonly Instance[];
	readonly leftOut: readonly LeftOutInstance[];
} {
	const leftOut: LeftOutInstance[] = [];
	const usable: UsableRecord[] = [];
	for (const record of records) {
		if (record.Status === "critical") continue;

		const address = parseIpAddress(record.Address);
		const problem = findEndpointProblem(record, address !== undefined, allowsHostNames);
		if (problem !== undefined) {
			leftOut.push({ Node: record.Node, ID: record.ID, Reason: problem });
			continue;
		}

		const { Status, Weights } = record;
		const weight = Math.max(0, Status === "warning" ? Weights.Warning : Weights.Passing);
		const isNamed = address === undefined;
		usable.push({ record, address: isNamed ? record.Address : formatIpAddress(address), isNamed, weight });
	}

	const largestWeight = Math.max(1, ...usable.map(({ weight }) => weight));
	const preferredScale = agentChecked ? agentWeightFactor : 1;
	const scale = Math.min(preferredScale, weightMax / largestWeight);

	const select = (isNamed: boolean) =>
		usable.filter((entry) => entry.isNamed === isNamed).map((entry) => toInstance(entry, scale));
	return { instances: select(false), named: select(true), leftOut };
}

function findEndpointProblem({ Address, Port }: InstanceRecord, isIp: boolean, allowsHostNames: boolean) {
	if (!isIp && !allowsHostNames) {
		return `its address ${JSON.stringify(Address)} is not an IP address, and HAProxy accepts only IP addresses at run time`;
	}
	if (!(Port >= 1 && Port <= portMax)) return `its port ${Port} is not between 1 and ${portMax}`;
	if (isIp) return undefined;

	const connection = validateEndpoint("host", Address, Port);
	return "problem" in connection ? connection.problem : undefined;
}

export function describeLeftOut({ Node, ID, Reason }: LeftOutInstance): string {
	return `service ${JSON.stringify(ID)} on node ${JSON.stringify(Node)} is left out: ${Reason}`;
}

/**
 * Returns the server line of an instance with a host name. It stands outside of our section, so changing it needs a
 * reload. Its name ends with a checksum, which keeps it apart from the other servers.
 */
export function formatNamedServer({ key, address, port, weight, draining }: Instance): string {
	// `none` lets HAProxy start even if the name cannot be resolved.
	const options = `weight ${draining ? 0 : weight} init-addr last,libc,none`;
	return `\tserver ${toServerName(key)} ${address}:${port} ${options}`;
}

function toInstance({ record, address, weight }: UsableRecord, weightScale: number): Instance {
	return {
		key: `${record.Node}\0${record.ID}`,
		label: toServerName(record.ID),
		longLabel: toServerName(`${record.ID}_${record.Node}`),
		address,
		port: record.Port,
		// A positive weight is never rounded down to 0, because the server would then receive no requests.
		weight: weight === 0 ? 0 : Math.max(1, Math.round(weight * weightScale)),
		draining: record.Status === "maintenance",
		...(record.Comment !== undefined && { comment: record.Comment }),
	};
}

/**
 * Returns a server name that contains only characters that HAProxy allows. If characters were replaced, a checksum
 * keeps the name unique, regardless of which other IDs exist.
 */
function toServerName(id: string): string {
	const label = id.replace(/[^A-Za-z0-9_.:-]/gu, "_");
	if (label === id && label !== "" && label.length <= labelLengthMax) return label;
	return `${label.slice(0, labelLengthMax)}_${crc32(Buffer.from(id)).toString(16).padStart(8, "0")}`;
}
