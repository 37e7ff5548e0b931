// A whole agent runs on simulated timers and comes to rest. Each event must then be noticed as soon as the agent's
// polls noticed it before they could sleep. The next idle tick would be too late.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as realPause } from "node:timers/promises";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { Activity } from "../../lib/env/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { memberStatus, type RouteReport } from "../../protocol/api/index.ts";
import { incidentPrefix } from "../../protocol/routes/incidents.ts";
import { externalNode } from "../../protocol/routes/keys.ts";
import { startEmbeddedAgent } from "../support/embedded-agent.ts";

const stepMs = 500;
/** The agent computes the status and checks the hosts outside Docker at this interval. */
const pollMs = 5_000;
/** Requests between the programs can take a few steps of the simulated clock. */
const transitMs = 4 * stepMs;

beforeAll(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance", "Date"] }));
afterAll(() => void vi.useRealTimers());

/** Advances the clock by one step, and lets the real sockets deliver what was sent. */
async function step(): Promise<void> {
	await vi.advanceTimersByTimeAsync(stepMs);
	for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Ends just after an idle tick. */
async function rest(): Promise<void> {
	const endMs = 30_000 * Math.ceil(performance.now() / 30_000 + 2) + stepMs;
	while (performance.now() < endMs) await step();
}

async function expectWithin(limitMs: number, hasHappened: () => boolean | Promise<boolean>): Promise<void> {
	for (let leftMs = limitMs + transitMs; leftMs > 0 && !(await hasHappened()); leftMs -= stepMs) {
		await step();
		await realPause(2);
	}
	expect(await hasHappened()).toBe(true);
}

/** Keeps the clock running while a start or a stop waits for timers. */
async function withRunningClock<Result>(work: Promise<Result>): Promise<Result> {
	let isDone = false;
	const result = work.finally(() => (isDone = true));
	while (!isDone) {
		await vi.advanceTimersByTimeAsync(10);
		await realPause(1);
	}
	return result;
}

async function startAgent(options: Parameters<typeof startEmbeddedAgent>[1] = {}) {
	const { agent, direct } = await withRunningClock(startEmbeddedAgent({}, options));
	const stop = () => withRunningClock(agent.close());
	onTestFinished(stop);

	const address = `127.0.0.1:${(agent.http[0] as { port: number }).port}`;
	/** Reads the metric, because a request for the status would compute a new one. */
	async function hasProblem(code: string): Promise<boolean> {
		const { Gauges } = await direct.agent.metrics();
		return Gauges.some(({ Name, Labels }) => Name.endsWith("problems") && Labels["code"] === code);
	}
	return { direct, address, stop, hasProblem };
}

async function listen(onMessage: (body: string) => void = () => {}) {
	const server = createServer(
		(request, response) =>
			void text(request)
				.then(onMessage)
				.then(() => response.end()),
	);
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	return { server, port: (server.address() as AddressInfo).port };
}

const Traffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
const workingRoute: RouteReport = {
	...{ Address: "shop.test", Service: "shop", State: "ok", Ready: 1, Total: 1 },
	...{ Problems: [], Options: [], Instances: [], Traffic },
};

/** Starts a tool that announces one route, as a balancer does. */
async function startBalancer(address: string) {
	const activity = new Activity(nodeClock);
	let route = workingRoute;
	const state = () => ({ Ready: true, Summary: "", Files: [], Routes: [route] });
	const client = createClient({ address, tool: { name: "disco-template", version: async () => "1", state, activity } });
	onTestFinished(() => client.close());
	await client.status.leader();

	function report(changed: Partial<RouteReport>): void {
		route = { ...workingRoute, ...changed };
		activity.statusChanged();
	}
	return { client, report };
}

async function listedRoute(client: Client) {
	return (await client.consumers.tools())[0]?.Routes?.[0];
}

it("notices a failed check", async () => {
	const { direct, hasProblem } = await startAgent();
	await direct.agent.registerService({ Name: "shop", Check: { TTL: "1h", Status: "passing" } });
	await rest();

	await direct.agent.failCheck("service:shop");
	await expectWithin(pollMs, () => hasProblem("service-down"));
});

it("checks a new host outside Docker, and notices that it fails", async () => {
	const { direct } = await startAgent();
	const { server, port } = await listen();
	const hasStatus = async (status: string) => (await direct.health.node(externalNode)).value[0]?.Status === status;
	await rest();

	const Service = { Service: "nas", Address: "127.0.0.1", Port: port };
	await direct.catalog.register({ Node: externalNode, Address: "127.0.0.1", Service });
	await expectWithin(pollMs, () => hasStatus("passing"));
	await rest();

	server.close();
	await expectWithin(pollMs, () => hasStatus("critical"));
});

it("notices a tool that dies", async () => {
	const { direct, address, hasProblem } = await startAgent();
	const { client } = await startBalancer(address);
	await rest();
	expect(await listedRoute(direct)).toBeDefined();

	client.close();
	await expectWithin(3_000, async () => (await listedRoute(direct)) === undefined);
	await expectWithin(pollMs, () => hasProblem("balancer-silent"));
});

it("reports new traffic, an incident and its end, with their notifications", async () => {
	const messages: string[] = [];
	const { port } = await listen((body) => messages.push(body));
	const { direct, address } = await startAgent({ env: { DISCO_NOTIFY: `ntfy+http://127.0.0.1:${port}/alerts` } });
	const { report } = await startBalancer(address);
	const hasIncident = async () => (await direct.kv.list(incidentPrefix)).value.length > 0;
	await rest();

	report({ Traffic: { ...Traffic, Requests: 1 } });
	await expectWithin(0, async () => (await listedRoute(direct))?.Traffic.Requests === 1);

	report({ State: "down", Cause: "requests-failing", Problems: ["all requests fail"] });
	await expectWithin(pollMs, hasIncident);
	await expectWithin(35_000, () => messages.length === 1);
	await rest();

	// The incident is closed, and the message is sent, ten seconds after the first status without the problem.
	report({});
	await expectWithin(2 * pollMs + 10_000, async () => !(await hasIncident()));
	await expectWithin(pollMs, () => messages.length === 2);
});

it("notices that a member which joined during the rest is lost", async () => {
	const { direct, hasProblem } = await startAgent();
	const [first] = await direct.agent.members();
	await rest();

	const args = ["-server=false", "-hcl=leave_on_terminate=false", `-retry-join=127.0.0.1:${first?.Port}`];
	const second = await startAgent({ hostName: "n2", args });
	const hasStatus = async (status: number) => (await direct.agent.members())[1]?.Status === status;
	await expectWithin(pollMs, () => hasStatus(memberStatus.alive));
	await rest();

	await second.stop();
	await expectWithin(10_000, () => hasStatus(memberStatus.failed));
	await expectWithin(pollMs, () => hasProblem("member-failed"));
});

it("deletes a token when it expires", async () => {
	const token = "9a0b1c2d-0000-4000-8000-000000000001";
	const { address } = await startAgent({
		args: [`-hcl=acl { enabled = true, tokens { initial_management = "${token}" } }`],
	});
	const headers = { "X-Consul-Token": token };
	const tokensIndex = async () =>
		(await fetch(`http://${address}/v1/acl/tokens`, { headers })).headers.get("x-consul-index");
	await rest();

	// It expires just after an idle tick.
	await fetch(`http://${address}/v1/acl/token`, { method: "PUT", headers, body: '{"ExpirationTTL":"61s"}' });
	const before = await tokensIndex();
	await expectWithin(62_000, async () => (await tokensIndex()) !== before);
});

it("lists a new client", async () => {
	const { direct, address } = await startAgent();
	const client = createClient({ address });
	const { index } = await client.kv.get("a");
	await rest();

	const waiting = client.kv.get("a", { index });
	await expectWithin(1_000, async () => (await direct.consumers.of({ key: "a" })).length > 0);
	await direct.kv.put("a", "1");
	await waiting;
	client.close();
});

it("stops without waiting for a held renewal, and holds none behind a proxy or with a limit on connections", async () => {
	const renewals = async (args: readonly string[], headers = {}) => {
		const { address, stop } = await startAgent({ args });
		const url = `http://${address}/v1/disco/announce`;
		const body = JSON.stringify({ Name: "tool", ID: "1", StartedAt: new Date(0).toISOString(), ValidMs: 5_000 });
		const kind = (await fetch(url, { method: "PUT", body, headers })).headers.get("x-disco-renewable");
		return { kind, stop, hold: () => fetch(`${url}?renew=1-0&hold`, { method: "PUT" }) };
	};
	expect((await renewals(["-hcl=limits { http_max_conns_per_client = 5 }"])).kind).toBe("true");
	expect((await renewals([], { "x-forwarded-for": "127.0.0.1" })).kind).toBe("true");

	// The second request ends the first, which shows that both have arrived.
	const { kind, stop, hold } = await renewals([]);
	const held = [hold(), hold()];
	await Promise.race(held);
	await stop();
	expect([kind, ...(await Promise.all(held)).map(({ status }) => status)]).toEqual(["held", 409, 409]);
});
