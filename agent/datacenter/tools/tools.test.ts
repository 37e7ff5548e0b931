import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import type { ToolFile } from "../../../protocol/api/index.ts";
import { checkContent, read, registration, serviceContent, startServer, write } from "../testing/test-server.ts";
import { encodeRenewal } from "./report.ts";
import { dependsOn } from "./tool-endpoints.ts";
import { ToolLog } from "./tool-log.ts";

const watching = {
	use: { Kind: "service", Name: "web" },
	request: "/v1/health/service/web",
	address: "10.0.0.9",
	userAgent: "curl/8",
	tool: "",
} as const;
const file: ToolFile = {
	Name: "a.ctmpl",
	Destination: "/etc/a",
	State: "rendered",
	WaitsFor: [],
	Uses: [{ Kind: "key", Name: "app/web.json" }],
	ChangedAt: "",
	Cause: "",
	Error: "",
	Diff: "",
};
const tool = {
	Name: "disco-template",
	ID: "7",
	Host: "lb-1",
	Version: "",
	StartedAt: "",
	Ready: true,
	Summary: "",
	Files: [file],
};

it("keeps a client between two requests, and forgets it later", async () => {
	const clock = new FakeClock();
	const log = new ToolLog(clock, "n1");
	const end = log.recordWatch(watching);
	await clock.advanceAsync(300_000);
	log.prune();
	end();
	await clock.advanceAsync(30_000);
	log.prune();
	log.recordWatch(watching)();

	expect(log.report().Clients).toMatchObject([{ Client: "curl/8", LastSeenMs: clock.nowMs() }]);
	const { version } = log;
	await clock.advanceAsync(61_000);
	log.prune();
	expect(log.report().Clients).toEqual([]);
	expect(log.version).toBeGreaterThan(version);
});

it("moves the times of a tool on another machine to its own clock", () => {
	const clock = new FakeClock();
	const log = new ToolLog(clock, "n1");
	const nowMs = clock.nowMs();
	const step = { Name: "render", StartUs: 5_000_000, EndUs: 6_000_000 } as const;
	const change = { Service: "web", Instance: "", Target: "", Since: 1, Index: 2, Steps: [step] };
	const startOf = () => log.report().Tools[0]?.Changes?.[0]?.Steps[0]?.StartUs;
	const announce = (sentMs: number, address: string) =>
		log.recordAnnouncement({ ...tool, Changes: [change], Clock: sentMs }, address);

	announce(7_000, "10.0.0.9");
	expect(startOf()).toBe((nowMs - 2_000) * 1000);
	// This announcement was delayed more, so the previous estimate of the clock offset is kept.
	clock.advance(50);
	announce(7_010, "10.0.0.9");
	expect(startOf()).toBe((nowMs - 2_000 + 1) * 1000);

	// The tool's clock was set back by two seconds.
	announce(5_050, "10.0.0.9");
	expect(startOf()).toBe(nowMs * 1000);

	announce(7_000, "127.0.0.1");
	expect(startOf()).toBe(5_000_000);
});

it("cuts all texts that a client can choose", () => {
	const long = "1".repeat(100_000);
	const log = new ToolLog(new FakeClock(), "n1");
	log.recordWatch({ ...watching, request: long, address: long, userAgent: long });
	log.recordWatch({ ...watching, request: long, address: long, userAgent: `${long}2` });
	const [client, ...others] = log.report().Clients;
	expect(others).toEqual([]);
	expect([client?.Request, client?.Address, client?.Client].map((text) => text?.length)).toEqual([1000, 1000, 1000]);
});

it("records a DNS client once in ten seconds, and forgets the one that was not seen for the longest time", async () => {
	const clock = new FakeClock();
	const log = new ToolLog(clock, "n1");
	const { left } = log.period;
	const look = (name: string) => log.recordLookup({ Kind: "service", Name: name }, name, "10.0.0.9");
	look("a");
	look("a");

	expect(log.period.left).toBe(left - 1);
	for (let count = 1; count < left; count++) look(`b${count}`);
	await clock.advanceAsync(10_000);
	log.prune();
	look("a");
	look("c");

	const names = log.report().Clients.map(({ Request: request }) => request);
	expect(names).toHaveLength(left);
	expect(names.slice(-2)).toEqual(["a", "c"]);
	expect(names).not.toContain("b1");
});

