import type { Agent } from "../agents.ts";
import { fill } from "../workload/data.ts";
import { measurer } from "../workload/measure.ts";
import { allRequests } from "../workload/requests.ts";
import { type SetUp, startSecureCluster, startServer } from "../workload/set-ups.ts";
import { inTurns, type Stage } from "./rows.ts";

/** Different requests with a token while the catalog changes, at a server and through a client agent. */
export const workload: readonly Stage[] = [
	stage("server", "server", startServer),
	stage("client", "client agent", startSecureCluster),
];

function stage(prefix: string, place: string, start: (name: Agent["name"]) => Promise<SetUp>): Stage {
	const rows = allRequests.map((requests) => ({
		name: `${prefix}-${requests.name}`,
		label: `${place}: ${requests.label}`,
		unit: "per second" as const,
		durationS: 20,
		requests,
	}));
	return {
		rows,
		pinned: false,
		async measure(wanted, run) {
			const open: SetUp[] = [];
			const filled = async (name: Agent["name"]) => {
				const setUp = await start(name);
				open.push(setUp);
				return [setUp, await fill(setUp)] as const;
			};
			try {
				const [disco, peer] = [await filled("disco"), await filled("consul")];
				for (const row of rows) {
					if (!wanted.includes(row) || !run.hasTime(row)) continue;
					const sides = { disco: measurer(row.requests, ...disco), peer: measurer(row.requests, ...peer) };
					await run.measure(row, async () => {
						// The first round is not counted, because Node compiles the code while it runs.
						await inTurns(1, sides, (measure) => measure(run.seconds));
						return inTurns(run.rounds, sides, (measure) => measure(run.seconds));
					});
				}
			} finally {
				await Promise.all(open.map((setUp) => setUp.close()));
			}
		},
	};
}
