import type { LostServer } from "../../index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, joinHint, warning } from "../finding.ts";
import { shellWord } from "../shell-word.ts";

const namesMax = 10;
const unknownAdvice = "try again; if ACLs are enabled, use a token with operator:read";

/**
 * Reports a failed request for the servers or their health, because the other rules then see no servers at all. Without
 * a leader, `no-leader` reports the cause instead.
 */
export function unknownServers({ serversError, servers, lostServers: lost, leader }: Facts): readonly Finding[] {
	if (leader === "") return [];

	if (serversError === undefined) {
		const unknown = servers
			.filter(({ isAlive, isHealthy }) => isAlive && isHealthy === undefined)
			.map(({ name }) => name);

		// If the request for the lost servers failed too, `lostServers` already gives the same advice.
		if (unknown.length === 0 || "error" in lost) return [];
		return [warning("servers-unknown", `the leader did not report the health of ${unknown.join(", ")}`, unknownAdvice)];
	}

	return [warning("servers-unknown", `failed to read the list of servers: ${serversError}`, unknownAdvice)];
}

/**
 * Reports the failed servers that autopilot removed. In all other facts, these servers and their services appear never
 * to have existed.
 */
export function lostServers({ lostServers: all, isOnEtcd, serversError, leader }: Facts): readonly Finding[] {
	if ("error" in all) {
		// `unknownServers` already gives the same advice. Without a leader, `no-leader` reports the cause.
		if (serversError !== undefined || leader === "") return [];
		const text = `failed to get the list of lost servers from the leader: ${all.error}`;
		return [warning("servers-unknown", text, unknownAdvice)];
	}

	return all.map((lost) =>
		(lost.Instances === 0 ? warning : failure)(
			"server-lost",
			`server ${lost.Name} failed, and was removed at ${lost.Removed.slice(0, 19).replace("T", " ")} UTC${describeLostInstances(lost)}`,
			`start it again${isOnEtcd ? "" : " with its data directory"}. If it is permanently gone: add a new server (${joinHint}), ` +
				`${lost.Instances === 0 ? "" : "start its services elsewhere, "}then run disco force-leave ${shellWord(lost.Name)}`,
			{
				...about("node", lost.Name),
				Since: lost.Removed,
				Reason: `Stopped responding and was removed${describeLostInstances(lost)}`,
			},
		),
	);
}

function describeLostInstances({ Instances: count, Services: services }: LostServer): string {
	if (count === 0) return "";
	const names = `${services.slice(0, namesMax).join(", ")}${services.length > namesMax ? " and others" : ""}`;
	return ` with ${count} service ${count === 1 ? "instance" : "instances"}${names === "" ? "" : ` (${names})`}`;
}
