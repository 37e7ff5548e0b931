import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, it, vi } from "vitest";
import { Activity } from "../lib/env/index.ts";
import { nodeClock } from "../lib/node/index.ts";
import type { Announcement, ToolFile } from "../protocol/api/index.ts";
import { ChangeLog } from "../protocol/tools/change-log.ts";
import { eventually } from "../test/support/programs.ts";
import { withAnnouncements } from "./announcements.ts";
import { HttpStatusError } from "./errors.ts";
import type { Requester, RequestOptions } from "./http/request.ts";
import { type AnnouncedTool, type Client, createClient } from "./index.ts";

const opened: (() => void)[] = [];
afterEach(() => {
	for (const close of opened.splice(0)) close();
});

/**
 * Starts a fake agent that responds to announcements with `status`. Returns a client, and the requests and bodies that
 * it sends.
 */
async function start(
	headers: Readonly<Record<string, string>>,
	status: number,
	files: readonly ToolFile[] = [],
	more = {},
) {
	const tool: AnnouncedTool = {
		name: "disco-template",
		version: async () => "1.0",
		state: () => ({ Ready: true, Summary: "fine", Files: files, ...more }),
	};
	const seen: string[] = [];
	const bodies: string[] = [];

	const server = createServer((request, response) => {
		const { method, url, headers: sent } = request;
		const at = seen.push(`${method} ${url} ${String(sent["x-disco-client"]).split(";")[0]}`) - 1;
		bodies[at] = "";
		request.setEncoding("utf8").on("data", (piece: string) => (bodies[at] += piece));
		request.on("end", () => response.writeHead(method === "PUT" ? status : 200, headers).end('"leader"'));
	});

	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	const client: Client = createClient({ address: `127.0.0.1:${(server.address() as AddressInfo).port}`, tool });

	opened.push(() => {
		client.close();
		server.close();
	});

	return { client, seen, bodies };
}

const asked = "GET /v1/status/leader disco-template";
const announced = "PUT /v1/disco/announce disco-template";

it("announces the tool to an agent that accepts this", async () => {
	const { client, seen } = await start({ "X-Disco-Announce": "true" }, 200);
	await client.status.leader();
	await eventually("an announcement", () => seen.length > 1);
	expect(seen).toEqual([asked, announced]);
});

it("sends nothing to Consul", async () => {
	const { client, seen } = await start({}, 404);
	for (let count = 0; count < 3; count++) await client.status.leader();
	expect(seen).toEqual([asked, asked, asked]);
});

it.each([403, 429])("does not retry an announcement on every response after status %i", async (status) => {
	const { client, seen } = await start({ "X-Disco-Announce": "true" }, status);
	await client.status.leader();
	await eventually("a refusal", () => seen.includes(announced));
	for (let count = 0; count < 3; count++) await client.status.leader();
	expect(seen.filter((request) => request === announced)).toHaveLength(1);
});

it("leaves out details that the agent would refuse because of their size", async () => {
	const file: ToolFile = {
		Name: "a.ctmpl",
		Destination: "/etc/a",
		State: "rendered",
		WaitsFor: [],
		ChangedAt: "",
		Cause: "",
		Error: "",
		Uses: [{ Kind: "key", Name: "app/a" }],
		Diff: "+ü".repeat(5_000),
	};
	const { client, seen, bodies } = await start({ "X-Disco-Announce": "true" }, 200, Array(30).fill(file));

	await client.status.leader();
	await eventually("an announcement", () => bodies[seen.indexOf(announced)]?.endsWith("}") === true);
	const { Files: files } = JSON.parse(bodies[seen.indexOf(announced)] ?? "") as { Files: readonly ToolFile[] };
	expect(files).toEqual(Array(30).fill({ ...file, Diff: "" }));
});

