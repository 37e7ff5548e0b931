import type { Agent } from "../agents.ts";
import { fill, largeSize, type Size, usualSize } from "../workload/data.ts";
import { createMeasurer } from "../workload/measure.ts";
import { largeRequests, type Requests, usualRequests } from "../workload/requests.ts";
import { type SetUp, startSecureCluster, startServer } from "../workload/set-ups.ts";
import { measureAlternately, type Stage } from "./rows.ts";

/**
 * A snapshot or a full garbage collection in either program slows down one or two rounds, which would skew a median of
 * only three.
 */
const extraRounds = 2;

/** Measures various requests with a token while the catalog changes, both on a server and through a client agent. */
export const workload: readonly Stage[] = [
	stage("server", "server", startServer),
	stage("client", "client agent", startSecureCluster),
];

/** The same requests on a server with ten times the data. */
export const largeWorkload: Stage = stage("large", "server", startServer, largeSize, largeRequests);

function stage(
	prefix: string,
	place: string,
	start: (name: Agent["name"]) => Promise<SetUp>,
	size: Size = usualSize,
	kinds: readonly Requests[] = usualRequests,
): Stage {
	const rows = kinds.map((requests) => ({
		name: `${prefix}-${requests.name}`,
		label: `${place}: ${requests.label}`,
		unit: "/s" as const,
		requests,
	}));
	return {
		rows,
		async measure(wanted, run) {
			const open: SetUp[] = [];
			const started = async (name: Agent["name"]) => {
				const setUp = await start(name);
				open.push(setUp);
				return setUp;
			};

			const filled = async (setUp: SetUp) => [setUp, await fill(setUp, size)] as const;
			try {
				const [ours, theirs] = [await started("disco"), await started("consul")];
				const [disco, peer] = await Promise.all([filled(ours), filled(theirs)]);
				for (const row of rows) {
					if (!wanted.includes(row)) continue;
					const sides = { disco: createMeasurer(row.requests, ...disco), peer: createMeasurer(row.requests, ...peer) };
					// The first round is not counted, because Node compiles the code while it runs.
					await measureAlternately(1, sides, (measure) => measure(run.seconds));
					run.record(row, await measureAlternately(run.rounds + extraRounds, sides, (measure) => measure(run.seconds)));
				}
			} finally {
				await Promise.all(open.map((setUp) => setUp.close()));
			}
		},
	};
}
