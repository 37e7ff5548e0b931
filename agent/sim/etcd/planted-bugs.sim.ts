import { describe, expect, it } from "vitest";
import type { EtcdClient } from "../../etcd/index.ts";
import { runOnEtcd } from "./run.ts";

/** Returns a client that omits the comparison for matching keys when it writes a batch. */
function withoutComparison(client: EtcdClient, omitted: RegExp): EtcdClient {
	return {
		...client,
		transact: ({ compare = [], ...transaction }, options) =>
			client.transact({ ...transaction, compare: compare.filter(({ key }) => !omitted.test(key)) }, options),
	};
}

/** Bugs, planted one at a time. If the simulator did not find them, its other results would prove nothing. */
const bugs: readonly {
	readonly name: string;
	readonly sabotage: (client: EtcdClient) => EtcdClient;
	readonly found: RegExp;
	/** The first seed that finds the bug, so that the earlier ones can be skipped. */
	readonly firstSeed: number;
}[] = [
	{
		name: "a batch is written without a comparison with the end of the log",
		firstSeed: 16,
		sabotage: (client) => withoutComparison(client, /\/head$/),
		found: /state machine safety|exactly once|linearizability|does not start|liveness/,
	},
	{
		name: "a batch is written without a comparison with the leader",
		firstSeed: 15,
		sabotage: (client) => withoutComparison(client, /\/leader$/),
		found: /state machine safety|exactly once|linearizability|election safety/,
	},
	{
		name: "a leader trusts its lease for longer than etcd",
		firstSeed: 44,
		sabotage: (client) => ({
			...client,
			renewLease: async (id, options) => 3 * (await client.renewLease(id, options)),
		}),
		found: /linearizability/,
	},
];

const seedsMax = 100;

describe("the simulator finds", () => {
	it.each(bugs)("$name", { timeout: 600_000 }, async ({ name, sabotage, found, firstSeed }) => {
		for (let seed = firstSeed; seed < firstSeed + seedsMax; seed++) {
			const { violation } = await runOnEtcd({ seed, sabotage });
			if (violation === undefined) continue;
			process.stdout.write(`planted: ${name}: seed ${seed}: ${violation}\n`);
			expect(violation).toMatch(found);
			return;
		}
		expect.fail(`not found in ${seedsMax} seeds`);
	});
});
