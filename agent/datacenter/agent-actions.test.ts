import { describe, expect, it } from "vitest";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { AgentAction } from "../endpoints/endpoints.ts";
import { advanceUntilSettled, startPair } from "../rpc/forward/testing/server-pair.ts";
import type { KnownAgent } from "./agent-actions.ts";
import { registration, serviceContent, write } from "./testing/test-server.ts";

const maintenance: AgentAction = { kind: "maintenance", serviceId: "web-1", enable: true, reason: "it's slow" };

/** Starts a server and a client agent. `notified` lists the agents that the server has notified. */
async function start(agents: readonly KnownAgent[]) {
	const notified: string[] = [];
	const pair = await startPair({
		agents: { find: (node) => agents.find(({ name }) => name === node), notify: (name) => notified.push(name) },
	});
	const service = serviceContent("web", { id: "web-1" });
	for (const node of ["n1", "n2"]) await pair.endpoints.catalog.register(registration(node, { service }), write);
	return { ...pair, notified };
}

const alive = { name: "n1", isAlive: true, isDisco: true };

/** Returns the code and message of the error that a promise rejects with. */
const failure = (promise: Promise<void>) =>
	promise.then(
		() => undefined,
		(error: unknown) => [errorCode(error), errorMessage(error)],
	);

describe("an action for another agent", () => {
	it("is given to the agent once, and resolves when the agent has reported", async () => {
		const { client, clock, notified } = await start([alive]);
		let isDone = false;

		const done = client.agents.act("n1", maintenance, write).then(() => {
			isDone = true;
		});

		await clock.advanceAsync(10);
		expect(notified).toEqual(["n1"]);
		// The notification may get lost.
		await clock.advanceAsync(2_000);
		expect(notified).toEqual(["n1", "n1"]);
		expect(await advanceUntilSettled(clock, client.agents.take("n2", write))).toEqual([]);

		const taken = await advanceUntilSettled(clock, client.agents.take("N1", write));
		expect(taken).toEqual([{ ...maintenance, serviceName: "web", id: expect.any(String) }]);
		expect(await advanceUntilSettled(clock, client.agents.take("n1", write))).toEqual([]);

		const outcome = { id: taken[0]?.id ?? "", code: "", message: "" };
		await advanceUntilSettled(clock, client.agents.report("n2", outcome, write));
		expect(isDone).toBe(false);

		await advanceUntilSettled(clock, client.agents.report("n1", outcome, write));
		await advanceUntilSettled(clock, done);
		await clock.advanceAsync(5_000);
		expect(notified).toHaveLength(2);
	});

	it("fails with the agent's error", async () => {
		const { client, clock } = await start([alive]);
		const failed = failure(client.agents.act("n1", maintenance, write));
		await clock.advanceAsync(10);
		const [action] = await advanceUntilSettled(clock, client.agents.take("n1", write));
		const outcome = { id: action?.id ?? "", code: "SERVICE_UNKNOWN", message: "no such service" };
		await advanceUntilSettled(clock, client.agents.report("n1", outcome, write));
		expect(await advanceUntilSettled(clock, failed)).toEqual(["SERVICE_UNKNOWN", "no such service"]);
	});

	it("fails with the command to run if the agent does not respond", async () => {
		const { endpoints, clock } = await start([alive]);
		const failed = failure(endpoints.agents.act("n1", maintenance, write));
		await clock.advanceAsync(15_000);
		const [code, text] = (await failed) ?? [];
		expect(code).toBe("AGENT_SILENT");
		expect(text).toContain(`disco maint -enable -service=web-1 -reason='it'\\''s slow'`);
		// The action was withdrawn, so the agent cannot run it later.
		expect(await endpoints.agents.take("n1", write)).toEqual([]);
	});

	it.each([
		["AGENT_GONE", { ...alive, isAlive: false }],
		["AGENT_FOREIGN", { ...alive, isDisco: false }],
	])("fails immediately with %s", async (code, agent) => {
		const { endpoints } = await start([agent]);
		expect(await failure(endpoints.agents.act("n1", maintenance, write))).toEqual([code, expect.any(String)]);
	});

	it("changes the catalog if the node has no agent, or if the agent has failed", async () => {
		const { endpoints, store } = await start([{ ...alive, isAlive: false }]);
		const checks = (node: string) => store.nodeChecks(node).value.map(({ checkId, notes }) => [checkId, notes]);
		const deregistration: AgentAction = { ...maintenance, kind: "deregister" };
		await endpoints.agents.act("n2", maintenance, write);
		expect(checks("n2")).toEqual([["_service_maintenance:web-1", "it's slow"]]);

		await endpoints.agents.act("n2", { ...maintenance, enable: false }, write);
		expect(checks("n2")).toEqual([]);
		await endpoints.agents.act("n2", { ...maintenance, serviceId: "" }, write);
		expect(checks("n2")).toEqual([["_node_maintenance", "it's slow"]]);

		for (const node of ["n1", "n2"]) {
			await endpoints.agents.act(node, deregistration, write);
			expect(store.nodeServices(node).value?.services).toEqual([]);
		}

		const { changes } = store.timeline({ kinds: ["service", "check"], node: "n2", limit: 10 }).value;
		expect(changes.map(({ kind, after }) => [kind, after])).toEqual([
			["service", undefined],
			["check", "critical"],
			["check", undefined],
			["check", "critical"],
			["service", expect.any(String)],
		]);

		const unknown = { ...maintenance, serviceId: "" };
		expect(await failure(endpoints.agents.act("n3", unknown, write))).toEqual(["AGENT_UNKNOWN", expect.any(String)]);
		expect((await failure(endpoints.agents.act("n1", { ...deregistration, serviceId: "" }, write)))?.[0]).toBe(
			"SERVICE_UNKNOWN",
		);
	});

	it("needs a service that the catalog has, and is refused while too many wait", async () => {
		const { endpoints, clock } = await start([alive]);
		const other = { ...maintenance, serviceId: "web" };
		expect(await failure(endpoints.agents.act("n1", other, write))).toEqual(["SERVICE_UNKNOWN", expect.any(String)]);
		const waiting = Array.from({ length: 1_000 }, () => failure(endpoints.agents.act("n1", maintenance, write)));
		await clock.advanceAsync(0);
		expect(await failure(endpoints.agents.act("n1", maintenance, write))).toEqual([
			"ACTIONS_TOO_MANY",
			expect.any(String),
		]);
		await clock.advanceAsync(15_000);
		expect(new Set((await Promise.all(waiting)).map((each) => each?.[0]))).toEqual(new Set(["AGENT_SILENT"]));
	});
});
