import { expect, it, onTestFinished } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { countersCommand, frontendCountersCommand } from "../../template/haproxy/index.ts";
import type { RouteDriver } from "../proxy/driver.ts";
import type { Snapshot } from "../proxy/snapshot.ts";
import { routeWith } from "./testing/simulated-site.ts";
import { TrafficWatch } from "./watch.ts";

/** Returns an `ask` for a process that replies to `show stat` with these rows. */
function askProcess(rowsFor: (command: string) => string, getPid = () => 1) {
	const reply = (command: string) =>
		command === "show info"
			? `Version: 3.2.0\nPid: ${getPid()}\nUptime_sec: 0\n\n`
			: `# pxname,svname,scur,stot\n${rowsFor(command)}\n`;
	return async (line: string) => line.split("; ").map(reply).join("");
}

/**
 * Watches routes of two instances for ten seconds, during which each logs a line every 50 ms. Returns the commands
 * sent.
 */
async function commandsFor(routeCount: number, hasFailed: boolean): Promise<readonly string[]> {
	const claims = ["a", "b"].map((ID) => ({ instance: { ID, Node: "m1" } }));
	const routes = Array.from({ length: routeCount }, (_, at) => ({
		key: String(at),
		number: at + 1,
		claims,
		options: {},
		address: { scheme: "http", path: "" },
	}));
	const snapshot = {
		backends: new Map(routes.map((route) => [route.number, { route, backend: { servers: [] } }])),
		table: { routes: new Map(routes.map((route) => [route.key, route])) },
	} as unknown as Snapshot;

	const commands: string[] = [];
	const driver = {
		status: () => ({ process: { pid: 1 } }),
		loadedBackend: (number: number) => `route_${number}`,
		ask: askProcess((command) => {
			commands.push(command);
			return "route_1,BACKEND,1000,1000\n";
		}),
	} as unknown as RouteDriver;

	const [clock, ended] = [new FakeClock(), new AbortController()];
	const activity = new Activity(clock);
	const watch = new TrafficWatch({
		snapshot: () => snapshot,
		driver,
		sendProbe: async () => ({ status: 200, isGrpc: false }),
		clock,
		activity,
		log: silentLogger,
		onEjections() {},
	});
	const running = watch.run(ended.signal);
	onTestFinished(() => {
		ended.abort();
		return running;
	});

	await clock.advanceAsync(3_500);
	commands.length = 0;
	activity.notify();
	for (let tick = 0; tick < 200; tick++) {
		const line = { client: "", server: "a", path: "/", durationMs: 0, backendOpen: 1_000 + (tick % 3) };
		for (const { number } of routes)
			watch.requestLogged({ ...line, backend: `route_${number}` }, hasFailed ? "failed" : undefined);
		await clock.advanceAsync(50);
	}
	return commands;
}

it("a healthy route with many open requests gets only the regular readings", async () => {
	expect(await commandsFor(1, false)).toEqual([countersCommand, countersCommand, countersCommand]);
});

it("a flood of failures leads to at most 50 readings a second, in which all routes take turns", async () => {
	const commands = await commandsFor(100, true);

	expect(commands.length).toBeLessThanOrEqual(504);
	expect(new Set(commands).size).toBe(101);
});

it("an idle balancer reads the backends only while clients connect or stay connected", async () => {
	const [clock, ended] = [new FakeClock(), new AbortController()];
	const http = { open: 0, total: 7 };
	let [readings, pid, isReloadDue] = [0, 1, false];
	const rowsFor = (command: string) => {
		if (command !== frontendCountersCommand) {
			readings++;
			return "";
		}

		if (isReloadDue) pid++;
		isReloadDue = false;
		return `http,FRONTEND,${http.open},${http.total}\nlink,FRONTEND,2,${clock.monotonicMs()}\n`;
	};
	const driver = {
		status: () => ({ process: { pid: 1 } }),
		ask: askProcess(rowsFor, () => pid),
	} as unknown as RouteDriver;
	const activity = new Activity(clock);
	const watch = new TrafficWatch({
		snapshot: () => undefined,
		driver,
		sendProbe: async () => ({ status: 200, isGrpc: false }),
		clock,
		activity,
		log: silentLogger,
		onEjections() {},
	});
	const running = watch.run(ended.signal);
	const readingsIn = async (ms: number) => {
		readings = 0;
		await clock.advanceAsync(ms);
		return readings;
	};

	await clock.advanceAsync(15_000);
	expect(await readingsIn(60_000)).toBe(0);

	http.total++;
	expect([await readingsIn(3_000), await readingsIn(30_000)]).toEqual([1, 0]);

	// A new process has accepted other connections, even if their number is the same.
	pid++;
	expect([await readingsIn(3_000), await readingsIn(30_000)]).toEqual([1, 0]);

	// The frontends of one process say nothing about the backends of the next.
	http.total++;
	isReloadDue = true;
	expect([await readingsIn(6_000), await readingsIn(30_000)]).toEqual([2, 0]);

	http.open = 1;
	expect(await readingsIn(30_000)).toBe(10);
	ended.abort();
	await running;
});

