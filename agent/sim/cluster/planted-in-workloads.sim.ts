import { describe, expect, it } from "vitest";
import { raftRules } from "../../raft/index.ts";
import type { ServerPermissions } from "../../security/authorization/guard/found-permissions.ts";
import type { StateStore } from "../../state/index.ts";
import { accessWorkload } from "./access.ts";
import { cachedResponsesWorkload } from "./cached-responses.ts";
import type { Cluster } from "./cluster.ts";
import { clearFaults } from "./fault-injection.ts";
import { competingMemberChanges } from "./member-changes.ts";
import { runCluster } from "./run.ts";
import { transfersWorkload } from "./transfers.ts";
import type { StartedServer } from "./workloads.ts";

/**
 * Bugs outside the log, planted one at a time. If the simulator did not find them, its other results would prove
 * nothing.
 */
const bugs: readonly {
	readonly name: string;
	readonly run: Omit<Parameters<typeof runCluster>[0], "seed">;
	readonly found: RegExp;
	/** The first seed that finds the bug (default: 1), so that CI can skip the earlier ones. */
	readonly firstSeed?: number;
}[] = [
	{
		name: "access control keeps using old permissions for two seconds after they change",
		run: { workloads: [(world) => accessWorkload(world, { permissions: rememberPermissions })] },
		found: /^access: .* was allowed without permission/,
	},
	{
		name: "a new leader checks permissions before it has applied the previous leader's changes",
		run: {
			workloads: [
				(world) => accessWorkload(world, { trustsNewLeaders: true, onRevoked: () => void replaceLeader(world) }),
			],
			faults: async () => undefined,
		},
		found: /^access: .* was allowed without permission/,
		firstSeed: 4,
	},
	{
		name: "the permissions of a blocking query are only checked before it waits",
		run: {
			workloads: [
				(world) =>
					accessWorkload(world, {
						permissions: (permissions) => ({
							...permissions,
							isCurrent: () => true,
							whenChanged: () => () => undefined,
						}),
					}),
			],
		},
		found: /^access: .* was allowed without permission/,
		firstSeed: 10,
	},
	{
		name: "a change invalidates cached responses only after the write was acknowledged",
		firstSeed: 2,
		run: { workloads: [(world) => cachedResponsesWorkload(world, { invalidationDelayMs: 5 })] },
		found: /^cached responses: /,
	},
	{
		name: "a client gets the response to a shared blocking query although it has seen a newer one",
		run: { workloads: [(world) => cachedResponsesWorkload(world, { versions: { changeCount: () => 0 } })] },
		found: /^cached responses: .* went back/,
	},
	{
		name: "a transaction keeps its first changes if a later one fails",
		run: { workloads: [(world) => transfersWorkload(world, { store: executePartly })] },
		found: /^transactions: the sum/,
	},
	{
		name: "a new leader changes the members before it has committed an entry (correction of thesis §4.1)",
		run: { faults: competingMemberChanges, sabotage: { rules: { ...raftRules, mayChangeMembers: () => true } } },
		found: /state machine safety|election safety/,
		// About one seed in 20 finds it.
		firstSeed: 51,
	},
];

const seedsMax = 60;

describe("the simulator finds that", () => {
	it.each(bugs)("$name", { timeout: 600_000 }, async ({ name, run, found, firstSeed = 1 }) => {
		for (let seed = firstSeed; seed < firstSeed + seedsMax; seed++) {
			const { violation } = await runCluster({ seed, ...run });
			if (violation === undefined) continue;
			process.stdout.write(`planted: ${name}: seed ${seed}: ${violation}\n`);
			expect(violation).toMatch(found);
			return;
		}
		expect.fail(`not found in ${seedsMax} seeds`);
	});
});

it("the workload of cached responses gets responses from the cache", async () => {
	let workload: ReturnType<typeof cachedResponsesWorkload> | undefined;
	const { violation } = await runCluster({
		seed: 1,
		workloads: [(world) => (workload = cachedResponsesWorkload(world))],
	});

	expect(violation).toBeUndefined();
	expect(workload?.cacheHits).toBeGreaterThan(100);
});

function rememberPermissions(permissions: ServerPermissions, { clock }: StartedServer): ServerPermissions {
	const known = new Map<
		string,
		{ readonly untilMs: number; readonly found: ReturnType<ServerPermissions["getPermissions"]> }
	>();
	return {
		...permissions,
		isCurrent: () => true,
		getPermissions(secret) {
			const before = known.get(secret);
			if (before !== undefined && before.untilMs > clock.monotonicMs()) return before.found;
			const found = permissions.getPermissions(secret);
			known.set(secret, { untilMs: clock.monotonicMs() + 2_000, found });
			return found;
		},
	};
}

function executePartly(store: StateStore): void {
	const execute = store.txn.bind(store);
	store.txn = (index, operations, origin) => {
		const outcomes = operations.map((operation) => execute(index, [operation], origin));
		return {
			results: outcomes.flatMap(({ results }) => results),
			errors: outcomes.flatMap(({ errors }) => errors),
		};
	};
}

/** Partitions the leader. The disks are slow, so its successor takes a while to apply everything. */
async function replaceLeader(world: Cluster): Promise<void> {
	if (!world.weather.isFullyConnected || world.leader === undefined) return;
	world.weather.cutOff(world.leader.id);
	for (const server of world.servers) server.diskDelayMsMax = 300;
	await world.sleep(5_000);
	clearFaults(world);
}
