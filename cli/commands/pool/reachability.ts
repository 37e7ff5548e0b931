import type { MemberReachability } from "../../../client/index.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import { memberStatus } from "../../../protocol/api/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

const mismatchExitCode = 2;

export const reachability = simpleCommand({
	usage: "[options]",
	about: `Send a gossip message to every agent in the pool, print the agents that did not acknowledge it in time, and explain what
that means. The exit code is 0 if all live agents and no others acknowledged it, and 2 otherwise.`,
	examples: ["disco reachability", "disco reachability -timeout=10s -verbose"],
	flags: {
		...formatFlags,
		timeout: { kind: "duration", usage: "Time to wait for the responses (default: depends on the size of the pool)" },
		verbose: { kind: "bool", usage: "Print the agents that acknowledged the message and how long each took" },
		wan: { kind: "bool", usage: "Use the servers of all datacenters" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const { Members, Unknown } = await withClient(values, io, (client) =>
			client.agent.reachability({
				forMs: values.timeout,
				wan: values.wan === true,
			}),
		);

		const liveMembers = Members.filter(({ Status }) => Status === memberStatus.alive);
		// `AckMs` is null if the member did not acknowledge the message.
		const aliveButSilent = liveMembers.filter(({ AckMs }) => AckMs === null);
		const deadButResponding = Members.filter(({ Status, AckMs }) => Status !== memberStatus.alive && AckMs !== null);
		const isConsistent = aliveButSilent.length === 0 && deadButResponding.length === 0 && Unknown.length === 0;

		if (json) {
			io.stdout(jsonText({ Members, Unknown }));
			return isConsistent ? 0 : mismatchExitCode;
		}

		if (values.verbose === true)
			io.stdout(formatMembers(Members.filter(({ AckMs }) => AckMs !== null).sort(compareAckTimes)));
		io.stdout(`${liveMembers.length - aliveButSilent.length} of ${liveMembers.length} live members acknowledged.\n`);
		if (aliveButSilent.length > 0)
			io.stdout(`\nNo acknowledgement from:\n${formatMembers(aliveButSilent)}${silentExplanation}`);
		if (deadButResponding.length > 0)
			io.stdout(
				`\nAcknowledged, but marked as failed or left:\n${formatMembers(deadButResponding)}${deadButRespondingExplanation}`,
			);
		if (Unknown.length > 0)
			io.stdout(
				`\nAcknowledged, but not in the pool:\n${Unknown.map((name) => `  ${name}\n`).join("")}${unknownExplanation}`,
			);
		return isConsistent ? 0 : mismatchExitCode;
	},
});

const silentExplanation = `
These members are marked as alive, but the message or reply was lost. Either they
failed in the last few seconds ("disco members" will show it soon), or packets
are being dropped. Look for a firewall that allows TCP but not UDP, an
advertised address that some members cannot reach, or overloaded members.
`;

const deadButRespondingExplanation = `
These members reply to gossip, but failed their probes. Either they have
just come back, or packets are being dropped in one direction. Compare the
address above with the one they listen on, and check for UDP packet loss.
`;

const unknownExplanation = `
Either two members have the same name, or a member was just removed from the list
("disco force-leave -prune").
`;

function formatMembers(members: readonly MemberReachability[]): string {
	return members
		.map(({ Name, Addr, Port, AckMs }) => {
			return `  ${Name}  ${hostPort(Addr, Port)}${AckMs === null ? "" : `  ${AckMs.toFixed(1)} ms`}\n`;
		})
		.join("");
}

function compareAckTimes(a: MemberReachability, b: MemberReachability): number {
	return (a.AckMs ?? 0) - (b.AckMs ?? 0);
}
