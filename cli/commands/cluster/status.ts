import { type AdmittedAgent, type Client, isHttpStatus } from "../../../client/index.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";
import { memberStatus } from "../../../protocol/api/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { formatCaProgress } from "./ca-progress.ts";

export const status = simpleCommand({
	usage: "[options]",
	about:
		"Print the agents of the cluster, when their certificates expire, and the progress of a CA rotation. Certificates are valid for 90 days, and agents renew them after 30 days.",
	flags: { ...formatFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { agents, members, wanMembers, authority, stage } = await withClient(
			values,
			io,
			async ({ membership, agent }) => ({
				agents: await membership.agents(),
				authority: await membership.authority(),
				stage: await unfinishedStage(membership),
				members: await agent.members(),
				// Only servers know the members of other datacenters.
				wanMembers: await agent.members({ wan: true }),
			}),
		);

		const statesByNode = collectNodeStates(members, wanMembers);
		const describeState = (admitted: AdmittedAgent) => {
			if (admitted.Removed) return "removed";

			const isUnknownDatacenter = admitted.Kind === "datacenter" && wanMembers.length === 0;
			return statesByNode.get(admitted.Node) ?? (isUnknownDatacenter ? "unknown here" : "not in the pool");
		};

		if (wantsJson(values.format)) {
			const Agents = agents.map((each) => ({ ...each, State: describeState(each) }));
			io.stdout(jsonText({ Agents, Authority: authority, ...(stage === undefined ? {} : { Stage: stage }) }));
			return 0;
		}

		const rows = agents.map((each) => [
			each.Node,
			each.Consul ? `${each.Kind} (Consul)` : each.Kind,
			describeState(each),
			each.CertificateExpires.slice(0, 10),
			each.JoinToken || "-",
		]);
		io.stdout(formatColumns([["Node", "Kind", "State", "Certificate until", "Join token"], ...rows]));

		if (stage !== undefined)
			io.stdout(
				`\nThis cluster is not secure yet. It is in stage "${stage}"; run disco cluster secure to see the next step.\n`,
			);
		const progress = formatCaProgress(authority);
		if (progress !== "") io.stdout(`\n${progress}`);
		return 0;
	},
});

type GossipMembers = Awaited<ReturnType<Client["agent"]["members"]>>;

/** Returns the gossip state of each node, and of each datacenter. */
function collectNodeStates(members: GossipMembers, wanMembers: GossipMembers): ReadonlyMap<string, string> {
	const statesByNode = new Map(members.map(({ Name: name, Status: code }) => [name, describeStatusCode(code)]));

	// Another datacenter has a single entry, `*.NAME`, and is alive if any of its servers is.
	for (const { Status: code, Tags: tags } of wanMembers) {
		const entry = `*.${tags["dc"]}`;
		if (code === memberStatus.alive || !statesByNode.has(entry)) statesByNode.set(entry, describeStatusCode(code));
	}
	return statesByNode;
}

function describeStatusCode(code: number): string {
	return code === memberStatus.alive ? "alive" : "not reachable";
}

/** Returns the stage of a cluster that is still being secured, or undefined if it is secure. */
async function unfinishedStage(membership: Client["membership"]): Promise<string | undefined> {
	try {
		const { Stage: stage } = await membership.stage();
		return stage === "enforced" ? undefined : stage;
	} catch (error) {
		if (isHttpStatus(error, 404)) return undefined;
		throw error;
	}
}
