import { expect, it } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { ToolChange } from "../../protocol/api/index.ts";
import { read, startServer, write } from "../datacenter/testing/test-server.ts";
import { encodeRenewal, ToolLog } from "../datacenter/tools/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import { reportTools } from "./report-tools.ts";

const watching = {
	request: "/v1/kv/a",
	address: "10.0.0.9",
	userAgent: "curl/8",
	tool: "",
	use: { Kind: "key", Name: "a" },
} as const;

/** Starts reporting and counts the attempts. If `failure` is given, every attempt fails with it. */
function start(build: string, failure?: string, refusesRenewals = false) {
	const clock = new FakeClock();
	const log = new ToolLog(clock, "n1");
	const sent: string[] = [];
	const reports: { Clients?: unknown[]; Tools: unknown[]; ToolsValidMs: number; SentMs: number }[] = [];

	const report = async (node: string, encoded: string) => {
		sent.push(node);
		reports.push(JSON.parse(encoded));
		if (refusesRenewals && !encoded.includes("SentMs")) throw new Error("Tools must be a list");
		if (failure !== undefined) throw new Error(failure);
	};

	const stop = reportTools({
		log,
		node: "n1",
		clock,
		logger: silentLogger,
		token: () => "",
		isLeader: () => false,
		activity: new Activity(clock),
		endpoints: { tools: { report } } as unknown as Endpoints,
		members: () => [{ tags: { role: "consul", build } }],
	});

	return { clock, log, sent, reports, stop };
}

it("reports a change after a second, and the same list every 30 seconds", async () => {
	const { clock, log, sent, stop } = start("1.14.4:0.2.0:disco");
	await clock.advanceAsync(60_000);
	expect(sent).toEqual([]);
	log.recordWatch(watching);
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
		log.recordWatch(watching);
		await clock.advanceAsync(20_500);
	}
	expect(consul.sent).toEqual([]);
	expect(failing.sent.length).toBeGreaterThan(1);
	expect(failing.sent.length).toBeLessThan(6);
	consul.stop();
	failing.stop();
});

it("does not let many clients delay a balancer's state, and repeats it for a new leader", async () => {
	const { clock, log, reports, stop } = start("1.14.4:0.3.0:disco");
	const balancer = { Name: "b", ID: "1", Host: "", Version: "", StartedAt: "", Ready: true, Files: [], Routes: [] };
	for (let count = 0; count < 5_000; count++) log.recordWatch({ ...watching, request: String(count) });
	log.recordAnnouncement({ ...balancer, Summary: "first" }, "127.0.0.1");
	await clock.advanceAsync(1_000);
	log.recordAnnouncement({ ...balancer, Summary: "second" }, "127.0.0.1");
	await clock.advanceAsync(200);

	expect(reports).toMatchObject([
		{ Clients: { length: 5_000 } },
		{ Tools: [{ Summary: "second" }], ToolsValidMs: 6_000 },
	]);
	expect(reports[1]).not.toHaveProperty("Clients");

	await clock.advanceAsync(4_000);
	expect(reports).toHaveLength(4);
	stop();
});

const idleBalancer = {
	Name: "b",
	ID: "1",
	Host: "",
	Version: "",
	StartedAt: "",
	Summary: "",
	Ready: true,
	Files: [],
	Routes: [],
};

it("renews an unchanged report, and sends all of it to a leader that refuses that", async () => {
	for (const refuses of [false, true]) {
		const { clock, log, reports, stop } = start("1.14.4:0.4.0:disco", undefined, refuses);
		log.recordAnnouncement(idleBalancer, "127.0.0.1");
		await clock.advanceAsync(6_000);

		expect(JSON.stringify(reports[1])).toBe(encodeRenewal(reports[0]?.SentMs));
		const areWhole = reports.map(({ Tools }) => Array.isArray(Tools));
		expect(areWhole).toEqual(refuses ? [true, false, true, true, true] : [true, false, false, false]);
		stop();
	}
});

it("reports within 0.2 seconds that an announcement has expired", async () => {
	const { clock, log, reports, stop } = start("1.14.4:0.4.0:disco");
	log.recordAnnouncement({ ...idleBalancer, ValidMs: 5_300 }, "127.0.0.1");

	await clock.advanceAsync(5_500);
	expect(reports.at(-1)?.Tools).toEqual([]);
	stop();
});

it("sends each change and client once, and everything to a new or older leader", async () => {
	const clock = new FakeClock();
	const log = new ToolLog(clock, "n1");
	let leader = (await startServer()).endpoints.tools;
	const sent: string[] = [];

	const report = async (node: string, encoded: string) => {
		const { Clients, Tools } = JSON.parse(encoded) as Partial<ReturnType<ToolLog["report"]>>;
		sent.push(`${Tools?.[0]?.Changes?.map(({ Index }) => Index)}${Clients ? " and clients" : ""}`);
		return leader.report(node, encoded, write);
	};
	const stop = reportTools({
		log,
		node: "n1",
		clock,
		logger: silentLogger,
		token: () => "",
		isLeader: () => false,
		activity: new Activity(clock),
		endpoints: { tools: { report } } as unknown as Endpoints,
		members: () => [{ tags: { role: "consul", build: "1.14.4:0.6.0:disco" } }],
	});

	const changes: ToolChange[] = [];
	const sentAfterChange = async () => {
		changes.push({ Service: "web", Instance: "", Target: "", Since: 0, Index: changes.length + 1, Steps: [] });
		log.recordAnnouncement({ ...idleBalancer, Changes: [...changes] }, "127.0.0.1");
		await clock.advanceAsync(300);
		return sent.splice(0);
	};

	log.recordWatch(watching);
	expect(await sentAfterChange()).toEqual(["1 and clients"]);
	expect(await sentAfterChange()).toEqual(["2"]);
	log.recordWatch({ ...watching, address: "10.0.0.8" });
	expect(await sentAfterChange()).toEqual(["3 and clients"]);

	leader = (await startServer()).endpoints.tools;
	expect(await sentAfterChange()).toEqual(["4", "1,2,3,4 and clients"]);
	expect(await sentAfterChange()).toEqual(["5"]);
	expect((await leader.consumers(watching.use, read)).value).toHaveLength(2);

	leader = { ...leader, report: async () => false };
	expect(await sentAfterChange()).toEqual(["6", "1,2,3,4,5,6 and clients"]);
	expect(await sentAfterChange()).toEqual(["1,2,3,4,5,6,7 and clients"]);
	stop();
});