it("leaves out the instances of working routes, and then the last routes", async () => {
	const route = (State: string) => ({ Address: "x".repeat(200), State, Instances: [{ ID: "y".repeat(200) }] });
	const { client, bodies } = await start({ "X-Disco-Announce": "true" }, 200, [], {
		Routes: [route("down"), ...Array(1_999).fill(route("ok"))],
	});
	await client.status.leader();
	const { Routes, RoutesLeftOut } = await eventually("an announcement", () => JSON.parse(bodies[1] ?? ""));
	expect([Routes[0].Instances.length, Routes[1].Instances.length, Routes.length + RoutesLeftOut]).toEqual([
		1, 0, 2_000,
	]);
	expect(Routes.length).toBeGreaterThan(1_000);
	expect(bodies[1]?.length).toBeLessThan(256 * 1024);
});

it("a tool with a problem is not ready", async () => {
	const Problems = [{ Code: "docker-unreachable", Text: "no Docker" }];
	const { client, bodies } = await start({ "X-Disco-Announce": "true" }, 200, [], { Problems });
	await client.status.leader();
	const body = await eventually("an announcement", () => JSON.parse(bodies[1] ?? ""));
	expect(body).toMatchObject({ Ready: false, Summary: "no Docker", Problems });
});

it("an idle tool only renews its state, until it has an event or the agent has lost it", async () => {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
	opened.push(() => vi.useRealTimers());
	const sent: string[] = [];
	let renewalStatus = 200;
	const request = async ({ query, body }: RequestOptions) => {
		if (body !== undefined) sent.push(query ? "renewal" : JSON.parse(String(body)).Summary);
		return {
			status: query ? renewalStatus : 200,
			headers: { "x-disco-announce": "true", "x-disco-renewable": "true" },
		};
	};
	const sentIn = async (ms: number) => {
		await vi.advanceTimersByTimeAsync(ms);
		return sent.splice(0);
	};

	const activity = new Activity(nodeClock);
	const state = vi.fn(() => ({ Ready: true, Summary: "first", Files: [] }));
	const tool = { name: "tool", version: async () => "1.0", state, activity };
	await withAnnouncements({ request, call: request } as unknown as Requester, tool).request({ path: "/" });
	await sentIn(12_500);

	state.mockClear();
	expect((await sentIn(60_000)).sort()).toEqual(["first", ...Array(29).fill("renewal")]);
	expect(state).toHaveBeenCalledTimes(30);

	state.mockReturnValue({ Ready: true, Summary: "second", Files: [] });
	activity.statusChanged();
	expect(await sentIn(200)).toEqual(["second"]);

	renewalStatus = 409;
	expect(await sentIn(2_000)).toEqual(["renewal", "second"]);
});

/** Starts an idle tool whose agent holds renewals. `endHold` completes the open one with a status, or cuts it off. */
async function startHeld() {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
	opened.push(() => vi.useRealTimers());
	const headers = { "x-disco-announce": "true", "x-disco-renewable": "held" };
	const sent: string[] = [];
	let endHold = (_: object | Error) => {};

	const request = async ({ query, body }: RequestOptions) => {
		const isHeld = query?.["hold"] !== undefined;
		if (body !== undefined) sent.push(query ? (isHeld ? "hold" : "renewal") : "state");
		if (!isHeld) return { status: 200, headers };

		const outcome = await new Promise((resolve) => (endHold = resolve));
		if (outcome instanceof Error) throw outcome;
		return { status: 200, headers, ...(outcome as object) };
	};
	const sentIn = async (ms: number) => {
		await vi.advanceTimersByTimeAsync(ms);
		return sent.splice(0);
	};

	const state = vi.fn(() => ({ Ready: true, Summary: "", Files: [] }));
	const tool = { name: "tool", version: async () => "1.0", state, activity: new Activity(nodeClock) };
	await withAnnouncements({ request, call: request } as unknown as Requester, tool).request({ path: "/" });
	expect(await sentIn(12_500)).toEqual(["state", "hold"]);
	return { state, sentIn, endHold: (outcome: object | Error) => endHold(outcome) };
}