it("says for which services, nodes and keys a request matters", () => {
	const key = (Name: string) => ({ Kind: "key", Name }) as const;
	const prefix = (Name: string) => ({ Kind: "prefix", Name }) as const;
	expect(dependsOn({ Kind: "service", Name: "WEB" }, { Kind: "service", Name: "web" })).toBe(true);
	expect(dependsOn({ Kind: "service", Name: "" }, { Kind: "service", Name: "web" })).toBe(true);
	expect(dependsOn({ Kind: "node", Name: "web" }, { Kind: "service", Name: "web" })).toBe(false);
	expect(dependsOn(key("a/b"), key("a/b"))).toBe(true);
	expect(dependsOn(key("a/b"), key("a/"))).toBe(false);
	expect(dependsOn(prefix("a/"), key("a/b"))).toBe(true);
	expect(dependsOn(key("a/b"), prefix("a/"))).toBe(true);
	expect(dependsOn(prefix("a/b/"), prefix("a/"))).toBe(true);
	expect(dependsOn(prefix("c/"), prefix("a/"))).toBe(false);
});

it("shows the service at a client's address, and the files that a tool makes from a key", async () => {
	const { endpoints, clock } = await startServer();
	await endpoints.catalog.register(registration("n2", { address: "10.0.0.9", service: serviceContent("shop") }), write);
	const log = new ToolLog(clock, "n1");
	log.recordWatch(watching);
	log.recordWatch({
		request: "/v1/kv/app/web.json",
		address: "127.0.0.1",
		userAgent: "",
		tool: "disco-template;7;lb-1",
		use: { Kind: "key", Name: "app/web.json" },
	});
	log.recordAnnouncement(tool, "127.0.0.1");
	await endpoints.tools.report("n1", JSON.stringify(log.report()), write);

	const users = await endpoints.tools.consumers({ Kind: "service", Name: "web" }, read);
	expect(users.value).toMatchObject([{ Client: "curl/8", Host: "n2", Node: "n1", Service: "shop" }]);
	const readers = await endpoints.tools.consumers({ Kind: "key", Name: "app/web.json" }, read);
	expect(readers.value).toMatchObject([{ Host: "lb-1", Files: [{ Destination: "/etc/a" }] }]);
	expect((await endpoints.tools.list(read)).value).toMatchObject([{ Name: "disco-template", Node: "n1" }]);

	await clock.advanceAsync(91_000);
	expect((await endpoints.tools.consumers({ Kind: "service", Name: "web" }, read)).value).toEqual([]);
});

it("lists the latest changes of a tool's files, by which disco deploy knows what they have loaded", async () => {
	const { endpoints } = await startServer();
	const change = (Since: number, Index: number) => ({ Service: "web", Target: "/etc/a", Since, Index, Steps: [] });
	const Tools = [{ ...tool, Changes: [change(1, 2), change(3, 3), change(3, 4), change(5, 5)] }];
	await endpoints.tools.report("n1", JSON.stringify({ Node: "n1", Clients: [], Tools }), write);
	expect((await endpoints.tools.list(read)).value[0]?.Changes).toMatchObject([change(3, 4), change(5, 5)]);
});

it("calls the files of a lost agent's tool unknown, until that agent is back or has left", async () => {
	const { endpoints, clock } = await startServer();
	const gossip = (status: "passing" | "critical") =>
		endpoints.catalog.register(registration("n2", { checks: [checkContent("serfHealth", { status })] }), write);
	const report = () => endpoints.tools.report("n2", JSON.stringify({ Node: "n2", Clients: [], Tools: [tool] }), write);
	const states = async () =>
		(await endpoints.tools.list(read)).value.map(({ Files: [first] }) => (first?.IsUnknown ? "unknown" : first?.State));

	await gossip("passing");
	await report();
	expect(await states()).toEqual(["rendered"]);
	await gossip("critical");
	expect(await states()).toEqual(["unknown"]);
	await clock.advanceAsync(600_000);
	expect(await states()).toEqual(["unknown"]);

	await gossip("passing");
	await report();
	expect(await states()).toEqual(["rendered"]);
	await endpoints.catalog.deregister({ node: "n2" }, write);
	expect(await states()).toEqual([]);
});

