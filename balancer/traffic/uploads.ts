import { HaproxyMaster, ignoreNoReply, nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { backendNumber } from "../../protocol/routes/backend-number.ts";
import { instanceSuffix } from "./route-meter.ts";
import type { RouteWatch } from "./route-watch.ts";

const workerTimeoutMs = 1_000;

/** Returns `UploadedBytes` for the instance whose server name ends in `suffix`. */
export type UploadCounter = (served: RouteWatch["served"], suffix: string) => number;

/**
 * Reads how much of each unanswered request has arrived. Returns undefined if HAProxy does not reply, and fails with
 * `HAPROXY_ANSWER` if its reply lacks a field.
 */
export async function readUploads(masterSocket: string): Promise<UploadCounter | undefined> {
	const master = new HaproxyMaster(nodeHaproxyClient, masterSocket);
	const requests = await master.listUnansweredRequests(workerTimeoutMs).catch(ignoreNoReply);
	if (requests === undefined) return undefined;

	return ({ route, backend: { servers } }, suffix) =>
		requests
			.filter(
				({ backend, server }) => backendNumber(backend) === route.number && instanceSuffix(server, servers) === suffix,
			)
			.reduce((sum, { receivedBytes }) => sum + receivedBytes, 0);
}
