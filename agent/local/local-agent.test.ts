import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { FakeClock, FakeDisk, fakeRandom, settle } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import { type CheckContent, type Endpoints, isStarting, type ServiceContent } from "../endpoints/index.ts";
import { createStateMachine } from "../fsm/index.ts";
import { MemoryLog } from "../raft/index.ts";
import type { CheckPlan } from "../registration/index.ts";
import { createServerEndpoints } from "../runtime/server-endpoints.ts";
import { StateStore } from "../state/index.ts";
import { checkContent, serviceContent } from "../state/testing/records.ts";
import { scaleComparisonIntervalMs } from "./catalog-sync.ts";
import { confirmationMsMax } from "./confirmation-wait.ts";
import {
	createDiskStore,
	createLocalAgent,
	type LocalAgentOptions,
	memoryStore,
	type RunningLocalAgent,
	withoutOldAddresses,
} from "./index.ts";

const read = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
const write = { datacenter: "", token: "" };
const identity = {
	id: "6f1c1f5e-5f6e-4c7b-9d1f-1f2e3d4c5b6a",
	node: "n1",
	address: "10.0.0.1",
	datacenter: "dc1",
	taggedAddresses: { lan: "10.0.0.1" },
	meta: { "consul-network-segment": "" },
};
const serf = checkContent("serfHealth", { name: "Serf Health Status", output: "Agent alive and reachable" });

const requestedDrain = "draining until 2030-01-01T00:00:00.000Z, on request";

function service(id: string, change: Partial<ServiceContent> = {}): ServiceContent {
	return serviceContent(id, { service: id.replace(/-\d+$/, ""), tags: [], meta: {}, port: 80, ...change });
}

function plan(change: Partial<CheckContent> = {}, how: Partial<CheckPlan> = {}): CheckPlan {
	return {
		content: { ...serf, checkId: "", name: "", status: "critical", output: "", type: "ttl", ...change },
		kind: "ttl",
		intervalMs: 0,
		timeoutMs: 0,
		ttlMs: 30_000,
		successBeforePassing: 0,
		failuresBeforeWarning: 0,
		failuresBeforeCritical: 0,
		deregisterCriticalServiceAfterMs: 0,
		outputSizeBytesMax: 4096,
		definition: {},
		...how,
	};
}

/** Registers a service whose checks have the IDs that `agent/registration` gives them. */
function register(
	agent: RunningLocalAgent,
	content: ServiceContent,
	plans: readonly CheckPlan[],
	how: Parameters<RunningLocalAgent["registerService"]>[2],
): Promise<void> {
	const withId = (each: CheckPlan): CheckPlan => {
		const checkId = each.content.checkId || `service:${content.id}`;
		return { ...each, content: { ...each.content, checkId } };
	};
	return agent.registerService(content, plans.map(withId), how);
}

async function catalog(): Promise<Endpoints> {
	const store = new StateStore({ wakeSlices: (slice) => setImmediate(slice), hashSecret: String });
	const log = new MemoryLog({ machine: createStateMachine(store) });
	await log.start();
	return createServerEndpoints({
		store,
		log,
		clock: new FakeClock(),
		random: fakeRandom(1),
		datacenter: "dc1",
		leaderAddress: () => "10.0.0.1:8300",
		peerAddresses: () => [],
	});
}

