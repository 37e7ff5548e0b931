import type { AutopilotHealth, RaftConfiguration } from "../../../client/index.ts";
import { fallbackOnFailure } from "../../../lib/async/fallback-on-failure.ts";
import { fittedColumns } from "../../../lib/terminal/columns.ts";
import { isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";

export const raftListPeers = simpleCommand({
	usage: "[options]",
	about: "Print the Raft peers and how many log entries each one is behind the leader.",
	examples: ["disco operator raft list-peers"],
	flags: { ...formatFlags, ...serverFlags, ...clientFlags },
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);

		const options = values.stale === true ? { stale: true } : {};
		const [{ Servers }, health] = await withClient(values, io, async ({ operator }) => [
			await operator.raftConfiguration(options),
			// The health data is needed only for the lag columns. They are omitted in JSON, and with DISCO_COMPAT=1 because
			// Consul 1.14 does not print them.
			isCompatible(io) || json ? undefined : await operator.autopilotHealth().catch(fallbackOnFailure(undefined)),
		]);

		if (json) {
			io.stdout(jsonText(Servers));
			return 0;
		}

		const titles = ["Node", "ID", "Address", "State", "Voter", "RaftProtocol"];
		const rows = Servers.map((server) => [
			server.Node,
			server.ID,
			server.Address,
			server.Leader ? "leader" : "follower",
			String(server.Voter),
			server.ProtocolVersion,
			...(health === undefined ? [] : formatLagColumns(server, health)),
		]);

		io.stdout(
			fittedColumns([health === undefined ? titles : [...titles, "Commit Index", "Trails Leader By"], ...rows], {
				width: io.columns,
				expendable: ["RaftProtocol", "ID", "Commit Index"],
			}),
		);
		return 0;
	},
});

/** Returns a server's last log index and how far it trails the leader, formatted as in newer versions of Consul. */
function formatLagColumns(
	server: RaftConfiguration["Servers"][number],
	{ Servers }: AutopilotHealth,
): readonly string[] {
	const findLastIndex = (matches: (each: AutopilotHealth["Servers"][number]) => boolean) =>
		Servers.find(matches)?.LastIndex;
	const serverIndex = findLastIndex(({ ID }) => ID === server.ID);
	if (serverIndex === undefined) return ["-", "-"];
	if (server.Leader) return [String(serverIndex), "-"];

	const leaderIndex = findLastIndex(({ Leader }) => Leader) ?? serverIndex;
	const behind = Math.max(0, leaderIndex - serverIndex);
	return [String(serverIndex), `${behind} ${behind === 1 ? "commit" : "commits"}`];
}