/** Watches one route without probes, whose backend gets a request before each reading. */
function watchRoute(held: readonly number[], vacantSinceMs?: number) {
	const [clock, ended] = [new FakeClock(), new AbortController()];
	const route = { ...routeWith(1, { probe: false }), vacantSinceMs };
	const routes = new Map([[route.key, route]]);
	const backends = new Map([[1, { route, backend: { servers: [] } }]]);

	let requests = 0;
	const driver = {
		status: () => ({ process: { pid: 1 } }),
		loadedBackend: () => "route_1",
		ask: askProcess(() => `route_1,BACKEND,1,${++requests}\n`),
	} as unknown as RouteDriver;
	const watch = new TrafficWatch({
		snapshot: () => ({ backends, table: { routes }, held: new Set(held) }) as unknown as Snapshot,
		driver,
		sendProbe: async () => ({ status: 200, isGrpc: false }),
		clock,
		activity: new Activity(clock),
		log: silentLogger,
		onEjections() {},
	});

	const running = watch.run(ended.signal);
	onTestFinished(() => {
		ended.abort();
		return running;
	});
	return { watch, clock, driver, route, routes, backends, key: route.key };
}

// Each reading has the process that the driver knows, the one that replies, and the requests that this one has counted.
it.each([
	{ when: "the driver finds the new process first", readings: ["1 1 5", "2 2 7", "2 2 8"], total: 13 },
	{ when: "the new process replies before it is found", readings: ["1 1 5", "1 2 1", "2 2 1"], total: 6 },
	{ when: "the new process has overtaken the old one", readings: ["1 1 5", "1 2 7", "2 2 8"], total: 13 },
	{ when: "the old process replies once more", readings: ["1 1 5", "2 2 1", "2 1 6", "2 2 2", "3 3 4"], total: 12 },
])("a reload counts each request once if $when", async ({ readings, total }) => {
	const { watch, driver, route } = watchRoute([]);

	let counted: number | undefined;
	for (const reading of readings) {
		const [known, replying = 0, requests] = reading.split(" ").map(Number);
		const ask = askProcess(
			() => `route_1,BACKEND,0,${requests}\n`,
			() => replying,
		);
		Object.assign(driver, { status: () => ({ process: { pid: known } }), ask });
		counted = (await watch.read(route))?.meter.total.total.counts.Requests;
	}
	expect(counted).toBe(total);
});

it.each([
	{ held: [], isReported: true },
	{ held: [1], isReported: false },
])("clients that leave a hold are failures, unless a deployment holds them: %j", async ({ held, isReported }) => {
	const { watch, clock, key } = watchRoute(held);

	for (let second = 0; second < 30; second++) {
		const line = { backend: "route_1", server: "hold", path: "/", durationMs: 5_000, backendOpen: 1 };
		watch.requestLogged({ ...line, client: `client ${second % 3}` }, "hold-expired");
		await clock.advanceAsync(1_000);
	}
	expect([watch.failure(key), watch.failingClients(key)].map(Boolean)).toEqual([isReported, isReported]);
});

it.each([
	{ vacantMs: 30_000, hasHistory: false },
	{ vacantMs: 600_000, hasHistory: true },
])("a route loses its history if the user removes it, but not if it expires: %j", async ({ vacantMs, hasHistory }) => {
	const { watch, clock, routes, backends, key } = watchRoute([], 0);
	await clock.advanceAsync(vacantMs);

	for (const each of [routes, backends]) each.clear();
	await clock.advanceAsync(10_000);
	expect(watch.history.read(key, "history") !== undefined).toBe(hasHistory);
});
