import type { LostServer } from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, joinHint, removalCommand, warning } from "../finding.ts";

/** The maximum number of services that a message lists. */
const namesMax = 10;
const unknownAdvice = "try again; if ACLs are enabled, use a token with operator:read";

/**
 * Reports that the list of servers or their health could not be read. Otherwise that would go unnoticed, because the
 * other rules find no problems in missing data. Without a leader, the `no-leader` problem reports the cause instead.
 */
export function findUnknownServers({ serversError, servers, lostServers, leader }: Facts): readonly Finding[] {
	if (leader === "") return [];

	if (serversError === undefined) {
		const unknownNames = servers
			.filter(({ isAlive, isHealthy }) => isAlive && isHealthy === undefined)
			.map(({ name }) => name);

		// If the request for the lost servers failed too, `findLostServers` already gives the same advice.
		if (unknownNames.length === 0 || "error" in lostServers) return [];

		const text = `the leader did not report the health of ${unknownNames.join(", ")}`;
		return [warning("servers-unknown", text, unknownAdvice)];
	}

	return [warning("servers-unknown", `failed to read the list of servers: ${serversError}`, unknownAdvice)];
}

/**
 * Reports the "lost" servers: those that failed and were then removed by autopilot. No other rule can notice them,
 * because the servers and their services have disappeared from all other facts.
 */
export function findLostServers({ lostServers, isOnEtcd, serversError, leader }: Facts): readonly Finding[] {
	if ("error" in lostServers) {
		// If the list of servers could not be read either, `findUnknownServers` already gives the same advice. Without a
		// leader, the `no-leader` problem reports the cause.
		if (serversError !== undefined || leader === "") return [];
		const text = `failed to get the list of lost servers from the leader: ${lostServers.error}`;
		return [warning("servers-unknown", text, unknownAdvice)];
	}

	return lostServers.map((server) => describeLostServer(server, isOnEtcd));
}

/** Describes a lost server. It is a failure if service instances were lost with the server, and otherwise a warning. */
function describeLostServer(server: LostServer, isOnEtcd: Facts["isOnEtcd"]): Finding {
	const hadInstances = server.Instances !== 0;
	const removedAt = server.Removed.slice(0, 19).replace("T", " ");
	const text = `server ${server.Name} failed, and was removed at ${removedAt} UTC${describeLostInstances(server)}`;
	const advice =
		`start it again${isOnEtcd ? "" : " with its data directory"}. If it is permanently gone: add a new server (${joinHint}), ` +
		`${hadInstances ? "start its services elsewhere, " : ""}then run ${removalCommand(server.Name)}`;

	const createFinding = hadInstances ? failure : warning;
	return createFinding("server-lost", text, advice, {
		...about("node", server.Name),
		Since: server.Failed ?? server.Removed,
		Reason: `Stopped responding and was removed${describeLostInstances(server)}`,
	});
}

/** Returns a suffix such as " with 2 service instances (api, web)", or an empty string if the server had none. */
function describeLostInstances({ Instances: count, Services: services }: LostServer): string {
	if (count === 0) return "";
	const names = `${services.slice(0, namesMax).join(", ")}${services.length > namesMax ? " and others" : ""}`;
	return ` with ${count} service ${count === 1 ? "instance" : "instances"}${names === "" ? "" : ` (${names})`}`;
}
