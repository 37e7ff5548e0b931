import { errorMessage } from "../../../lib/errors.ts";

/** Why an agent cannot join others. `disco doctor` prints it. */
export interface JoinFailure {
	/** A stable name of the cause. */
	readonly code: string;
	readonly text: string;
	readonly advice: string;
}

const causes: readonly (readonly [RegExp, string, (match: RegExpExecArray) => string])[] = [
	[
		/^failed to discover agents/,
		"DISCOVERY_FAILED",
		() =>
			"check the provider's settings in retry_join, and for AWS that the credentials allow ec2:DescribeInstances (docs/operate/cluster.md)",
	],
	[
		/part of wrong datacenter '([^']*)'/,
		"DATACENTER_DIFFERS",
		([, datacenter]) =>
			`set datacenter (-datacenter) to ${datacenter}, or join the agents of this agent's own datacenter`,
	],
	[
		/Member '([^']*)' has conflicting node ID/,
		"NODE_ID_DOUBLE",
		([, member]) =>
			`the data directory of this agent is a copy of that of ${member}. Stop this agent, move its data directory away, and start it with an empty one. Do not recover a cluster from the copy`,
	],
	[
		/none of our keys opens|Remote state is encrypted/,
		"GOSSIP_KEY_DIFFERS",
		() =>
			"start this agent with the gossip key of the others (-encrypt). If its data directory has an old key, stop the agent and remove serf/local.keyring there first",
	],
	[
		/remote state is not encrypted/,
		"GOSSIP_KEY_DIFFERS",
		() =>
			"the other agents do not encrypt gossip: stop this agent, remove encrypt from its configuration and serf/local.keyring from its data directory, and start it again",
	],
	[
		/refused|timed out|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|ENOTFOUND/i,
		"JOIN_UNREACHABLE",
		() =>
			"see whether the addresses in -retry-join are right, those agents run, and a firewall lets TCP and UDP on port 8301 pass",
	],
];

/** Returns the cause of a failed attempt to join other agents. The first match counts. */
export function joinFailure(error: unknown): JoinFailure {
	const text = errorMessage(error);
	for (const [pattern, code, adviceOf] of causes) {
		const match = pattern.exec(text);
		if (match !== null) return { code, text, advice: adviceOf(match) };
	}
	return { code: "JOIN_FAILED", text, advice: "look at the logs of both agents" };
}
