import { describe, expect, it } from "vitest";
import { FakeClock, settle } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { Configuration } from "../../raft/index.ts";
import type { RecoveryReport } from "../../rpc/index.ts";
import { createRecoveryGuard } from "./recovery-guard.ts";

const peer = (id: string) => ({ id, address: `${id}:8300` });
const servers = [
	{ ...peer("self"), voter: true },
	{ ...peer("voter"), voter: true },
	{ ...peer("replica"), voter: false },
];

/** `reports` has the reply from each server's address. Other servers do not reply. */
function setUp(configuration: Configuration, reports: Record<string, Partial<RecoveryReport> | "too old">) {
	const clock = new FakeClock();
	const asked: string[] = [];
	const givenUpBy: string[] = [];

	const guard = createRecoveryGuard({
		selfId: "self",
		configuration: () => configuration,
		async fetchReport({ id }) {
			asked.push(id);
			const report = reports[id];
			if (report === undefined) throw new Error("no reply");
			return report === "too old" ? undefined : { id, recoveryCount: 1, listsCaller: false, ...report };
		},
		onGivenUp: ({ id }) => givenUpBy.push(id),
		clock,
		logger: silentLogger,
	});
	return { guard, clock, asked, givenUpBy };
}

describe("a server that asks whether it was given up", () => {
	it.each([0, 1])("stops if a voter has continued without it, after %i earlier recoveries", async (recoveryCount) => {
		const { guard, givenUpBy } = setUp({ servers, recoveryCount }, { voter: { recoveryCount: recoveryCount + 1 } });
		await guard.askVoters();
		expect(givenUpBy).toEqual(["voter"]);
	});

	it.each<[string, Configuration, Parameters<typeof setUp>[1]]>([
		["it was removed in the ordinary way", { servers }, { voter: { recoveryCount: 0 } }],
		[
			"it was removed after the recovery, or a lagging voter does not know it yet",
			{ servers, recoveryCount: 1 },
			{ voter: {} },
		],
		[
			"peers.json lists it, and it has not read the file or runs from an old disk",
			{ servers },
			{ voter: { listsCaller: true } },
		],
		["it has an empty log", { servers: [] }, { voter: {} }],
		["only a non-voter or a stranger has recovered", { servers }, { replica: {}, stranger: {} }],
		["another server runs at the voter's address", { servers }, { voter: { id: "stranger" } }],
		["the voter is Consul or an older version", { servers }, { voter: "too old" }],
		["the voter does not reply", { servers }, {}],
	])("continues if %s", async (_, configuration, reports) => {
		const { guard, givenUpBy } = setUp(configuration, reports);
		await guard.askVoters();
		for (const id of ["replica", "stranger"]) guard.askIfVoter(id);
		await settle();
		expect(givenUpBy).toEqual([]);
	});

	it("learns it after a partition, and asks once per second until then", async () => {
		const reports: Parameters<typeof setUp>[1] = {};
		const { guard, clock, asked, givenUpBy } = setUp({ servers }, reports);
		for (let count = 0; count < 10; count++) {
			guard.askIfVoter("voter");
			await settle();
		}
		expect(asked).toEqual(["voter"]);

		reports["voter"] = {};
		await clock.advanceAsync(1_000);
		guard.askIfVoter("voter");
		await settle();
		expect(givenUpBy).toEqual(["voter"]);
	});
});

describe("a server of a recovered cluster", () => {
	const reports = { lost: { recoveryCount: 0 }, old: "too old", joined: {}, later: { recoveryCount: 2 } } as const;

	it("accepts Raft calls only from its members, and from servers whose logs include the recovery", async () => {
		const { guard, givenUpBy } = setUp({ servers, recoveryCount: 1 }, reports);
		const accepted = () =>
			["voter", "silent", ...Object.keys(reports)].filter((id) => guard.acceptsCallsFrom(peer(id)));

		expect(accepted()).toEqual(["voter"]);
		await settle();
		expect(accepted()).toEqual(["voter", "joined", "later"]);
		expect(givenUpBy).toEqual([]);
	});

	it("finds out whether the log of a joining server includes the recovery", async () => {
		const { guard } = setUp({ servers, recoveryCount: 1 }, reports);
		const results = await Promise.all(["lost", "old", "joined"].map((id) => guard.sharesRecoveries(peer(id))));
		expect(results).toEqual([false, false, true]);
		await expect(guard.sharesRecoveries(peer("silent"))).rejects.toThrow("no reply");
	});
});

it("a cluster that was never recovered asks neither callers nor joining servers", async () => {
	const { guard, asked } = setUp({ servers }, {});
	expect([guard.acceptsCallsFrom(peer("new")), await guard.sharesRecoveries(peer("new"))]).toEqual([true, true]);
	expect(asked).toEqual([]);
});
