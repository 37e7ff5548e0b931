import { memberStatus } from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure } from "../finding.ts";

/** The gossip tag in which an agent lists those of its own tokens that the servers do not know, separated by commas. */
export const rejectedTokensTag = "disco_rejected";

/** The names in that tag. `issued` is the agent token that a machine received when it joined a secure cluster. */
export const ownTokenNames = ["issued", "agent", "dns", "default", "files"] as const;
export type OwnTokenName = (typeof ownTokenNames)[number];

const catalogEffect = "it cannot update its node in the catalog";

/** For each token, its TYPE in `disco acl set-agent-token`, and what fails without it. */
const tokens: Readonly<Record<OwnTokenName, { readonly type: string; readonly effect: string }>> = {
	issued: { type: "agent", effect: catalogEffect },
	agent: { type: "agent", effect: catalogEffect },
	dns: { type: "dns", effect: "its DNS queries fail" },
	default: { type: "default", effect: "requests without a token fail" },
	files: { type: "config_file_service_registration", effect: "it cannot register the services in its files" },
};

/** Reports the agents that announce that the servers reject their own tokens. */
export function findRejectedTokens(facts: Facts): readonly Finding[] {
	return facts.members.flatMap((member) => {
		const announced = member.Tags[rejectedTokensTag]?.split(",");
		if (announced === undefined || member.Status !== memberStatus.alive) return [];

		// A newer agent may announce a name that this version does not know.
		const names = ownTokenNames.filter((name) => announced.includes(name));
		const effects = names.length === 0 ? "" : `, so ${names.map((name) => tokens[name].effect).join(", and ")}`;
		const text = `agent ${member.Name} has a token that the servers do not know (ACL not found)${effects}`;
		return { ...failure("agent-token-rejected", text, advise(member, names, facts)), ...about("node", member.Name) };
	});
}

function advise({ Name, Tags }: Facts["members"][number], names: readonly OwnTokenName[], facts: Facts): string {
	const manual = "docs/reference/problems.md#agent_token_rejected";
	if (names.length === 0) return `see ${manual}`;

	if (!names.includes("issued")) {
		const commands = names.map((name) => `disco acl set-agent-token ${tokens[name].type} @FILE`);
		return `create a new token (${manual}), and run on ${Name}: ${commands.join("; ")}`;
	}

	// Another agent token does not help, because only the issued one can renew the machine's certificate.
	const isOnlyServer = Tags["role"] === "consul" && !facts.servers.some(({ name }) => name !== Name);
	return isOnlyServer
		? `keep the data directory of ${Name}, and create its tokens again with their old secrets (${manual})`
		: `run disco cluster remove ${Name} on another machine, and join ${Name} again with an empty data directory and a new join token`;
}
