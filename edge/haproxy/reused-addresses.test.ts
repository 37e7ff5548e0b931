import { expect, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { ContainerService } from "../../protocol/catalog/container-instances.ts";
import { ReusedAddresses } from "./reused-addresses.ts";

// test/routes/reused-address.test.ts checks this with the real HAProxy.

const container = (name: string, route: string): ContainerService => ({
	...{ id: name, name: "app", address: "10.0.0.2", port: 80, status: "passing" },
	meta: { route, disco_container: `m1:${name}` },
});
const shop = container("Shop-1", "shop.test");
const running = (name: string, address = "10.0.0.2") => ({ name, project: "", services: [], addresses: [address] });

const usualStreams = ["route_1/a CON", "route_1/a TAR", "route_1/a EST", "route_1/b CON", "link_tcp/a TAR"];
const servers = [
	...["route_1", "link_tcp", "link_http", "by_name"].map((backend) => `${backend} 1 a 10.0.0.2`),
	"route_1 2 b 10.0.0.3",
];

function start(failures = 0, isCluster = false, streams = usualStreams, adminState = 0) {
	const clock = new FakeClock();
	const ended = { current: [] as unknown[], previous: [] as unknown[] };
	const worker = (list: unknown[]) => async (command: string) => {
		if (failures-- > 0) throw new DiscoError("HAPROXY_TIMEOUT", "silent");
		if (command === "show servers state")
			return `1\n${servers.map((row) => `1 ${row} 0 ${adminState} ${"0 ".repeat(11)}80\n`).join("")}`;
		for (const [pointer] of command.matchAll(/0x\d/g)) list.push(streams[Number(pointer)]);
		if (command !== "show sess all") return "\n";

		const dump = ([backend, server, state, note]: string[], at: number) =>
			[
				`0x${at}:\n  conn_retries=0, conn_exp=${note === "slow" ? "3s" : "0s"}\n  backend=${backend}\n  server=${server}`,
				`  task=0x1 (state=0x00 nice=${Number(note === "upload")})\n  scb=0x1 state=${state}\n`,
			].join("\n");
		return streams.map((stream, at) => (list.includes(stream) ? "" : dump(stream.split(/[/ ]/), at))).join("");
	};

	const log = vi.fn();
	const previousWorkers = vi.fn(async () => [worker(ended.previous)]);
	const fence = new ReusedAddresses(
		{ clock, isCluster, sendCommand: worker(ended.current), previousWorkers, log },
		async () => {},
	);
	fence.containersChanged({ services: [shop], callers: [running("shop-1")] });
	return { clock, fence, ended, log, previousWorkers };
}

const all = {
	current: ["link_tcp/a TAR"],
	previous: ["route_1/a CON", "route_1/a TAR", "link_tcp/a TAR"],
};

test.each([
	["a container without a service", [], [running("stranger")], true],
	["a container with another route", [container("blog-1", "blog.test")], [], true],
	["the same container with another route", [container("Shop-1", "blog.test")], [running("shop-1")], true],
	["no container", [], [running("stranger", "10.0.0.3")], false],
	["the same container after a restart", [shop], [running("shop-1")], false],
	["the same container while it stops", [], [running("shop-1")], false],
	["another replica", [container("shop-2", "shop.test")], [running("shop-2")], false],
])("if %s has the address (%#), the connecting requests end only if they must", async (_, services, callers, ends) => {
	const { clock, fence, ended } = start();
	fence.containersChanged({ services: [] });
	await clock.advanceAsync(2_000);

	for (let report = 0; report < 2; report++) fence.containersChanged({ services, callers });
	await clock.advanceAsync(0);
	expect(ended).toEqual(ends ? all : { current: [], previous: [] });
});

test.each([
	[4, all, /ended/],
	[Infinity, { current: [], previous: [] }, /failed.*silent/],
])("after %d lost replies, it has ended %j", async (failures, expected, message) => {
	const { clock, fence, ended, log } = start(failures);
	fence.containersChanged({ services: [], callers: [running("stranger")] });

	await clock.advanceAsync(60_000);
	expect([ended, log.mock.lastCall, clock.pendingCount]).toEqual([expected, [expect.stringMatching(message)], 0]);
});

test.each([
	["a new container", undefined, 2, true],
	["another container", "stranger", 2, true],
	["the same container", "Shop-1", 2, false],
	["a container 30 seconds afterwards", undefined, 30, false],
])("if %s is about to start (%#), the attempts end only if it may get the address", async (_, name, seconds, ends) => {
	const { clock, fence, ended } = start();
	fence.containerAttaching(name);
	fence.containersChanged({ services: [] });
	await clock.advanceAsync(seconds * 1_000);

	fence.containerAttaching(name);
	await clock.advanceAsync(0);
	expect(ended).toEqual({ current: [], previous: ends ? all.previous : [] });
});

test.each([
	["a route on a single machine", false, "route_1/a CON", false],
	["a route in a cluster", true, "route_1/a CON", false],
	["a route with a longer timeout", true, "route_1/a CON slow", true],
	["a request from the link", true, "link_http/a CON", false],
	["an upload from the link", true, "link_http/a CON upload", true],
	["a TCP connection from the link", true, "link_tcp/a CON", true],
	["a service that is served by its name", false, "by_name/a CON slow", true],
])(
	"an attempt of %s (cluster: %s, %s) ends before another container starts: %s",
	async (_, isCluster, stream, ends) => {
		for (const isAddressKnown of [false, true]) {
			const { clock, fence, ended } = start(0, isCluster, [stream]);
			fence.containersChanged({ services: [{ ...shop, status: "maintenance" }] });
			fence.containersChanged({ services: [] });

			if (isAddressKnown) fence.containersChanged({ services: [], callers: [running("stranger")] });
			else fence.containerAttaching("stranger");
			await clock.advanceAsync(0);
			expect(ended).toEqual({ current: ends ? [stream] : [], previous: [stream] });
		}
	},
);

test.each([
	["route_1/a TAR", false],
	["link_http/a TAR", false],
	["link_http/a TAR upload", true],
])("between two attempts, %s ends once a stranger has the address: %s", async (stream, ends) => {
	const { clock, fence, ended } = start(0, true, [stream]);
	fence.containersChanged({ services: [], callers: [running("stranger")] });
	await clock.advanceAsync(0);
	expect(ended.current).toEqual(ends ? [stream] : []);
});

test("a previous worker that has disabled the server keeps the same requests as the current one", async () => {
	const { clock, fence, ended } = start(0, true, usualStreams, 1);
	fence.containersChanged({ services: [], callers: [running("stranger")] });
	await clock.advanceAsync(0);
	expect(ended).toEqual({ current: all.current, previous: all.current });
});

test.each([
	["crashes in a cluster", "passing", true, ["link_tcp/a CON"]],
	["crashes on a single machine", "passing", false, []],
	["stops in an orderly way", "maintenance", true, []],
] as const)(
	"if a container %s (%s, cluster: %s), these attempts end immediately: %j",
	async (_, status, isCluster, attempts) => {
		const streams = ["route_1/a CON", "link_tcp/a CON", "link_tcp/a TAR"];
		const { clock, fence, ended } = start(0, isCluster, streams);
		for (const services of [[{ ...shop, status }], [], []]) fence.containersChanged({ services });

		await clock.advanceAsync(0);
		// A previous worker would also try the server again, because it has not disabled it.
		expect(ended).toEqual({ current: attempts, previous: attempts.length > 0 ? streams : [] });
	},
);

test.each([
	[899_999, all],
	[900_000, { current: [], previous: [] }],
])("%d ms after a container has gone, a stranger at its address ends %j", async (waitMs, expected) => {
	const { clock, fence, ended } = start();
	fence.containersChanged({ services: [] });
	await clock.advanceAsync(waitMs);

	fence.containersChanged({ services: [] });
	fence.containersChanged({ services: [], callers: [running("stranger")] });
	await clock.advanceAsync(0);
	expect(ended).toEqual(expected);
});

test("finds a worker that a reload replaces before the current one is swept", async () => {
	const { clock, fence, ended, previousWorkers } = start();
	previousWorkers.mockResolvedValueOnce([]);
	fence.containersChanged({ services: [], callers: [running("stranger")] });
	await clock.advanceAsync(0);
	expect(ended).toEqual(all);
});

test("ends nothing if one of several services at the address has the same routes", async () => {
	const { clock, fence, ended } = start();
	fence.containersChanged({ services: [container("Shop-1", "blog.test"), shop] });
	await clock.advanceAsync(0);
	expect(ended).toEqual({ current: [], previous: [] });
});

/** Lets a stranger take over an address, while each command gets this reply. */
async function reuseWith(reply: (command: string) => Promise<string>, { isClosed = false } = {}) {
	const [clock, log, sendCommand] = [new FakeClock(), vi.fn(), vi.fn(reply)];
	const dependencies = { clock, isCluster: true, sendCommand, previousWorkers: async () => [], log };
	const fence = new ReusedAddresses(dependencies, async () => {});
	fence.containersChanged({ services: [shop] });
	fence.containerAttaching("stranger");
	if (isClosed) fence.close();

	fence.containersChanged({ services: [], callers: [running("stranger")] });
	await clock.advanceAsync(60_000);
	return { commands: sendCommand.mock.calls.length, lines: log.mock.calls.flat() };
}

test("does not list the streams of a worker that has no server at the address", async () => {
	expect(await reuseWith(async () => "1\n")).toEqual({ commands: 1, lines: [] });
});

test("sends nothing after it was closed", async () => {
	expect(await reuseWith(async () => "1\n", { isClosed: true })).toEqual({ commands: 0, lines: [] });
});

test("gives up silently after eight attempts if HAProxy is not running", async () => {
	const error = new DiscoError("HAPROXY_UNREACHABLE", "no socket", {
		cause: Object.assign(new Error("ENOENT"), { code: "ENOENT" }),
	});
	expect(await reuseWith(() => Promise.reject(error))).toEqual({ commands: 8, lines: [] });
});

test("logs how many requests it has ended in the current and in the previous workers", async () => {
	const { clock, fence, log } = start();
	fence.containersChanged({ services: [], callers: [running("stranger")] });
	await clock.advanceAsync(0);
	expect(log.mock.calls.map(([line]) => /ended (\S+)/.exec(String(line))?.[1]).sort()).toEqual(["1", "3"]);
});