/** Returns the node's services and checks in the catalog as text, for comparisons. */
async function describeCatalog(endpoints: Endpoints): Promise<Record<string, string[]>> {
	const services = (await endpoints.catalog.node("n1", read)).value?.services ?? [];
	const checks = (await endpoints.health.node("n1", read)).value;
	const lines: Record<string, string[]> = {
		"": checks.filter(({ serviceId }) => serviceId === "").map(({ checkId, status }) => `${checkId}=${status}`),
	};
	for (const { id, port, tags } of services) {
		const own = checks.filter(({ serviceId }) => serviceId === id).map(({ checkId, status }) => `${checkId}=${status}`);
		lines[id] = [`${port}${(tags ?? []).map((tag) => `#${tag}`).join("")}`, ...own.sort()];
	}
	return lines;
}

/** Returns the agent's local state in the same format. */
function describeLocalState(agent: RunningLocalAgent): Record<string, string[]> {
	const checks = [...agent.checks().values()].map(({ current }) => current);
	const of = (id: string) =>
		checks.filter(({ serviceId }) => serviceId === id).map(({ checkId, status }) => `${checkId}=${status}`);
	const lines: Record<string, string[]> = { "": [...of(""), "serfHealth=passing"].sort() };
	for (const [id, { content }] of agent.services()) {
		lines[id] = [`${content.port}${(content.tags ?? []).map((tag) => `#${tag}`).join("")}`, ...of(id).sort()];
	}
	return lines;
}

const api = { token: "", replaceExistingChecks: false };

describe("local agent", () => {
	let clock: FakeClock;
	let endpoints: Endpoints;
	const start = (change: Partial<LocalAgentOptions> = {}) =>
		createLocalAgent({
			identity,
			own: { checks: [serf] },
			store: memoryStore,
			endpoints,
			openRunner: () => ({ start: () => {}, stop: () => {}, renew: () => {} }),
			clock,
			random: fakeRandom(7),
			logger: silentLogger,
			members: () => [],
			scriptChecks: false,
			...change,
		});

	beforeEach(async () => {
		clock = new FakeClock();
		endpoints = await catalog();
	});

	describe("the record of a check's first result", () => {
		const findStarting = async () =>
			(await endpoints.health.node("n1", read)).value.filter(isStarting).map(({ checkId }) => checkId);

		it("survives another registration, and ends with a failure that has no output", async () => {
			const agent = await start();
			await register(agent, service("s"), [plan()], api);
			await agent.serviceMaintenance("s", true, "", "");
			await register(agent, service("s", { tags: ["new"] }), [plan()], api);
			expect(await findStarting()).toEqual(["service:s"]);

			await agent.updateTtlCheck("service:s", "critical", "");
			expect(await findStarting()).toEqual([]);
			await register(agent, service("s"), [plan()], api);
			expect(await findStarting()).toEqual([]);
		});

		it("ends after a minute, even for a program that keeps registering itself and never reports", async () => {
			const agent = await start();
			const seen: number[] = [];
			for (let round = 0; round < 4; round++) {
				await register(agent, service("s"), [plan()], api);
				await clock.advanceAsync(25_000);
				seen.push((await findStarting()).length);
			}
			expect(seen).toEqual([1, 1, 0, 0]);
		});

		it("tells Docker's start from its failure, although both outputs are discarded", async () => {
			const agent = await start({ discardOutput: true });
			await register(agent, service("s"), [plan({ checkId: "docker:s" })], api);
			await agent.updateTtlCheck("docker:s", "critical", "starting");
			expect(await findStarting()).toEqual(["docker:s"]);

			await agent.updateTtlCheck("docker:s", "critical", "unhealthy: no database");
			expect(await findStarting()).toEqual([]);
		});

		it("is not kept for the check of a paused container", async () => {
			const agent = await start();
			await register(agent, service("s"), [plan({ checkId: "docker:s", notes: "paused" })], api);
			await register(agent, service("t"), [plan({ checkId: "docker:t" }), plan({ notes: "paused" })], api);
			expect(await findStarting()).toEqual(["docker:t", "service:t"]);
		});

		it("does not return when the agent restarts after a TTL has expired", async () => {
			const store = createDiskStore(new FakeDisk(), "/data");
			const agent = await start({ store });
			await register(agent, service("s"), [plan()], api);
			await agent.updateTtlCheck("service:s", "passing", "");
			await agent.close();

			await clock.advanceAsync(60_000);
			const { current } = (await start({ store })).checks().get("service:s") ?? {};
			expect([current?.status, isStarting(current)]).toEqual(["critical", false]);
		});
	});

	describe("what an operator has set for a container", () => {
		const container = (name: string) => ({ ...api, container: name });
		const settings = (agent: RunningLocalAgent, id = "api-1") => [
			agent.services().get(id)?.content.weights.passing,
			agent.checks().get(`_service_maintenance:${id}`)?.current.notes,
		];

		async function startWithSettings(change: Partial<LocalAgentOptions> = {}) {
			const agent = await start(change);
			await register(agent, service("api-1"), [], container("a"));
			await agent.setWeight("api-1", 9);
			await agent.serviceMaintenance("api-1", true, "draining until 2030-01-01T00:00:00.000Z", "");
			await agent.serviceMaintenance("api-1", true, "broken", "");
			return agent;
		}

		it("survives restarts of the container and the agent, and a new name", async () => {
			const store = createDiskStore(new FakeDisk(), "/data");
			const first = await startWithSettings({ store });
			await first.deregisterService("api-1");
			first.close();

			const agent = await start({ store });
			await register(agent, service("api-2"), [], container("a"));
			expect(settings(agent, "api-2")).toEqual([9, "broken"]);
			expect((await describeCatalog(endpoints))["api-2"]).toContain("_service_maintenance:api-2=critical");
		});

		it.each([true, false])("does not pass to another container (deregistered: %s)", async (deregisters) => {
			const agent = await startWithSettings();
			if (deregisters) await agent.deregisterService("api-1");
			await register(agent, service("api-1"), [], container("b"));
			expect(settings(agent)).toEqual([1, undefined]);
		});

		it.each([
			["the same container registers again", "a", requestedDrain],
			["another container takes the ID", "b", undefined],
		])("has an operator's drain only for one container, if %s", async (_, name, expected) => {
			const agent = await start();
			await register(agent, service("api-1"), [], container("a"));
			await agent.serviceMaintenance("api-1", true, requestedDrain, "");
			await register(agent, service("api-1"), [], container(name));
			expect(settings(agent)).toEqual([1, expected]);
		});

		it("includes neither a drain nor maintenance that has ended", async () => {
			const agent = await startWithSettings();
			await agent.serviceMaintenance("api-1", false, "", "");
			await agent.serviceMaintenance("api-1", true, "draining until 2030-01-01T00:00:00.000Z", "");
			await agent.deregisterService("api-1");
			await register(agent, service("api-1"), [], container("a"));
			expect(settings(agent)).toEqual([9, undefined]);
		});

		it("ends with the registration for other instances, and is refused for one from a file", async () => {
			const agent = await start();
			await register(agent, service("api-1"), [], api);
			await agent.setWeight("api-1", 9);
			await agent.serviceMaintenance("api-1", true, "broken", "");
			expect(settings(agent)).toEqual([9, "broken"]);

			await agent.deregisterService("api-1");
			await register(agent, service("api-1"), [], { ...api, source: "file" });
			expect(settings(agent)).toEqual([1, undefined]);
			await expect(agent.setWeight("api-1", 9)).rejects.toMatchObject({ code: "SERVICE_IN_FILE" });
		});
	});

	describe("a standby", () => {
		const standby = { Service: "api", Name: "shop-web", Except: ["shop-web-1"] };

		/** Registers a container, and returns whether the catalog has it in maintenance. */
		async function waits(agent: RunningLocalAgent, name: string, serviceName = "api"): Promise<boolean> {
			const content = service(name, { service: serviceName, meta: { disco_container: `m1:${name}` } });
			await register(agent, content, [], { ...api, container: name });
			return (await describeCatalog(endpoints))[name]?.includes(`_service_maintenance:${name}=critical`) === true;
		}

		it("covers only the new containers of one service of one project", async () => {
			const agent = await start();
			await waits(agent, "shop-web-2");
			await agent.setStandby(standby, true);

			for (const name of ["shop-web-3", "shop_web_4", "shop-web"]) expect(await waits(agent, name), name).toBe(true);
			for (const name of ["shop-web-1", "shop-web-2", "blog-web-3", "shop-web-admin-1"])
				expect(await waits(agent, name), name).toBe(false);
			expect(await waits(agent, "shop-web-5", "metrics")).toBe(false);
		});

		it("ends on request, and when it is not renewed", async () => {
			const agent = await start();
			for (const enable of [true, false]) await agent.setStandby(standby, enable);
			expect(await waits(agent, "shop-web-2")).toBe(false);

			await agent.setStandby(standby, true);
			clock.advance(15_001);
			expect(await waits(agent, "shop-web-3")).toBe(false);
		});

		it("renews the maintenance of its instances", async () => {
			const agent = await start();
			await agent.setStandby(standby, true);
			await waits(agent, "shop-web-2");

			clock.advance(10_000);
			await agent.setStandby(standby, true);
			expect(agent.ttlExpiries().get("_service_maintenance:shop-web-2")).toBe(clock.nowMs() + 15_000);
		});
	});

	it("acknowledges a registration when the catalog has it and the node", async () => {
		const agent = await start();
		await register(agent, service("api-1"), [plan()], api);
		expect(await describeCatalog(endpoints)).toEqual({ "": [], "api-1": ["80", "service:api-1=critical"] });
		await agent.compare();
		expect(await describeCatalog(endpoints)).toEqual({
			"": ["serfHealth=passing"],
			"api-1": ["80", "service:api-1=critical"],
		});
		await agent.deregisterService("api-1");
		expect(await describeCatalog(endpoints)).toEqual({ "": ["serfHealth=passing"] });
	});

	it("keeps the status and the other checks when a service is registered again, unless they are replaced", async () => {
		const agent = await start();
		await register(agent, service("s"), [plan({ checkId: "a" }), plan({ checkId: "b" })], api);
		await agent.updateTtlCheck("a", "passing", "well");
		await register(agent, service("s"), [plan({ checkId: "a" })], api);
		expect(describeLocalState(agent)["s"]).toEqual(["80", "a=passing", "b=critical"]);
		await register(agent, service("s"), [plan({ checkId: "a" })], { ...api, replaceExistingChecks: true });
		expect(await describeCatalog(endpoints)).toMatchObject({ s: ["80", "a=passing"] });
	});

	it("keeps the status and output of a check that is registered again, like Consul", async () => {
		const agent = await start();
		await agent.registerCheck(plan({ checkId: "c", name: "c" }), { token: "" });
		await agent.updateTtlCheck("c", "warning", "hm");
		await agent.registerCheck(plan({ checkId: "c", name: "c", status: "passing", notes: "new" }), { token: "" });
		expect(agent.checks().get("c")?.current).toMatchObject({ status: "warning", output: "hm", notes: "new" });
		await agent.deregisterCheck("c");
		await agent.registerCheck(plan({ checkId: "c", name: "c", status: "passing" }), { token: "" });
		expect(agent.checks().get("c")?.current).toMatchObject({ status: "passing", output: "" });
	});

	it("moves a check to another service without losing it", async () => {
		const agent = await start();
		await register(agent, service("one"), [plan({ checkId: "c" })], api);
		await register(agent, service("two"), [], api);
		await agent.registerCheck(plan({ checkId: "c", serviceId: "two" }), { token: "" });
		expect(await describeCatalog(endpoints)).toMatchObject({ one: ["80"], two: ["80", "c=critical"] });
	});

	it.each([
		["an unknown service", (agent: RunningLocalAgent) => agent.deregisterService("x"), "SERVICE_UNKNOWN"],
		["an unknown check", (agent: RunningLocalAgent) => agent.deregisterCheck("x"), "CHECK_UNKNOWN"],
		["a report to no check", (agent: RunningLocalAgent) => agent.updateTtlCheck("x", "passing", ""), "CHECK_UNKNOWN"],
		[
			"a check of no service",
			(agent: RunningLocalAgent) => agent.registerCheck(plan({ name: "c", serviceId: "x" }), { token: "" }),
			"SERVICE_UNKNOWN",
		],
	])("refuses %s", async (_, act, code) => {
		const agent = await start();
		await expect(act(agent)).rejects.toMatchObject({ code });
		expect(agent.services().size).toBe(0);
	});

	it("removes what the files no longer have after a reload, and keeps registrations of the API", async () => {
		const agent = await start();
		await register(agent, service("old"), [plan()], { ...api, source: "file" });
		await register(agent, service("kept"), [], { ...api, source: "file" });
		await register(agent, service("by-api"), [], api);
		const keep = { serviceIds: new Set(["kept"]), checkIds: new Set<string>() };
		const written = await agent.inBatch((batch) => batch.dropOthers(keep, false));
		await written();
		expect([...agent.services().keys()]).toEqual(["kept", "by-api"]);
		expect(await describeCatalog(endpoints)).toEqual({ "": [], kept: ["80"], "by-api": ["80"] });
	});

	it("registers a batch without a leader immediately, and writes all of it soon after the first write succeeds", async () => {
		let hasLeader = false;
		const register: Endpoints["catalog"]["register"] = (...given) =>
			hasLeader ? endpoints.catalog.register(...given) : Promise.reject(new DiscoError("NO_LEADER", "no leader"));
		const agent = await start({ endpoints: { ...endpoints, catalog: { ...endpoints.catalog, register } } });
		// The clock is frozen, so a registration that waited for the catalog would never finish.
		await agent.inBatch(async (batch) => {
			for (let count = 0; count < 20; count++) await batch.registerService(service(`app-${count}`), [], api);
		});
		await clock.advanceAsync(60_000);
		hasLeader = true;
		await agent.registerService(service("last"), [], api);
		await settle();
		expect(Object.keys(await describeCatalog(endpoints))).toHaveLength(22);
	});

	it("adds one critical check for maintenance, with the first reason", async () => {
		const agent = await start();
		await register(agent, service("s"), [], api);
		await agent.serviceMaintenance("s", true, "broken disk", "");
		await agent.serviceMaintenance("s", true, "another", "");

		const id = "_service_maintenance:s";
		expect(agent.checks().get(id)?.current).toMatchObject({
			status: "critical",
			notes: "broken disk",
			type: "maintenance",
		});

		await register(agent, service("s"), [plan()], { ...api, replaceExistingChecks: true });
		expect(agent.checks().has(id)).toBe(true);
		await agent.serviceMaintenance("s", false, "", "");
		expect(await describeCatalog(endpoints)).toMatchObject({ s: ["80", "service:s=critical"] });
	});

	it("shortens a long report and appends its size", async () => {
		const agent = await start();
		await register(agent, service("s"), [plan()], api);
		await agent.updateTtlCheck("service:s", "passing", "y".repeat(5000));
		const output = agent.checks().get("service:s")?.current.output;
		expect(output).toBe(`${"y".repeat(4096)} ... (captured 4096 of 5000 bytes)`);
	});

	it("writes a new output after a while, and a new status immediately", async () => {
		const agent = await start();
		await register(agent, service("s"), [plan({}, { kind: "http", intervalMs: 1000 })], api);
		const output = async () => (await endpoints.health.checks("s", read)).value[0]?.output;
		agent.reportCheck("service:s", "passing", "first");
		await settle();
		expect(await output()).toBe("first");

		agent.reportCheck("service:s", "passing", "second");
		await settle();
		expect(await output()).toBe("first");

		await clock.advanceAsync(8 * 60_000);
		expect(await output()).toBe("second");
		agent.reportCheck("service:s", "critical", "third");
		await settle();
		expect(await output()).toBe("third");
	});

	it("removes a service whose check stays critical, but not within the first minute", async () => {
		const agent = await start();
		const check = plan({ status: "passing" }, { deregisterCriticalServiceAfterMs: 1000 });
		await register(agent, service("s"), [check], api);
		agent.reportCheck("service:s", "critical", "");
		await clock.advanceAsync(59_000);
		expect(agent.services().size).toBe(1);
		await clock.advanceAsync(2_000);
		expect(agent.services().size).toBe(0);
		expect(await describeCatalog(endpoints)).not.toHaveProperty("s");
	});

	it("gives an alias check the status of the service that it names", async () => {
		const agent = await start();
		await register(agent, service("real"), [plan()], api);
		const alias = plan({}, { kind: "alias", alias: { node: "", serviceId: "real" } });
		await register(agent, service("alias"), [alias], api);
		const status = () => agent.checks().get("service:alias")?.current.status;
		expect(status()).toBe("critical");
		await agent.updateTtlCheck("service:real", "passing", "");
		expect(status()).toBe("passing");
	});

	it("updates alias checks when a check moves to another service", async () => {
		const agent = await start();
		await register(agent, service("old"), [], api);
		await register(agent, service("new"), [], api);
		const alias = plan(
			{ checkId: "a", name: "a", type: "alias" },
			{ kind: "alias", alias: { node: "", serviceId: "old" } },
		);
		await agent.registerCheck(alias, api);
		const moved = (serviceId: string) => plan({ checkId: "moved", name: "moved", serviceId });
		await agent.registerCheck(moved("old"), api);
		expect(agent.checks().get("a")?.current.status).toBe("critical");
		await agent.registerCheck(moved("new"), api);
		expect(agent.checks().get("a")?.current.status).toBe("passing");
	});

	it("gives an alias check the status of its own node, or of another node's service in the catalog", async () => {
		const agent = await start();
		const follow = async (id: string, node: string, serviceId = "") => {
			const alias = plan({ checkId: id, name: id, type: "alias" }, { kind: "alias", alias: { node, serviceId } });
			await agent.registerCheck(alias, api);
		};

		const shows = (id: string) => {
			const { status, output } = agent.checks().get(id)?.current ?? {};
			return `${status}: ${output}`;
		};

		await endpoints.catalog.register(
			{
				...identity,
				id: "",
				node: "n2",
				address: "10.0.0.2",
				skipNodeUpdate: false,
				service: service("web"),
				checks: [],
			},
			write,
		);
		await follow("far", "n2", "web");
		await follow("missing", "n2", "none");
		await follow("nowhere", "n9");
		await follow("own", "N1");
		await clock.advanceAsync(1_000);

		// These messages come from the real Consul 1.14.4.
		expect(shows("far")).toBe("passing: No checks found.");
		expect(shows("missing")).toBe("critical: Service none could not be found on node n2");
		expect(shows("nowhere")).toBe("critical: Node n9 could not be found");
		expect(shows("own")).toMatch(/^critical: Aliased check "(?:missing|nowhere)" failing: /);

		const check = {
			...serf,
			checkId: "w",
			name: "wcheck",
			status: "warning" as const,
			output: "meh",
			serviceId: "web",
		};
		const change = { ...identity, id: "", node: "n2", address: "10.0.0.2", skipNodeUpdate: true, checks: [check] };

		await endpoints.catalog.register(change, write);
		await clock.advanceAsync(1_000);
		expect(shows("far")).toBe('warning: Aliased check "wcheck" failing: meh');

		await agent.deregisterCheck("far");
		agent.close();
		await clock.advanceAsync(400_000);
		expect(clock.pendingCount).toBe(0);
	});

	it("applies the agent's limits to outputs and to the removal of critical services", async () => {
		const agent = await start({ outputSizeBytesMax: 4, deregisterAfterMsMin: 1_000 });
		const hasty = plan({ status: "passing" }, { outputSizeBytesMax: 100, deregisterCriticalServiceAfterMs: 1 });
		await register(agent, service("s"), [hasty], api);
		await agent.updateTtlCheck("service:s", "critical", "too long");
		expect(agent.checks().get("service:s")?.current.output).toBe("too  ... (captured 4 of 8 bytes)");
		await clock.advanceAsync(900);
		expect(agent.services().size).toBe(1);
		await clock.advanceAsync(200);
		expect(agent.services().size).toBe(0);
		const discreet = await start({ discardOutput: true });
		await register(discreet, service("s"), [plan()], api);
		await discreet.updateTtlCheck("service:s", "warning", "secret");
		expect(discreet.checks().get("service:s")?.current).toMatchObject({ status: "warning", output: "" });
	});

	it.each([
		[1, 60_000],
		[128, 60_000],
		[129, 120_000],
		[256, 120_000],
		[512, 180_000],
		[5_000, 420_000],
	])("compares less often in a cluster of %d", (size, pauseMs) => {
		expect(scaleComparisonIntervalMs(60_000, size)).toBe(pauseMs);
	});

	it("acknowledges a registration without a leader after a while, and writes it later", async () => {
		let leader = false;
		const real = endpoints;
		endpoints = {
			...real,
			catalog: { ...real.catalog, register: (...args) => (leader ? real.catalog.register(...args) : noLeader()) },
		};

		const agent = await start();
		let acknowledged = false;

		const done = register(agent, service("s"), [], api).then(() => {
			acknowledged = true;
		});

		await clock.advanceAsync(1_900);
		expect(acknowledged).toBe(false);
		await clock.advanceAsync(200);
		await done;
		leader = true;
		await clock.advanceAsync(30_000);

		expect(await describeCatalog(real)).toEqual({ "": ["serfHealth=passing"], s: ["80"] });
	});

	it.each([
		["stored", undefined],
		["the disk is full", new Error("the disk is full")],
	])("publishes a registration while it is being saved, and responds only afterwards: %s", async (outcome, error) => {
		let finishSaving = () => {};
		const saveService = () =>
			new Promise<void>((resolve, reject) => {
				finishSaving = () => (error === undefined ? resolve() : reject(error));
			});
		const agent = await start({ store: { ...memoryStore, saveService } });
		// Let the first comparison pass, which would also publish the service.
		await clock.advanceAsync(1);

		let response = "none";
		void register(agent, service("s"), [], api)
			.then(() => "stored")
			.catch(({ message }) => message)
			.then((text) => (response = text));
		await clock.advanceAsync(10_000);
		expect([(await describeCatalog(endpoints))["s"], response]).toEqual([["80"], "none"]);

		finishSaving();
		await settle();
		expect(response).toBe(outcome);
	});

	it("removes a registration from the catalog that a crash has kept from the disk", async () => {
		const first = await start({ store: { ...memoryStore, saveService: () => new Promise(() => {}) } });
		void register(first, service("s"), [], api);
		await settle();
		expect(await describeCatalog(endpoints)).toHaveProperty("s");
		first.close();

		await start();
		await clock.advanceAsync(1);
		expect(await describeCatalog(endpoints)).not.toHaveProperty("s");
	});

	it("ends maintenance in the catalog if it is disabled during the first comparison", async () => {
		const store = createDiskStore(new FakeDisk(), "/data");
		const first = await start({ store });
		await first.nodeMaintenance(true, "reboot", "");
		first.close();

		const node: Endpoints["catalog"]["node"] = async (...args) => {
			await new Promise<void>((resolve) => clock.after(100, resolve));
			return endpoints.catalog.node(...args);
		};
		const second = await start({ store, endpoints: { ...endpoints, catalog: { ...endpoints.catalog, node } } });
		await clock.advanceAsync(50);
		await second.nodeMaintenance(false, "", "");

		await clock.advanceAsync(2_000);
		expect(await describeCatalog(endpoints)).toEqual({ "": ["serfHealth=passing"] });
	});

	it("keeps acknowledged registrations after a crash, and the state of a TTL check until it expires", async () => {
		const disk = new FakeDisk();
		const store = createDiskStore(disk, "/data");
		const first = await start({ store });
		await register(first, service("s/1"), [plan({}, { ttlMs: 60_000 })], api);
		await register(first, service("gone"), [plan()], api);
		await register(first, service("file"), [], { ...api, source: "file" });
		await first.deregisterService("gone");
		await first.updateTtlCheck("service:s/1", "passing", "well");
		first.close();
		const found = disk.crash(fakeRandom(3));

		const renewed: unknown[] = [];
		const runner = { start: () => {}, stop: () => {}, renew: (...args: unknown[]) => void renewed.push(args) };
		await clock.advanceAsync(20_000);
		const second = await start({ store: createDiskStore(found, "/data"), openRunner: () => runner });
		expect([...second.services().keys()]).toEqual(["s/1"]);
		expect(second.checks().get("service:s/1")?.current).toMatchObject({ status: "passing", output: "well" });
		expect(renewed).toEqual([["service:s/1", 40_000, "well"]]);
		second.close();

		await clock.advanceAsync(60_000);
		const third = await start({ store: createDiskStore(found, "/data") });
		expect(third.checks().get("service:s/1")?.current.status).toBe("critical");
	});

	describe("with a restored container", () => {
		const shop = service("shop", { address: "172.17.0.2", meta: { disco_container: "n1:shop" } });
		const blocked = ["80", "_unconfirmed:shop=critical"];
		let store: LocalAgentOptions["store"];
		let hasLeader: boolean;

		/**
		 * Returns endpoints that act like a server without a leader, which serves stale service reads from its own state.
		 */
		function needingLeader(): Endpoints {
			const ifLeader =
				<Asked extends unknown[], Result>(method: (...asked: Asked) => Promise<Result>) =>
				async (...asked: Asked) => {
					if (!hasLeader) throw new DiscoError("NO_LEADER", "No cluster leader");
					return method(...asked);
				};
			const { node, register: put, deregister } = endpoints.catalog;
			const methods = { node: ifLeader(node), register: ifLeader(put), deregister: ifLeader(deregister) };
			return { ...endpoints, catalog: { ...endpoints.catalog, ...methods } };
		}

		beforeEach(async () => {
			store = createDiskStore(new FakeDisk(), "/data");
			hasLeader = false;
			const first = await start({ store });
			for (const each of [shop, service("vm"), service("n1:old:80")]) await register(first, each, [], api);
			first.close();
		});

		it("keeps it critical until it is registered again, and stores nothing about that", async () => {
			const agent = await start({ store });
			await clock.advanceAsync(1_000);
			await agent.caughtUp;
			expect(await describeCatalog(endpoints)).toMatchObject({ shop: blocked, vm: ["80"], "n1:old:80": ["80"] });
			await agent.saveAgain();
			expect([agent.storedCount(), (await store.load()).checks]).toEqual([3, []]);
			await register(agent, { ...shop, port: 81 }, [], api);
			expect((await describeCatalog(endpoints))["shop"]).toEqual(["81"]);
		});

		it.each([
			["172.17.0.2", "tcp", "passing"],
			["172.17.0.3", "tcp", "critical"],
			["172.17.0.2", "http", "passing"],
			["172.17.0.3", "http", "critical"],
		] as const)("confirmed at %s, its %s check of the previous address is %s", async (address, kind, expected) => {
			const request = {
				method: "",
				header: {},
				body: "",
				disableRedirects: false,
				tlsServerName: "",
				tlsSkipVerify: false,
			};
			const targets = (host: string) => ({
				tcp: { target: `${host}:80` },
				http: { http: { ...request, url: `http://${host}/` } },
			});
			const probe = (host: string) => plan({}, { kind, intervalMs: 10_000, ...targets(host)[kind] });
			const first = await start({ store });
			await register(first, shop, [probe(shop.address)], api);
			first.close();

			const agent = await start({ store });
			agent.reportCheck("service:shop", "passing", "whoever has this address now");
			await register(agent, { ...shop, address }, [probe(address)], api);
			expect((await describeCatalog(endpoints))["shop"]).toEqual(["80", `service:shop=${expected}`]);

			// As in Consul, a check of a confirmed service keeps its result.
			agent.reportCheck("service:shop", "passing", "");
			await register(agent, shop, [probe("172.17.0.4")], api);
			expect((await describeCatalog(endpoints))["shop"]).toEqual(["80", "service:shop=passing"]);
		});

		it("ends an operator's drain after a reboot, but not after a quick restart or for another service", async () => {
			const first = await start({ store });
			for (const id of ["shop", "vm"]) await first.serviceMaintenance(id, true, requestedDrain, "");
			first.close();

			const drainedAfter = async (change: Partial<LocalAgentOptions>) => {
				const agent = await start({ store, ...change });
				agent.close();
				return ["shop", "vm"].filter((id) => agent.checks().has(`_service_maintenance:${id}`));
			};
			const previousRun = { statuses: new Map(), ttlExpiries: new Map() };
			expect(await drainedAfter({ previousRun })).toEqual(["shop", "vm"]);
			expect(await drainedAfter({})).toEqual(["vm"]);
			expect(await drainedAfter({ previousRun })).toEqual(["vm"]);
		});

		it("also doubts the unmarked services of a known owner, and nothing if it behaves like Consul", async () => {
			const doubted = async (rule: Partial<LocalAgentOptions>) => [
				...(await start({ store, ...rule })).checks().keys(),
			];
			expect((await doubted({ containerOwner: "n1" })).sort()).toEqual(["_unconfirmed:n1:old:80", "_unconfirmed:shop"]);
			expect(await doubted({ containerOwner: "n1", trustsContainers: true })).toEqual([]);
		});

		it("returns its address only after it has been confirmed, even without a leader", async () => {
			const agent = await start({ store, endpoints: needingLeader() });
			const { health } = withoutOldAddresses(endpoints, () => agent.oldAddresses);

			const ask = async (name: string) => {
				const response = health.service(name, read).then(
					({ value }) => value.map((each) => `${each.service.address} ${each.checks.map(({ status }) => status)}`),
					(error: DiscoError) => error.code,
				);
				await clock.advanceAsync(3_000);
				return response;
			};

			const confirm = (address: string) =>
				Promise.all([register(agent, { ...shop, address }, [], api), clock.advanceAsync(3_000)]);
			expect([await ask("shop"), await ask("vm")]).toEqual(["NO_LEADER", [expect.any(String)]]);

			await confirm("172.17.0.2");
			expect(await ask("shop")).toEqual(["172.17.0.2 "]);
			await confirm("172.17.0.3");
			expect(await ask("shop")).toBe("NO_LEADER");

			hasLeader = true;
			expect(await ask("shop")).toEqual(["172.17.0.3 passing"]);
		});

		it.each([
			["waits", async () => {}, blocked],
			["was confirmed", (agent: RunningLocalAgent) => register(agent, shop, [], api), ["80"]],
			["was removed", (agent: RunningLocalAgent) => agent.deregisterService("shop"), undefined],
		])("corrects the catalog as soon as a leader is elected, if it %s", async (_, change, expected) => {
			// An earlier start has left its check in the catalog.
			if (expected !== blocked) {
				const earlier = await start({ store });
				await earlier.compare();
				earlier.close();
			}
			const agent = await start({ store, endpoints: needingLeader() });
			await Promise.all([change(agent), clock.advanceAsync(120_000)]);
			hasLeader = true;
			await clock.advanceAsync(1_000);
			await agent.caughtUp;
			expect((await describeCatalog(endpoints))["shop"]).toEqual(expected);
		});

		describe("after a quick restart", () => {
			const previousRun = { statuses: new Map(), ttlExpiries: new Map() };
			const shopInCatalog = async () => (await describeCatalog(endpoints))["shop"];

			async function restart(): Promise<RunningLocalAgent> {
				const agent = await start({ store, previousRun });
				await agent.compare();
				agent.startConfirmationTimer();
				await clock.advanceAsync(confirmationMsMax - 1_000);
				return agent;
			}

			it("asks for a confirmation, and never shows that in the catalog if it arrives in time", async () => {
				const indexOf = async () => (await endpoints.health.service("shop", read)).index;
				const agent = await restart();
				const indexBefore = await indexOf();
				expect([describeLocalState(agent)["shop"], await shopInCatalog()]).toEqual([blocked, ["80"]]);

				await register(agent, shop, [], api);
				await agent.caughtUp;
				await clock.advanceAsync(confirmationMsMax);
				expect([await shopInCatalog(), await indexOf()]).toEqual([["80"], indexBefore]);
			});

			it.each([
				["keeps its address", (agent: RunningLocalAgent) => register(agent, shop, [], api), ["172.17.0.2"]],
				[
					"has another address",
					(agent: RunningLocalAgent) => register(agent, { ...shop, address: "172.17.0.3" }, [], api),
					["172.17.0.3"],
				],
				["is gone", (agent: RunningLocalAgent) => agent.deregisterService("shop"), []],
				["is never confirmed", async () => {}, []],
			])("lets queries wait, and then returns the truth if the container %s", async (_, change, expected) => {
				const agent = await restart();
				const { health } = withoutOldAddresses(endpoints, () => agent.oldAddresses);
				let addresses: string[] | undefined;
				void health.service("shop", { ...read, passing: true }).then(({ value }) => {
					addresses = value.map((each) => each.service.address);
				});

				expect((await health.service("vm", read)).value).toHaveLength(1);
				await settle();
				expect(addresses).toBeUndefined();

				await change(agent);
				await clock.advanceAsync(2_000);
				expect(addresses).toEqual(expected);
			});

			it("marks it as critical in the catalog when the time is up, until it is confirmed", async () => {
				const agent = await restart();
				await clock.advanceAsync(1_000);
				await agent.caughtUp;
				expect(await shopInCatalog()).toEqual(blocked);
				await register(agent, shop, [], api);
				expect(await shopInCatalog()).toEqual(["80"]);
			});

			it("does not put it back into the catalog before it is confirmed", async () => {
				await endpoints.catalog.deregister({ node: "n1" }, write);
				const agent = await restart();
				expect(Object.keys(await describeCatalog(endpoints))).toEqual(["", "n1:old:80", "vm"]);
				await register(agent, shop, [], api);
				expect(await shopInCatalog()).toEqual(["80"]);
			});

			it("leaves it critical in the catalog if it was critical before", async () => {
				const earlier = await start({ store });
				await earlier.compare();
				earlier.close();

				const agent = await restart();
				expect(await shopInCatalog()).toEqual(blocked);
				await register(agent, shop, [], api);
				expect(await shopInCatalog()).toEqual(["80"]);
			});
		});
	});

	describe.each(["api", "file"] as const)("with checks from the source %s", (source) => {
		const plans = [plan({ checkId: "http" }, { kind: "http", intervalMs: 10_000 }), plan({ checkId: "ttl" })];

		/** Runs an agent whose checks pass for 10 s, stops it for `downMs`, and starts the next one. */
		async function restart({ isQuick, downMs }: { readonly isQuick: boolean; readonly downMs: number }) {
			const store = createDiskStore(new FakeDisk(), "/data");
			const define = (agent: RunningLocalAgent) =>
				agent.inBatch((batch) => batch.registerService(service("s"), plans, { ...api, source }), { isStartup: true });

			const first = await start({ store });
			await define(first);
			first.reportCheck("http", "passing", "ok");
			await first.updateTtlCheck("ttl", "passing", "ok");
			await clock.advanceAsync(10_000);
			// This update is not stored, because it only extends the TTL.
			await first.updateTtlCheck("ttl", "passing", "ok");
			first.close();
			await clock.advanceAsync(downMs);

			const previousRun = { statuses: new Map([["http", "passing" as const]]), ttlExpiries: first.ttlExpiries() };
			const probedImmediately: string[] = [];
			const runner = {
				start: ({ content }: CheckPlan, { restored }: { readonly restored: boolean }) => {
					if (!restored) probedImmediately.push(content.checkId);
				},
				stop: () => {},
				renew: () => {},
			};
			const second = await start({ store, previousRun: isQuick ? previousRun : undefined, openRunner: () => runner });
			if (source === "file") await define(second);
			await second.compare();
			return { checks: (await describeCatalog(endpoints))["s"]?.slice(1), probedImmediately };
		}

		it("keeps their statuses after a quick restart, and probes immediately", async () => {
			const { checks, probedImmediately } = await restart({ isQuick: true, downMs: 25_000 });
			expect(checks).toEqual(["http=passing", "ttl=passing"]);
			expect(probedImmediately).toContain("http");
		});

		it("does not extend a TTL that has expired in the meantime", async () => {
			expect((await restart({ isQuick: true, downMs: 31_000 })).checks).toEqual(["http=passing", "ttl=critical"]);
		});

		it("keeps only the status of the TTL check after any other restart", async () => {
			expect((await restart({ isQuick: false, downMs: 1_000 })).checks).toEqual(["http=critical", "ttl=passing"]);
		});
	});

	it("writes the files of all registrations again, but not of those that are removed meanwhile", async () => {
		const disk = new FakeDisk();
		const agent = await start({ store: createDiskStore(disk, "/data") });
		for (const id of ["a", "b"]) await register(agent, service(id), [], api);
		expect(agent.storedCount()).toBe(2);
		const saving = agent.saveAgain();
		const removing = agent.deregisterService("b");
		expect(agent.storedCount()).toBeUndefined();
		await Promise.all([saving, removing]);
		expect(agent.storedCount()).toBe(1);
		expect(await disk.list("/data/services")).toHaveLength(1);
	});

	it("never waits longer than the TTL after a restart, even if the clock is years behind", async () => {
		const store = createDiskStore(new FakeDisk(), "/data");
		clock = new FakeClock();
		const first = await start({ store });
		await register(first, service("s"), [plan({ checkId: "t" }, { ttlMs: 60_000 })], api);
		await first.updateTtlCheck("t", "passing", "well");
		first.close();
		const renewed: unknown[] = [];
		const runner = { start: () => {}, stop: () => {}, renew: (...args: unknown[]) => void renewed.push(args) };
		clock = new FakeClock(0);
		await start({ store, openRunner: () => runner });
		expect(renewed).toEqual([["t", 60_000, "well"]]);
	});

	it("does not run a stored command after commands were switched off, and logs it", async () => {
		const store = createDiskStore(new FakeDisk(), "/data");
		const command = plan({ checkId: "c" }, { kind: "script", args: ["true"] });
		const first = await start({ store, scriptChecks: true });
		await register(first, service("s"), [command, plan({ checkId: "t" })], api);
		first.close();

		const started: string[] = [];
		const runner = {
			start: ({ content }: CheckPlan) => started.push(content.checkId),
			stop: () => {},
			renew: () => {},
		};
		const second = await start({ store, openRunner: () => runner });

		expect(started).toEqual(["t"]);
		expect(second.checks().get("c")?.current).toMatchObject({
			status: "critical",
			output: expect.stringContaining("enable_script_checks") as string,
		});
	});

	it("logs when the status of a check changes, in Consul's words", async () => {
		const lines: string[] = [];
		const logger = createLogger({ level: "info", clock, write: (line) => void lines.push(line) });
		const agent = await start({ logger });
		await register(agent, service("s"), [plan({ checkId: "c", status: "passing" })], api);
		for (const status of ["critical", "critical", "passing"] as const) agent.reportCheck("c", status, "output");
		expect(lines.map((line) => line.replace(/^\S+ /, "").trim())).toEqual([
			"[WARN]  Check is now critical: check=c service=s",
			"[INFO]  Check is now passing: check=c service=s",
		]);
	});

	const damages: readonly (readonly [string, (bytes: Uint8Array) => Uint8Array])[] = [
		["empty", () => new Uint8Array()],
		["full of zero bytes", (bytes) => new Uint8Array(bytes.length)],
		["cut short", (bytes) => bytes.subarray(0, bytes.length / 2)],
		["another object", () => new TextEncoder().encode('{"version":1,"service":{},"check":{"plan":null},"state":3}')],
		["null", () => new TextEncoder().encode("null")],
	];
	it.each(damages)("starts without the record of a damaged file (%s), and logs its name", async (_, damage) => {
		for (const dir of ["services", "checks", "checks/state"]) {
			const disk = new FakeDisk();
			const first = await start({ store: createDiskStore(disk, "/data") });
			for (const id of ["one", "two"]) {
				await register(first, service(id), [plan({}, { ttlMs: 600_000 })], api);
				await first.updateTtlCheck(`service:${id}`, "passing", "well");
			}
			first.close();
			const isOfAgent = (name: string) => /^[0-9a-f]{64}$/.test(name);
			const [name = ""] = (await disk.list(`/data/${dir}`)).filter(isOfAgent);
			disk.edit(`/data/${dir}/${name}`, damage);
			const lines: string[] = [];
			const logger = createLogger({ level: "error", clock, write: (line) => void lines.push(line) });
			const second = await start({ store: createDiskStore(disk, "/data", logger) });
			const statuses = [...second.checks().values()].map(({ current }) => current.status).sort();
			expect([dir, second.services().size, statuses]).toEqual([
				dir,
				dir === "services" ? 1 : 2,
				dir === "checks/state" ? ["critical", "passing"] : ["passing"],
			]);
			expect(lines).toEqual([expect.stringContaining(`/data/${dir}/${name} is damaged`)]);
			expect(await disk.list(`/data/${dir}`)).toContain(`${name}.damaged`);
			second.close();
		}
	});

	it("refuses a file of a newer version instead of losing it", async () => {
		const disk = new FakeDisk();
		await disk.makeDir("/data/services");
		const content = new TextEncoder().encode('{"version":2,"service":{}}');
		await disk.writeAtomic(`/data/services/${"0".repeat(64)}`, content);
		await expect(start({ store: createDiskStore(disk, "/data") })).rejects.toThrow(/services\/0+ has format version 2/);
	});

	it("makes the catalog equal to the registrations after any sequence of changes on both sides", async () => {
		const ids = ["a", "b", "c-1"];
		const step = fc.oneof(
			fc.record({
				act: fc.constant("register" as const),
				id: fc.constantFrom(...ids),
				port: fc.integer({ min: 1, max: 3 }),
				checks: fc.integer({ min: 0, max: 2 }),
			}),
			fc.record({ act: fc.constant("deregister" as const), id: fc.constantFrom(...ids) }),
			fc.record({
				act: fc.constant("report" as const),
				id: fc.constantFrom(...ids),
				status: fc.constantFrom<CheckStatus>("passing", "warning", "critical"),
			}),
			fc.record({ act: fc.constant("steal" as const), id: fc.constantFrom(...ids, "stranger") }),
			fc.record({ act: fc.constant("intrude" as const), id: fc.constantFrom(...ids, "stranger") }),
			fc.record({ act: fc.constant("outage" as const), writes: fc.integer({ min: 1, max: 4 }) }),
			fc.record({ act: fc.constant("wait" as const), ms: fc.integer({ min: 1, max: 90_000 }) }),
		);
		await fc.assert(
			fc.asyncProperty(fc.array(step, { maxLength: 25 }), fc.integer(), async (steps, seed) => {
				const real = await catalog();
				clock = new FakeClock();
				let failures = 0;
				const flaky =
					<Args extends unknown[]>(call: (...args: Args) => Promise<void>) =>
					(...args: Args) =>
						failures-- > 0 ? noLeader() : call(...args);

				endpoints = {
					...real,
					catalog: {
						...real.catalog,
						register: flaky(real.catalog.register),
						deregister: flaky(real.catalog.deregister),
					},
				};

				const agent = await start({ random: fakeRandom(seed) });
				for (const each of steps) {
					if (each.act === "register") {
						const plans = Array.from({ length: each.checks }, () => plan());
						void register(agent, service(each.id, { port: each.port }), plans, {
							...api,
							replaceExistingChecks: true,
						});
					} else if (each.act === "deregister") void agent.deregisterService(each.id).catch(() => {});
					else if (each.act === "report") agent.reportCheck(`service:${each.id}`, each.status, "");
					else if (each.act === "steal")
						await real.catalog.deregister({ node: "n1", serviceId: each.id }, write).catch(() => {});
					else if (each.act === "intrude") {
						const { id: _, ...node } = identity;
						await real.catalog.register(
							{ ...node, id: identity.id, skipNodeUpdate: false, service: service(each.id, { port: 99 }), checks: [] },
							write,
						);
					} else if (each.act === "outage") failures = each.writes;
					else await clock.advanceAsync(each.ms);
				}

				failures = 0;
				await clock.advanceAsync(10 * 60_000);
				expect(await describeCatalog(real)).toEqual(describeLocalState(agent));

				agent.close();
				expect(clock.pendingCount).toBe(0);
			}),
			{ numRuns: 60 },
		);
	});
});

function noLeader(): Promise<never> {
	return Promise.reject(new DiscoError("NO_LEADER", "no leader", { retryable: true }));
}
