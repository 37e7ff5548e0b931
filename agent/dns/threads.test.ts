import type { Socket } from "node:dgram";
import { EventEmitter } from "node:events";
import { expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { DnsConfig } from "../config/index.ts";
import { ConsumerLog } from "../datacenter/consumers/index.ts";
import { defaultDnsConfig } from "./testing/default-config.ts";
import { createTestCatalog } from "./testing/test-catalog.ts";
import { start } from "./thread.ts";
import { dnsThreads } from "./threads.ts";

const settled = () => new Promise((resolve) => setImmediate(resolve));

/** A socket that keeps what is sent. */
class TestSocket extends EventEmitter {
	readonly sent: string[] = [];
	send(answer: Uint8Array, port: number, address: string): void {
		this.sent.push(`${address}:${port} ${Buffer.from(answer).toString("hex")}`);
	}
}

function packetOf(name: string): Buffer {
	const labels = name.split(".").flatMap((label) => [Buffer.from([label.length]), Buffer.from(label)]);
	return Buffer.concat([
		Buffer.from("0102010000010000000000", "hex"),
		Buffer.of(0),
		...labels,
		Buffer.of(0, 0, 1, 0, 1),
	]);
}

/** Connects both ends as threads are connected: messages are copied. `change` is a change of the state. */
function connected(options: Partial<DnsConfig> = {}) {
	const catalog = createTestCatalog();
	catalog.node("n1", "10.0.0.1");
	catalog.service("n1", { service: "web" });
	const clock = new FakeClock(1_700_000_000_000);
	const consumers = new ConsumerLog(clock, "n1");
	const [mainSocket, threadSocket] = [new TestSocket(), new TestSocket()];
	mainSocket.on("message", (packet: Buffer, { address, port }) =>
		mainSocket.send(Buffer.concat([Buffer.from("main:"), packet.subarray(0, 2)]), port, address),
	);
	let version = 0;
	let isLeading = true;
	let questionCount = 0;
	const main = dnsThreads({
		...{ endpoints: catalog.endpoints, options: () => ({ ...defaultDnsConfig, ...options }), datacenter: "dc1" },
		...{ clock, random: fakeRandom(1), logger: silentLogger, consumers },
		sockets: () => [mainSocket as unknown as Socket],
		questionCount: () => questionCount,
		mayAnswer: () => isLeading,
		hasLastingRights: (token) => token === "",
	});
	const asked: string[] = [];
	const thread = start({
		settings: structuredClone(main.settings()),
		versions: { isCurrent: ({ topics }) => topics[0] === version },
		send: (message) => {
			asked.push((message as { readonly kind: string }).kind);
			main.receive(structuredClone(message), {
				versions: { rulesNow: () => 0, stampOf: () => ({ rules: 0, topics: [version] }) },
				send: (answer) => setImmediate(() => thread.receive(structuredClone(answer))),
			});
		},
	});
	thread.socket(threadSocket as unknown as Socket);
	return {
		...{ main, catalog, consumers, asked, mainSocket, threadSocket },
		change: () => version++,
		count: (more: number) => {
			questionCount += more;
		},
		follow: () => {
			isLeading = false;
		},
		async ask(name: string) {
			threadSocket.emit("message", packetOf(name), { address: "10.9.9.9", port: 5353 });
			for (let turn = 0; turn < 3; turn++) await settled();
		},
	};
}

it("threads answer repeated questions as long as nothing changes", async () => {
	const { ask, asked, change, catalog, mainSocket, threadSocket, consumers } = connected();
	// The first question makes the plan, and the second one asks for the instances.
	await ask("web.service.consul");
	await ask("web.service.consul");
	expect(mainSocket.sent).toEqual(Array(2).fill("10.9.9.9:5353 6d61696e3a0102"));
	expect(asked).toEqual(["question", "wanted", "question"]);
	await ask("web.service.consul");
	expect(threadSocket.sent).toHaveLength(1);
	expect(threadSocket.sent[0]).toMatch(/^10.9.9.9:5353 0102.*0a000001$/);
	expect(consumers.report().Clients).toMatchObject([{ Address: "10.9.9.9", Request: "web.service.consul" }]);
	catalog.node("n1", "10.0.0.2");
	change();
	await ask("web.service.consul");
	expect(threadSocket.sent).toHaveLength(1);
	expect(mainSocket.sent).toHaveLength(3);
	await ask("web.service.consul");
	expect(threadSocket.sent[1]).toMatch(/0a000002$/);
});

it("the main thread answers all other questions", async () => {
	const { ask, mainSocket, threadSocket } = connected();
	for (const name of ["n1.node.consul", "none.service.consul", "example.com"]) {
		for (let count = 0; count < 3; count++) await ask(name);
	}
	expect(mainSocket.sent).toHaveLength(9);
	expect(threadSocket.sent).toEqual([]);
});

it("threads are worth their memory while there are many questions", () => {
	const { main, count } = connected();
	const busy = [10, 100_000, 10].map((more) => {
		count(more);
		return main.isBusy();
	});
	expect(busy).toEqual([false, true, false]);
});

it("threads read no packets while the main thread has to answer every question", () => {
	expect(connected().main.mayShare()).toBe(true);
	for (const options of [
		{ clientRateLimit: 5 },
		{ logQueries: true },
		{ staleIfErrorMs: 1 },
		{ weightedAnswers: true },
	])
		expect(connected(options).main.mayShare()).toBe(false);
	const { main, follow } = connected();
	follow();
	expect(main.mayShare()).toBe(false);
});
