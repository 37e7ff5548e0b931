import type { LostServer } from "../../index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, joinHint, warning } from "../finding.ts";
import { shellWord } from "../shell-word.ts";

/** The maximum number of services that a message lists. */
const namesMax = 10;
const unknownAdvice = "try again; if ACLs are enabled, use a token with operator:read";

/**
 * Reports that the list of servers or their health could not be read. Otherwise that would go unnoticed, because the
 * other rules find no problems in missing data. Without a leader, the `no-leader` problem reports the cause instead.
 */
export function findUnknownServers({ serversError, servers, lostServers: lost, leader }: Facts): readonly Finding[] {
	if (leader === "") return [];

	if (serversError === undefined) {
		const unknown = servers
			.filter(({ isAlive, isHealthy }) => isAlive && isHealthy === undefined)
			.map(({ name }) => name);

		// If the request for the lost servers failed too, `findLostServers` already gives the same advice.
		if (unknown.length === 0 || "error" in lost) return [];
		return [warning("servers-unknown", `the leader did not report the health of ${unknown.join(", ")}`, unknownAdvice)];
	}

	return [warning("servers-unknown", `failed to read the list of servers: ${serversError}`, unknownAdvice)];
}

/**
 * Reports the "lost" servers: those that failed and were then removed by autopilot. No other rule can notice them,
 * because the servers and their services have disappeared from all other facts.
 */
export function findLostServers({ lostServers: all, isOnEtcd, serversError, leader }: Facts): readonly Finding[] {
	if ("error" in all) {
		// If the list of servers could not be read either, `findUnknownServers` already gives the same advice. Without a
		// leader, the `no-leader` problem reports the cause.
		if (serversError !== undefined || leader === "") return [];
		const text = `failed to get the list of lost servers from the leader: ${all.error}`;
		return [warning("servers-unknown", text, unknownAdvice)];
	}

	return all.map((lost) => {
		const hadInstances = lost.Instances !== 0;
		const removedAt = lost.Removed.slice(0, 19).replace("T", " ");
		const text = `server ${lost.Name} failed, and was removed at ${removedAt} UTC${describeLostInstances(lost)}`;
		const advice =
			`start it again${isOnEtcd ? "" : " with its data directory"}. If it is permanently gone: add a new server (${joinHint}), ` +
			`${hadInstances ? "start its services elsewhere, " : ""}then run disco force-leave ${shellWord(lost.Name)}`;

		const createFinding = hadInstances ? failure : warning;
		return createFinding("server-lost", text, advice, {
			...about("node", lost.Name),
			Since: lost.Removed,
			Reason: `Stopped responding and was removed${describeLostInstances(lost)}`,
		});
	});
}

/** Returns a suffix such as " with 2 service instances (api, web)", or an empty string if the server had none. */
function describeLostInstances({ Instances: count, Services: services }: LostServer): string {
	if (count === 0) return "";
	const names = `${services.slice(0, namesMax).join(", ")}${services.length > namesMax ? " and others" : ""}`;
	return ` with ${count} service ${count === 1 ? "instance" : "instances"}${names === "" ? "" : ` (${names})`}`;
}
