import { describe, expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import { createStateMachine } from "../fsm/index.ts";
import { MemoryLog } from "../raft/index.ts";
import type { CheckPlan } from "../registration/index.ts";
import { createServerEndpoints } from "../runtime/server-endpoints.ts";
import { StateStore } from "../state/index.ts";
import { checkContent, serviceContent } from "../state/testing/records.ts";
import { createCatalogSync } from "./catalog-sync.ts";
import { nodeUnit } from "./desired-unit.ts";
import type { LocalService } from "./local-agent.ts";
import { createRegistrationTable } from "./registration-table.ts";

const read = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
const identity = {
	id: "6f1c1f5e-5f6e-4c7b-9d1f-1f2e3d4c5b6a",
	node: "n1",
	address: "10.0.0.1",
	datacenter: "dc1",
	taggedAddresses: {},
	meta: {},
};

/** Creates a node with 500 checks, and counts how often all of them are read. */
async function setUp() {
	const clock = new FakeClock();
	const store = new StateStore({ wakeSlices: (slice) => setImmediate(slice), hashSecret: String });
	const log = new MemoryLog({ machine: createStateMachine(store) });
	await log.start();

	const endpoints = createServerEndpoints({
		store,
		log,
		clock,
		random: fakeRandom(1),
		datacenter: "dc1",
		leaderAddress: () => "10.0.0.1:8300",
		peerAddresses: () => [],
	});
	let failures = 0;

	const unsteady: Endpoints = {
		...endpoints,
		catalog: {
			...endpoints.catalog,
			register: async (registration, options) => {
				if (failures-- > 0) throw new DiscoError("NO_LEADER", "no leader");
				return endpoints.catalog.register(registration, options);
			},
		},
	};

	const table = createRegistrationTable();
	const set = (id: string, output: string) => {
		const current = checkContent(id, { output });
		const registered = { kind: "http", content: current } as CheckPlan;
		table.setCheck({ registered, current, token: "", source: "api" });
	};

	for (let each = 0; each < 500; each++) set(`c${each}`, "first");
	let fullReads = 0;

	const sync = createCatalogSync({
		identity,
		own: { checks: [] },
		table: {
			...table,
			checksOf: (serviceId) => {
				fullReads++;
				return table.checksOf(serviceId);
			},
		},
		endpoints: unsteady,
		clock,
		random: fakeRandom(2),
		logger: silentLogger,
		clusterSize: () => 1,
	});

	await sync.compare();
	fullReads = 0;

	return {
		clock,
		endpoints,
		table,
		set,
		sync,
		fullReads: () => fullReads,
		fail: (times: number) => {
			failures = times;
		},
		outputs: async () => {
			const found = (await endpoints.health.node("n1", read)).value;
			return new Map(found.map(({ checkId, output }) => [checkId, output]));
		},
	};
}

describe("a write of single checks", () => {
	it("does not read the others, however many the node has", async () => {
		const { sync, table, set, fullReads, outputs } = await setUp();
		set("c7", "second");
		table.removeCheck("c8");
		set("new", "first");
		await sync.write([nodeUnit], ["c7"]);
		await sync.write([nodeUnit], ["c8", "new"]);
		expect(fullReads()).toBe(0);
		const wanted = [...table.checks].map(([id, { current }]) => [id, current.output]);
		expect([...(await outputs())].sort()).toEqual(wanted.sort());
	});

	it("is repeated after a failure, together with later changes", async () => {
		const { clock, sync, set, fail, outputs } = await setUp();
		fail(2);
		for (const id of ["c1", "c2", "c3"]) set(id, "second");
		const writes = [sync.write([nodeUnit], ["c1"]), sync.write([nodeUnit], ["c2"])];
		await clock.advanceAsync(0);
		writes.push(sync.write([nodeUnit], ["c3"]));
		await clock.advanceAsync(60_000);
		await Promise.all(writes);
		const found = await outputs();
		expect(["c1", "c2", "c3", "c4"].map((id) => found.get(id))).toEqual(["second", "second", "second", "first"]);
	});
});

it("a service does not bring back a lost node without its maintenance", async () => {
	const { endpoints, sync, table, set, outputs } = await setUp();
	set("_node_maintenance", "");
	await sync.write([nodeUnit]);
	await endpoints.catalog.deregister({ node: "n1" }, { datacenter: "", token: "" });

	table.setService({ content: serviceContent("api"), token: "", source: "api" } as LocalService);
	await sync.write(["api"]);
	expect([...(await outputs()).keys()]).toEqual(["_node_maintenance"]);
	expect((await endpoints.catalog.node("n1", read)).value?.services).toHaveLength(1);
});
