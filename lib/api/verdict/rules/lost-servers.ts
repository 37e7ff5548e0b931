import type { LostServer } from "../../index.ts";
import type { Facts } from "../facts.ts";
import { about, type Found, failure, joinHint, warning } from "../found.ts";
import { shellWord } from "../shell-word.ts";

const namesMax = 10;
const unknownAdvice = "try again; with access control, use a token with operator:read";

/** Reports a failed request for the servers or their health, because all other rules then see none. Without a leader, `no-leader` is the cause. */
export function unknownServers({ serversError, servers, lostServers: lost, leader }: Facts): readonly Found[] {
	if (leader === "") return [];
	if (serversError === undefined) {
		const unknown = servers
			.filter(({ isAlive, isHealthy }) => isAlive && isHealthy === undefined)
			.map(({ name }) => name);
		// `lostServers` has the same advice.
		if (unknown.length === 0 || "error" in lost) return [];
		return [warning("servers-unknown", `the leader did not report the health of ${unknown.join(", ")}`, unknownAdvice)];
	}
	return [warning("servers-unknown", `failed to read the list of servers: ${serversError}`, unknownAdvice)];
}

/** Reports the failed servers that autopilot removed. All other facts look as if these servers and their services had never existed. */
export function lostServers({ lostServers: all, isOnEtcd, serversError, leader }: Facts): readonly Found[] {
	if ("error" in all) {
		// `unknownServers` has the same advice, and without a leader, `no-leader` is the cause.
		if (serversError !== undefined || leader === "") return [];
		const text = `failed to ask the leader whether servers were lost: ${all.error}`;
		return [warning("servers-unknown", text, unknownAdvice)];
	}
	return all.map((lost) =>
		(lost.Instances === 0 ? warning : failure)(
			"server-lost",
			`server ${lost.Name} failed, and was removed at ${lost.Removed.slice(0, 19).replace("T", " ")} UTC${instancesText(lost)}`,
			`start it again${isOnEtcd ? "" : " with its data directory"}. If it is permanently gone: add a new server (${joinHint}), ` +
				`${lost.Instances === 0 ? "" : "start its services elsewhere, "}then run disco force-leave ${shellWord(lost.Name)}`,
			{
				...about("node", lost.Name),
				Since: lost.Removed,
				Reason: `No answer, so it was removed${instancesText(lost)}`,
			},
		),
	);
}

function instancesText({ Instances: count, Services: services }: LostServer): string {
	if (count === 0) return "";
	const names = `${services.slice(0, namesMax).join(", ")}${services.length > namesMax ? " and others" : ""}`;
	return ` with ${count} service ${count === 1 ? "instance" : "instances"}${names === "" ? "" : ` (${names})`}`;
}
