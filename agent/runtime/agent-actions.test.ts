import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { AgentsEndpoints, PendingAction } from "../endpoints/index.ts";
import { type LocalAgent, noAgentTokens } from "../local/index.ts";
import { createActionRunner } from "./agent-actions.ts";

const maintenance: PendingAction = {
	id: "1",
	kind: "maintenance",
	serviceId: "web-1",
	serviceName: "web",
	enable: true,
	reason: "new disk",
};

/** Creates an agent with the service `web-1`. `waiting` lists the actions that are pending for it on the servers. */
function start(waiting: readonly PendingAction[]) {
	const clock = new FakeClock();
	const calls: unknown[] = [];
	const outcomes: unknown[] = [];
	let left = waiting;
	let questions = 0;

	const agents: AgentsEndpoints = {
		act: async () => undefined,
		take: async () => {
			questions++;
			const taken = left;
			left = [];
			return taken;
		},
		report: async (_node, { id, code }) => void outcomes.push([id, code]),
	};

	const local = {
		nodeName: "n1",
		services: () => new Map([["web-1", { content: { service: "web" }, token: "t", source: "api" }]]),
		serviceMaintenance: async (...asked: unknown[]) => void calls.push(asked),
	} as unknown as LocalAgent;
	const notified = createActionRunner({
		local,
		agents: () => agents,
		tokens: noAgentTokens,
		clock,
		logger: silentLogger,
	});

	return { clock, notified, calls, outcomes, questions: () => questions };
}

it("does the actions that wait for this agent, with the token of the service, and reports them", async () => {
	const other = { ...maintenance, id: "2", serviceName: "db" };
	const { clock, notified, calls, outcomes } = start([maintenance, other]);
	notified();
	await clock.advanceAsync(0);
	expect(calls).toEqual([["web-1", true, "new disk", "t"]]);
	// The second action fails, because its permission was checked for a different service.
	expect(outcomes.sort()).toEqual([
		["1", ""],
		["2", "SERVICE_UNKNOWN"],
	]);
});

it("asks a server at most five times a second, however often it is notified", async () => {
	const { clock, notified, questions } = start([]);
	for (let ms = 0; ms < 990; ms += 10) {
		notified();
		await clock.advanceAsync(10);
	}
	expect(questions()).toBe(5);
});
