import { Agent as Connections, request } from "node:http";
import { afterAll, beforeAll, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { startAgent, type TestAgent } from "./support.ts";

const network = newNetwork();

/**
 * The busy client and the modest one use separate addresses, because the agent gives each address the same CPU time.
 */
const [busy, modest] = [`${network}.21`, `${network}.22`];
const serviceCount = 1_000;

let agent: TestAgent;
const connections = new Connections({ keepAlive: true });

beforeAll(async () => {
	agent = await startAgent(`${network}.20`);
});

afterAll(async () => {
	connections.destroy();
	await agent?.kill("SIGKILL");
});

interface Outcome {
	readonly status: number | undefined;
	readonly retryAfter: string | undefined;
	readonly index: string;
}

function ask(method: string, path: string, { from = modest, body = "" } = {}): Promise<Outcome> {
	const [host, port] = agent.httpAddress.split(":");
	return new Promise((resolve, reject) => {
		const options = { host, port, method, path, localAddress: from, agent: connections };
		const outgoing = request(options, (response) => {
			response.resume();
			response.on("error", reject);
			response.on("end", () => {
				const { "retry-after": retryAfter, "x-consul-index": index } = response.headers;
				resolve({ status: response.statusCode, retryAfter, index: String(index) });
			});
		});
		outgoing.on("error", reject);
		outgoing.end(body);
	});
}

function statuses(outcomes: readonly Outcome[]): readonly unknown[] {
	return [...new Set(outcomes.map(({ status }) => status))];
}

it("rejects no request in a normal burst: many services that register at the same time, and many clients that wake together", async () => {
	const names = Array.from({ length: serviceCount }, (_, at) => `service-${at}`);
	const registered = await Promise.all(
		names.map((Name) => ask("PUT", "/v1/agent/service/register", { body: JSON.stringify({ Name }) })),
	);
	expect(statuses(registered)).toEqual([200]);
	await ask("PUT", "/v1/kv/burst", { body: "1" });
	const { index } = await ask("GET", "/v1/kv/burst");
	const waiting = names.map((name) => ask("GET", `/v1/kv/burst?index=${index}&client=${name}`));
	await ask("PUT", "/v1/kv/burst", { body: "2" });
	expect(statuses(await Promise.all(waiting))).toEqual([200]);
});

it("refuses a part of a busy client's requests, but none of another client's, and continues as before", async () => {
	const refused: Outcome[] = [];
	let isOver = false;
	let count = 0;

	const load = Array.from({ length: 600 }, async () => {
		while (!isOver) {
			// Each filter is different, so that the agent has to apply it to all services. With a single comparison, a fast
			// agent serves all 600 requests within the time that they may wait, and rightly refuses none.
			const comparisons = Array.from({ length: 8 }, () => `Service == "service-${count++}"`);
			const filter = encodeURIComponent(comparisons.join(" or "));
			const outcome = await ask("GET", `/v1/agent/services?filter=${filter}`, { from: busy });
			if (outcome.status !== 200) refused.push(outcome);
		}
	});

	const others: Outcome[] = [];
	while (refused.length === 0) {
		others.push(await ask("PUT", "/v1/kv/modest", { body: "x" }), await ask("GET", "/v1/kv/modest"));
	}

	isOver = true;
	expect(statuses(others)).toEqual([200]);
	expect(refused[0]).toMatchObject({ status: 429, retryAfter: "1" });

	await Promise.all(load);
	expect(await ask("GET", "/v1/kv/modest", { from: busy })).toMatchObject({ status: 200 });
	expect(agent.output()).toContain(
		`refusing requests, because more are arriving than this agent can handle: client=${busy}`,
	);
});
