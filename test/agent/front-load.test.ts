import type { Worker } from "node:worker_threads";
import { afterEach, expect, it } from "vitest";
import { RawClient, request } from "../../agent/http/testing/raw-client.ts";
import { agent, closeAgents, put } from "../../agent/http/testing/test-agent.ts";
import { eventually } from "../support/programs.ts";

/** The number of requests that each thread has answered alone. */
const answered = new Map<Worker, number>();
function watch(worker: Worker): void {
	worker.on("message", (messages: readonly { kind: string; count: number }[]) => {
		for (const { kind, count } of messages)
			if (kind === "answered") answered.set(worker, (answered.get(worker) ?? 0) + count);
	});
}
afterEach(async () => {
	process.off("worker", watch);
	await closeAgents();
	answered.clear();
});

it("one front thread gets all connections, and passes some to another one when it has no time left", async () => {
	process.on("worker", watch);
	const frontProgram = new URL("../support/slow-thread.mjs", import.meta.url);
	const { port, base } = await agent({}, { frontThreads: 3, frontProgram, connectionsBeforeNext: 256 });
	await put(`${base}/v1/kv/a`, "1");
	const clients = Array.from({ length: 8 }, () => new RawClient(port));
	/** Fails if a connection was closed or an answer is wrong. */
	const readWithAll = async (value: string) => {
		const answers = await Promise.all(clients.map((client) => client.send(request("GET /v1/kv/a?raw")).answer()));
		expect(answers.map((answer) => answer.split("\r\n\r\n")[1])).toEqual(clients.map(() => value));
	};
	for (let round = 0; round < 20; round++) await readWithAll("1");
	await eventually("the report of a thread", () => answered.size > 0);
	expect(answered.size).toBe(1);

	const [first] = answered.keys();
	first?.postMessage("slow");
	while (answered.size === 1) await readWithAll("1");
	await put(`${base}/v1/kv/a`, "2");
	await readWithAll("2");
	for (const client of clients) client.destroy();
});
