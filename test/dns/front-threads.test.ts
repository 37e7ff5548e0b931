import { decode } from "dns-packet";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startAgent, type TestAgent } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { overTcp, overUdp } from "./exchange.ts";
import { questionPacket } from "./fuzz-questions.ts";

const host = newHost();

let agent: TestAgent;
beforeAll(async () => {
	agent = await startAgent(host, { args: ["-hcl", "performance { front_threads = 2 }"] });
});
afterAll(() => agent.kill("SIGKILL"));

it("front threads and the main thread answer with what was registered last", async () => {
	const server = { host, port: agent.dnsPort };
	const packet = questionPacket(
		{ name: "web.service.consul", type: 1, class: 1, opcode: 0, flags: 0x0100, tcp: false },
		7,
	);
	for (let round = 1; round <= 20; round++) {
		const address = `10.0.0.${round}`;
		await agent.client.catalog.register({ Node: "n1", Address: address, Service: { ID: "web", Service: "web" } });
		// A thread knows the answer after some questions.
		for (let count = 0; count < 10; count++) {
			const reply = await overUdp(server, packet);
			expect(decode(reply as Buffer).answers).toMatchObject([{ data: address }]);
			if (count === 9) expect(await overTcp(server, packet)).toEqual(reply);
		}
	}
});
