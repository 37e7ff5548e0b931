import { describe, expect, it } from "vitest";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { Server } from "../raft/index.ts";
import type { RecoveryReport } from "../rpc/index.ts";
import { createRecoveryGuard } from "./recovery-guard.ts";

const peer = (id: string) => ({ id, address: `${id}:8300` });
const servers = [
	{ ...peer("self"), voter: true },
	{ ...peer("voter"), voter: true },
	{ ...peer("replica"), voter: false },
];

const termAfter = (recoveryCount: number) => recoveryCount * 1_000_000_000 + 7;

interface OwnLog {
	readonly servers: readonly Server[];
	readonly recoveryCount?: number;
}

/** `reports` has the reply from each server's address. Other servers do not reply. */
function setUp(log: OwnLog, reports: Record<string, Partial<RecoveryReport>>) {
	const clock = new FakeClock();
	const asked: string[] = [];
	const givenUpBy: string[] = [];

	const guard = createRecoveryGuard({
		selfId: "self",
		servers: () => log.servers,
		term: () => termAfter(log.recoveryCount ?? 0),
		async fetchReport({ id }) {
			asked.push(id);
			const report = reports[id];
			if (report === undefined) throw new Error("no reply");
			return { id, recoveryCount: 1, listsCaller: false, ...report };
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

	it.each<[string, OwnLog, Parameters<typeof setUp>[1]]>([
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
		["the voter does not reply", { servers }, {}],
	])("continues if %s", async (_, log, reports) => {
		const { guard, givenUpBy } = setUp(log, reports);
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

it.each([
	{ own: 1, id: "lost", other: 0, isGivenUp: true },
	{ own: 2, id: "lost", other: 1, isGivenUp: true },
	{ own: 1, id: "voter", other: 0, isGivenUp: false },
	{ own: 1, id: "joined", other: 1, isGivenUp: false },
	{ own: 0, id: "removed", other: 0, isGivenUp: false },
])("after $own recoveries, the server $id with $other is given up: $isGivenUp", ({ own, id, other, isGivenUp }) => {
	const { guard } = setUp({ servers, recoveryCount: own }, {});
	expect(guard.hasGivenUp(id, termAfter(other))).toBe(isGivenUp);
});

it("asks only other voters, and ignores the reply of one that was removed meanwhile", async () => {
	const other = { ...peer("other"), voter: true };
	const log = { servers: [other, ...servers] };
	const { guard, asked, givenUpBy } = setUp(log, { voter: {} });
	for (const id of ["self", "replica", "voter"]) guard.askIfVoter(id);

	log.servers = [other];
	await settle();
	expect([asked, givenUpBy]).toEqual([["voter"], []]);
});

it("believes one of several voters, although another one does not reply", async () => {
	const { guard, givenUpBy } = setUp({ servers: [{ ...peer("other"), voter: true }, ...servers] }, { voter: {} });
	await guard.askVoters();
	expect(givenUpBy).toEqual(["voter"]);
});