it("an idle tool keeps one renewal open, and announces itself again if the agent has lost it", async () => {
	const { state, sentIn, endHold } = await startHeld();
	state.mockClear();
	endHold({});
	expect(await sentIn(25_000)).toEqual(["hold"]);
	expect(state).toHaveBeenCalledTimes(1);

	endHold({ status: 409 });
	expect(await sentIn(500)).toEqual(["state", "hold"]);
});

it.each([
	["a proxy cuts it off", new Error("socket hang up")],
	["a proxy gives up", { status: 504 }],
	["an older agent does not hold it", { headers: {} }],
])("replaces the held renewal with short ones for a minute if %s", async (_, outcome) => {
	const { sentIn, endHold } = await startHeld();
	endHold(outcome);
	expect(await sentIn(500)).toEqual(["state"]);
	expect(await sentIn(58_000)).toEqual(Array(29).fill("renewal"));
	expect(await sentIn(4_000)).toContain("hold");
});

it.each([
	[100, 15],
	[40_000, 3],
	[240_000, 2],
])("sends a constantly changing state of %i bytes %i times in three seconds", async (bytes, times) => {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
	opened.push(() => vi.useRealTimers());
	let sent = 0;
	const request = async ({ body }: RequestOptions) => {
		if (body !== undefined) sent++;
		return { status: 200, headers: { "x-disco-announce": "true" } };
	};

	const state = () => ({ Ready: true, Summary: `${performance.now()}`.padEnd(bytes), Files: [] });
	const tool = { name: "tool", version: async () => "1.0", state };
	await withAnnouncements({ request, call: request } as unknown as Requester, tool).request({ path: "/" });
	await vi.advanceTimersByTimeAsync(2_990);
	expect(sent).toBe(times);
});

it("sends each change once, and the whole history to a restarted agent", async () => {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
	opened.push(() => vi.useRealTimers());

	let agent: "current" | "restarted" = "current";
	const sent: number[][] = [];
	const request = async ({ body }: RequestOptions) => {
		const headers = { "x-disco-announce": "true" };
		if (body === undefined) return { status: 200, headers };

		const { Changes = [], Kept } = JSON.parse(String(body)) as Announcement;
		sent.push(Changes.map(({ Index }) => Index));
		if (agent === "restarted" && Kept !== undefined) throw new HttpStatusError(409, "", "announce");
		return { status: 200, headers };
	};

	const log = new ChangeLog(nodeClock);
	const state = () => ({ Ready: true, Summary: "", Files: [], Changes: log.changes });
	const tool = { name: "tool", version: async () => "1.0", state };
	const requester = withAnnouncements({ request, call: request } as unknown as Requester, tool);

	const sentAfterChange = async () => {
		await requester.request({ path: "/" });
		log.add({ Service: "web", Index: log.changes.length + 1 }, ["render"], [1, 2]);
		await vi.advanceTimersByTimeAsync(300);
		return sent.splice(0);
	};

	expect(await sentAfterChange()).toEqual([[1]]);
	expect(await sentAfterChange()).toEqual([[2]]);

	agent = "restarted";
	expect(await sentAfterChange()).toEqual([[3], [1, 2, 3]]);
});

it("reads an unchanged state only for renewals, and after a response", async () => {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
	opened.push(() => vi.useRealTimers());
	const request = async () => ({ status: 200, headers: { "x-disco-announce": "true", "x-disco-renewable": "true" } });
	const state = vi.fn(() => ({ Ready: true, Summary: "", Files: [] }));
	const tool = { name: "tool", version: async () => "1.0", state };
	const requester = withAnnouncements({ request, call: request } as unknown as Requester, tool);
	const readsIn = async (ms: number) => {
		state.mockClear();
		await vi.advanceTimersByTimeAsync(ms);
		return state.mock.calls.length;
	};

	await requester.request({ path: "/" });
	await readsIn(1_600);
	expect(await readsIn(15_000)).toBe(10);

	await requester.request({ path: "/" });
	expect(await readsIn(200)).toBe(1);
});
