import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { ConsumerLog } from "../datacenter/consumers/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import { reportConsumers } from "./report-consumers.ts";

const watching = {
	request: "/v1/kv/a",
	address: "10.0.0.9",
	userAgent: "curl/8",
	tool: "",
	use: { Kind: "key", Name: "a" },
} as const;

/** Starts reports whose attempts are counted. `failure` is the error of each one. */
function start(build: string, failure?: string) {
	const clock = new FakeClock();
	const log = new ConsumerLog(clock, "n1");
	const sent: string[] = [];
	const report = async (node: string) => {
		sent.push(node);
		if (failure !== undefined) throw new Error(failure);
	};
	const stop = reportConsumers({
		log,
		node: "n1",
		clock,
		logger: silentLogger,
		token: () => "",
		endpoints: { consumers: { report } } as unknown as Endpoints,
		members: () => [{ tags: { role: "consul", build } }],
	});
	return { clock, log, sent, stop };
}

it("reports a change after a second, and the same list every 30 seconds", async () => {
	const { clock, log, sent, stop } = start("1.14.4:0.2.0:disco");
	await clock.advanceAsync(60_000);
	expect(sent).toEqual([]);
	log.watching(watching);
	await clock.advanceAsync(2_000);
	expect(sent).toEqual(["n1"]);
	await clock.advanceAsync(62_000);
	expect(sent).toHaveLength(3);
	stop();
});

it("sends nothing to servers of Consul, and pauses after a failure", async () => {
	const consul = start("1.14.4:abc");
	const failing = start("1.14.4:0.2.0:disco", "Permission denied");
	for (const { log, clock } of [consul, failing]) {
		log.watching(watching);
		await clock.advanceAsync(20_500);
	}
	expect(consul.sent).toEqual([]);
	expect(failing.sent.length).toBeGreaterThan(1);
	expect(failing.sent.length).toBeLessThan(6);
	consul.stop();
	failing.stop();
});
