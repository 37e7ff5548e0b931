import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import type { Worker } from "node:worker_threads";
import { afterEach, describe, expect, it } from "vitest";
import type { PartThread } from "../../agent/http/handler/front-part.ts";
import { agent, closeAgents } from "../../agent/http/testing/test-agent.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { eventually } from "../support/programs.ts";

const workers = new Set<Worker>();
const note = (worker: Worker) => workers.add(worker);
const sockets: Socket[] = [];
afterEach(async () => {
	await closeAgents();
	for (const socket of sockets.splice(0)) socket.close();
	process.off("worker", note);
	workers.clear();
});

/** Starts an agent whose threads share a UDP socket. The main thread answers the packets that it reads with "main thread". */
async function sharing(options: Parameters<typeof agent>[1]) {
	const socket = createSocket("udp4").bind(0, "127.0.0.1");
	await once(socket, "listening");
	socket.on("message", (_, { port, address }) => socket.send("main thread", port, address));
	const client = createSocket("udp4");
	sockets.push(socket, client);
	const state = { mayShare: true };
	const part = {
		program: new URL("../support/echo-part.mjs", import.meta.url),
		settings: () => "echo",
		sockets: [socket],
		mayShare: () => state.mayShare,
		receive: (message: unknown, thread: PartThread) => thread.send(`passed ${message}`),
	};
	process.on("worker", note);
	await agent({}, { ...options, frontParts: [part] });
	const send = (text: string) => client.send(text, socket.address().port, "127.0.0.1");
	const ask = async (text: string) => {
		const answer = once(client, "message");
		send(text);
		return String((await answer)[0]);
	};
	await eventually("an answer of a front thread", async () => (await ask("a")).startsWith("thread "));
	return { client, state, send, ask };
}

/** Returns a clock on which the main thread's regular looks for packets never happen. */
const withoutLooks = {
	...nodeClock,
	after: (delayMs: number, done: () => void) => nodeClock.after(delayMs === 100 ? 3_600_000 : delayMs, done),
};

describe("UDP sockets of front threads", () => {
	it("are read by one thread while it has time", async () => {
		const { ask } = await sharing({ frontThreads: 3, clock: withoutLooks });
		const readers = new Set<string>();
		for (let count = 0; count < 300; count++) readers.add(await ask("a"));
		expect([...readers]).toEqual([expect.stringMatching(/^thread /)]);
	});

	it("are read by further threads, and at last by the main thread, while packets wait", async () => {
		const { client, send } = await sharing({ frontThreads: 2, clock: withoutLooks });
		const readers = new Set<string>();
		client.on("message", (answer) => {
			if (readers.add(String(answer)).size < 3) send("slow");
		});
		for (let count = 0; count < 100; count++) send("slow");
		await eventually("answers of three threads", () => readers.size === 3, 60_000);
		expect(readers).toContain("main thread");
	});

	it("pass any number of packets to the main thread", async () => {
		const { ask } = await sharing({ frontThreads: 1, clock: withoutLooks });
		for (let count = 0; count < 500; count++) expect(await ask(`main ${count}`)).toBe(`echo passed main ${count}`);
	});

	it("lose no packet while the thread that reads them hangs", async () => {
		const frontProgram = new URL("../support/hanging-thread.mjs", import.meta.url);
		const { ask } = await sharing({ frontThreads: 1, frontProgram });
		const [hanging] = workers;
		hanging?.postMessage("hang");
		let answers = 0;
		while (answers < 5) if ((await ask("a")) === "main thread") answers++;
		const old = `thread ${hanging?.threadId}`;
		await eventually("an answer of a new thread", async () => !["main thread", old].includes(await ask("a")));
	});

	it("return to the main thread while threads cannot answer, and when they end", async () => {
		const { ask, state } = await sharing({ frontThreads: 2, clock: withoutLooks });
		state.mayShare = false;
		await eventually("an answer of the main thread", async () => (await ask("a")) === "main thread");
		state.mayShare = true;
		await eventually("an answer of a front thread", async () => (await ask("a")).startsWith("thread "));
		await closeAgents();
		expect(await ask("a")).toBe("main thread");
	});
});
