import { errorCode, errorMessage, isCausedBy } from "../../../lib/errors.ts";
import { encryptionFailures } from "../index.ts";

/** Why an agent cannot join others. `disco doctor` prints it. */
export interface JoinFailure {
	/** A stable identifier for the cause. */
	readonly code: string;
	readonly text: string;
	readonly advice: string;
}

/**
 * The causes that the other agent can send as text, so that they have no error code. Each has a pattern, a code, and a
 * function that formats the advice.
 */
const causes: readonly (readonly [RegExp, string, (match: RegExpExecArray) => string])[] = [
	[
		/part of wrong datacenter '([^']*)'/,
		"DATACENTER_DIFFERS",
		([, datacenter]) =>
			`set datacenter (-datacenter) to ${datacenter}, or join agents that are in the same datacenter as this agent`,
	],
	[
		/Member '([^']*)' has conflicting node ID/,
		"NODE_ID_DOUBLE",
		([, member]) =>
			`this agent's data directory was copied from ${member}. Stop this agent, move its data directory away, and restart the agent with an empty directory. Do not recover a cluster from the copy`,
	],
	[
		new RegExp(`${encryptionFailures.wrongKey}|${encryptionFailures.notConfigured}`),
		"GOSSIP_KEY_DIFFERS",
		() =>
			"start this agent with the same gossip key as the other agents (-encrypt). If its data directory has an old key, stop the agent and remove serf/local.keyring there first",
	],
	[
		new RegExp(encryptionFailures.notEncrypted),
		"GOSSIP_KEY_DIFFERS",
		() =>
			"the other agents do not encrypt gossip, so turn off encryption here: (1) stop this agent; (2) remove encrypt from its configuration; (3) delete serf/local.keyring from its data directory; (4) start the agent again",
	],
];

const unreachableAdvice =
	"check that the addresses in -retry-join are correct, that those agents are running, and that the firewall allows TCP and UDP on port 8301";

const discoveryAdvice =
	"check the provider's settings in retry_join, and on AWS check that the credentials allow ec2:DescribeInstances (docs/reference/cluster.md#find-the-servers-in-aws)";

/** Diagnoses a failed attempt to join other agents. The first matching cause wins. */
export function diagnoseJoinFailure(error: unknown): JoinFailure {
	const text = errorMessage(error);
	if (errorCode(error) === "DISCOVERY_FAILED") return { code: "DISCOVERY_FAILED", text, advice: discoveryAdvice };

	for (const [pattern, code, formatAdvice] of causes) {
		const match = pattern.exec(text);
		if (match !== null) return { code, text, advice: formatAdvice(match) };
	}

	if (isCausedBy(error, "CONNECTION_REFUSED", "CONNECT_TIMEOUT", "JOIN_ADDRESS_UNKNOWN"))
		return { code: "JOIN_UNREACHABLE", text, advice: unreachableAdvice };
	return { code: "JOIN_FAILED", text, advice: "check the logs of both agents" };
}