it("limits traces only after other changes are left out", async () => {
	const { endpoints, clock } = await startServer();
	const register = (status: "passing" | "critical") =>
		endpoints.catalog.register(
			registration("n1", {
				service: serviceContent("web"),
				checks: [checkContent("alive", { status })],
			}),
			write,
		);

	await register("passing");
	const untilMs = clock.nowMs() + 1;
	await clock.advanceAsync(1_000);
	await register("critical");
	await endpoints.catalog.register(registration("n1", { service: serviceContent("db") }), write);

	const traces = async (question: { readonly service?: string; readonly untilMs?: number }) =>
		(await endpoints.tools.traces({ ...question, limit: 1 }, read)).value.map(({ Service }) => Service);
	// The most recent change is to the node's check.
	expect(await traces({ service: "web" })).toEqual(["web"]);
	expect(await traces({ untilMs })).toEqual(["web"]);
});

it("passes problems, causes and warnings on, keeps the clients after a report without them, and forgets tools in time", async () => {
	const { endpoints, clock } = await startServer();
	const log = new ToolLog(clock, "n1");
	log.recordWatch(watching);
	await endpoints.tools.report("n1", JSON.stringify(log.report()), write);

	const state = {
		Problems: [{ Code: "of-a-newer-tool", Text: "why", Advice: "do" }],
		Routes: [{ Address: "a.test", Cause: "invalid", Warnings: ["no effect"] }],
	};
	await endpoints.tools.report("n1", JSON.stringify({ Tools: [{ ...tool, ...state }], ToolsValidMs: 6_000 }), write);

	expect((await endpoints.tools.list(read)).value).toMatchObject([state]);
	await clock.advanceAsync(7_000);
	expect((await endpoints.tools.list(read)).value).toEqual([]);
	expect((await endpoints.tools.consumers(watching.use, read)).value).toHaveLength(1);
});

it("the leader extends only the report that a renewal names", async () => {
	const { endpoints, clock } = await startServer();
	const report = async (encoded: string) => endpoints.tools?.report("n1", encoded, write);
	await expect(report(encodeRenewal(1))).rejects.toThrow();
	await report(JSON.stringify({ SentMs: 1, Tools: [tool], ToolsValidMs: 6_000 }));

	clock.advance(5_000);
	await expect(report(encodeRenewal(2))).rejects.toThrow();
	await report(encodeRenewal(1));

	clock.advance(5_000);
	expect((await endpoints.tools?.list(read))?.value).toHaveLength(1);
});

it("keeps a tool with a held renewal through its updates, and notices within 30 seconds that it hangs", async () => {
	const clock = new FakeClock();
	const log = new ToolLog(clock, "n1");
	const StartedAt = new Date(0).toISOString();
	const tool = { Name: "tool", ID: "1", Host: "", Version: "", StartedAt, Ready: true, Files: [], ValidMs: 5_000 };
	const countAfter = (ms: number) => clock.advanceAsync(ms).then(() => log.tools().length);

	// A proxy closes the first request only after the tool has sent the second one.
	const cutOff = new AbortController();
	log.recordAnnouncement({ ...tool, Summary: "first" }, "127.0.0.1");
	const first = log.holdRenewal("1-0", "", cutOff.signal);
	const second = log.holdRenewal("1-0", "", new AbortController().signal);
	cutOff.abort();
	log.recordAnnouncement({ ...tool, Summary: "second" }, "127.0.0.1");

	expect([await countAfter(24_000), await countAfter(5_900), await countAfter(200)]).toEqual([1, 1, 0]);
	expect([await first, await second, await log.holdRenewal("1-0", "", cutOff.signal)]).toEqual([false, true, false]);
});

it("does not count new traffic figures as a change of a tool's state", () => {
	const log = new ToolLog(new FakeClock(), "n1");
	const announce = (Requests: number, State: "ok" | "down") => {
		const Traffic = { Requests, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
		const Instances = [{ ID: "a", Node: "n1", Address: "", State: "ready", Problem: "", Traffic } as const];
		const route = { Address: "a.test", Service: "a", State, Ready: 1, Total: 1, Problems: [], Options: [] };
		const Routes = [{ ...route, Traffic, Instances, ServedAt: String(Requests) }];
		const tool = { Name: "tool", ID: "1", Host: "", Version: "", StartedAt: "", Ready: true, Summary: "", Files: [] };
		log.recordAnnouncement({ ...tool, Routes }, "127.0.0.1");
		return [log.toolsVersion, log.toolsStateVersion].join();
	};
	expect([announce(0, "ok"), announce(1, "ok"), announce(1, "down")]).toEqual(["1,1", "2,1", "3,2"]);
});
