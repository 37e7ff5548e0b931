import { describe, expect, it, vi } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { Server } from "./server.ts";
import { parseServerOptions } from "./server-options.ts";
import { createTarget } from "./target.ts";
import type { BackendGoal } from "./target-backend.ts";
import { createModel, type Model } from "./testing/runtime-model.ts";

const a: Server = { name: "a", address: "10.0.0.1", port: 80, weight: 1, state: "ready" };
const b: Server = { ...a, name: "b", port: 81 };

/** Starts a target for an HAProxy that has an empty backend `api`. */
function startTestTarget(model: Model = createModel(), slowsDown = false) {
	const clock = new FakeClock();
	const goals = new Map<string, BackendGoal>();
	const told: string[] = [];
	const lines: string[] = [];
	let reachable = true;
	if (model.backends.size === 0) model.backends.set("api", []);

	const target = createTarget({
		socket: "s",
		clock,
		log: { ...silentLogger, warn: (line) => lines.push(line) },
		ask: async (command) => {
			if (!reachable) throw new Error("ECONNREFUSED");
			return model.ask(command);
		},
		pollMs: 1_000,
		...(slowsDown && { idle: { activity: new Activity(clock), pollMs: 6_000 } }),
		goals: () => goals,
		onProcess: ({ pid }) => told.push(`process ${pid}`),
		onApplied: (backend, generation) => told.push(`applied ${backend} ${generation}`),
		onAddRefused: (backend, reply) => told.push(`refused ${backend}: ${reply}`),
		onFailed: () => {},
		canReload: true,
		onPass: (lacking) => lacking.length > 0 && told.push(`lacking ${lacking.join()}`),
	});

	target.start();
	let generation = 0;

	/** Completes all pending work, then lets `ms` pass. */
	const pass = async (ms = 0) => {
		for (let step = 0; step < 20; step++) await new Promise((resolve) => setImmediate(resolve));
		for (let left = ms; left > 0; left -= 50) {
			clock.advance(Math.min(left, 50));
			for (let step = 0; step < 20; step++) await new Promise((resolve) => setImmediate(resolve));
		}
	};

	return {
		clock,
		model,
		target,
		told,
		lines,
		pass,
		async want(servers: readonly Server[], mayAdd = true, backend = "api") {
			generation++;
			goals.set(backend, { servers, mayAdd, options: parseServerOptions("check"), generation });
			target.wake(backend);
			await pass();
		},
		reach(now: boolean) {
			reachable = now;
		},
		servers: () => (model.backends.get("api") ?? []).map(({ name, admin }) => `${name} ${admin}`),
	};
}

/** Without this, the target takes the model for a new process after a few seconds. */
function letUptimeGrow(model: Model, clock: FakeClock) {
	Object.defineProperty(model, "uptimeS", { get: () => Math.floor(clock.monotonicMs() / 1_000) });
}

describe("a HAProxy whose servers are kept equal to the goals", () => {
	it("gets new servers, stops old ones, and removes them when they are no longer used", async () => {
		const { clock, want, servers, model, pass, told, target } = startTestTarget();
		letUptimeGrow(model, clock);
		await want([a, b]);
		expect(servers()).toEqual(["a ready", "b ready"]);
		expect(told).toEqual(["process 100", "applied api 1"]);

		(model.backends.get("api")?.[0] as { connections: number }).connections = 1;
		await want([b]);
		expect(servers()).toEqual(["a maint", "b ready"]);

		await pass(18_000);
		expect(servers()).toEqual(["a maint", "b ready"]);
		(model.backends.get("api")?.[0] as { connections: number }).connections = 0;
		await pass(1_000);
		expect(servers()).toEqual(["b ready"]);
		expect(model.log.slice(0, 3)).toEqual([
			"add server api/a 10.0.0.1:80 weight 1 check",
			"enable health api/a",
			"set server api/a state ready",
		]);

		await target.close();
	});

	it("corrects a list of backends that came from the old worker during a reload", async () => {
		const { clock, model, want, pass, target, told } = startTestTarget();
		letUptimeGrow(model, clock);
		await pass(2_000);
		told.length = 0;
		await want([a], true, "admin");
		model.backends.set("admin", []);
		await pass(5_000);
		expect(target.status().missingItems).toEqual(["admin"]);

		for (let check = 0; check < 2; check++) {
			target.recheckBackends();
			await pass(100);
		}
		expect([target.status().missingItems, model.backends.get("admin")?.length]).toEqual([[], 1]);
		expect(told.filter((each) => each.startsWith("process"))).toHaveLength(1);
		await target.close();
	});

	it("keeps a stopped server while a request that waits for its retry may point to it", async () => {
		const { clock, model, want, servers, pass, target } = startTestTarget();
		letUptimeGrow(model, clock);
		await want([a]);
		await want([b]);
		await pass(14_000);
		expect(servers()).toEqual(["a maint", "b ready"]);

		// The delay begins again if the server was in rotation in between.
		await want([a]);
		await want([b]);
		await pass(14_000);
		expect(servers()).toEqual(["a maint", "b ready"]);
		await pass(2_000);
		expect(servers()).toEqual(["b ready"]);
		await target.close();
	});

	it("gets its state again after a restart, which is detected by the pid or the uptime", async () => {
		const { want, servers, model, pass, target } = startTestTarget();
		await want([a]);
		model.backends.set("api", []);
		model.pid = 101;
		await pass(1_000);
		expect(servers()).toEqual(["a ready"]);
		// In a container, the PID is the same after every restart.
		model.backends.set("api", []);
		model.uptimeS = 0;
		await pass(1_000);
		expect(servers()).toEqual(["a ready"]);
		expect(target.status()).toMatchObject({ restored: 2, error: undefined });
		await target.close();
	});

	it("corrects changes by others at the third poll", async () => {
		const { want, servers, model, pass, target } = startTestTarget();
		await want([a]);
		model.ask("set server api/a state maint");
		await pass(3_000);
		expect(servers()).toEqual(["a ready"]);
		await target.close();
	});

	it("sends no commands to a process that is being replaced, and soon finds the new one", async () => {
		const { want, servers, model, pass, target } = startTestTarget();
		await want([a]);
		model.stopping = true;
		target.notifyReloaded();
		await pass(500);
		await want([a, b]);
		expect(servers()).toEqual(["a ready"]);
		expect(target.status().error).toBe("this process is stopping; waiting for the one that replaces it");
		model.stopping = false;
		model.pid++;
		await pass(50);
		expect(servers()).toEqual(["a ready", "b ready"]);
		await target.close();
	});

	it("continues when HAProxy replies again", async () => {
		const { want, servers, reach, pass, target } = startTestTarget();
		reach(false);
		await want([a]);
		await pass(5_000);
		expect(target.status()).toMatchObject({ error: "ECONNREFUSED", process: undefined });
		reach(true);
		await pass(1_000);
		expect(servers()).toEqual(["a ready"]);
		expect(target.status().error).toBeUndefined();
		await target.close();
	});

	it("reports that a server cannot be added, with the command and the reply", async () => {
		const { want, told, model, target, lines } = startTestTarget();
		model.addRejection = "Backend must use a dynamic load balancing to support dynamic servers.";
		await want([a]);
		expect(told).toContain(`refused api: ${model.addRejection}`);
		expect(lines).toEqual([
			`haproxy at s: rejected "add server api/a 10.0.0.1:80 weight 1 check": ${model.addRejection}`,
		]);
		expect(target.status().missingItems).toEqual(["api/a"]);
		await target.close();
	});

	it("takes all other steps if one is refused, and reports what only a reload can change", async () => {
		const { want, told, model, servers, pass, target } = startTestTarget();
		model.staticBackends.add("api");
		const has = { address: "10.0.0.1", connections: 0, checks: "on" as const, agent: "none" as const };
		model.backends.set("api", [
			{ ...has, name: "a", port: 80, weight: 0, initialWeight: 0, admin: "drain" },
			{ ...has, name: "b", port: 81, weight: 1, initialWeight: 1, admin: "drain" },
			{ ...has, name: "old", port: 82, weight: 1, initialWeight: 1, admin: "ready" },
		]);
		model.backends.set("other", []);
		await want([a, b], false);

		expect(servers()).toEqual(["a ready", "b ready", "old maint"]);
		await want([a], true, "other");
		expect(model.backends.get("other")).toHaveLength(1);

		await pass(1_000);
		expect(told).toContain("lacking api/a weight 1");
		expect(target.status().error).toBeUndefined();
		expect(model.log.filter((command) => command === "set server api/a weight 1")).toHaveLength(1);

		await target.close();
	});

	it("updates the other backends if one refuses", async () => {
		const { want, model, target, pass } = startTestTarget();
		model.backends.set("more", []);
		model.addRejection = "no more servers";
		await want([a]);
		await pass(2_000);
		expect(model.log.filter((command) => command.startsWith("add server"))).toHaveLength(1);
		model.addRejection = undefined;
		await want([b], true, "more");
		expect(model.backends.get("more")).toHaveLength(1);
		await target.close();
	});

	it("names a missing permission, which does not count as a refusal of the backend", async () => {
		const { want, told, model, target } = startTestTarget();
		model.addRejection = "Permission denied";
		await want([a]);
		expect(told).toEqual(["process 100"]);
		expect(target.status().error).toMatch(
			/^rejected ".*": Permission denied; add "level admin" to its "stats socket" line$/,
		);
		await target.close();
	});

	it("reports what only a reload can change: backends, and servers of an old version", async () => {
		const { want, told, pass, target, servers } = startTestTarget(createModel("2.4.0"));
		await want([a]);
		await want([a], true, "more");
		await pass(1_000);
		expect(servers()).toEqual([]);
		expect(told).toContain("lacking api/a,more");
		expect(target.status().missingItems).toEqual(["api/a", "more"]);
		await target.close();
	});

	it("uses the experimental mode of version 2.5", async () => {
		const { want, servers, target } = startTestTarget(createModel("2.5.0"));
		await want([a]);
		expect(servers()).toEqual(["a ready"]);
		await target.close();
	});
});

it("an idle target sends 20 commands a minute, still undoes manual changes, and applies new goals immediately", async () => {
	const { clock, model, target, want } = startTestTarget(createModel(), true);
	letUptimeGrow(model, clock);
	await want([a]);
	await clock.advanceAsync(13_000);

	const ask = vi.spyOn(model, "ask");
	await clock.advanceAsync(60_000);
	expect(ask).toHaveBeenCalledTimes(20);

	model.backends.set("api", []);
	await clock.advanceAsync(6_000);
	expect(model.backends.get("api")).toHaveLength(1);

	await want([a, b]);
	expect(model.backends.get("api")).toHaveLength(2);
	await target.close();
});

it("never empties a backend while two processes take turns in accepting connections", async () => {
	const models = [createModel(), createModel()];
	for (const [at, model] of models.entries()) model.pid = at + 1;
	for (const model of models) model.backends.set("api", []);
	const clock = new FakeClock();
	const goals = new Map<string, BackendGoal>();
	const readyIn = (model: Model) => model.backends.get("api")?.filter(({ admin }) => admin === "ready") ?? [];
	const served = new Set<Model>();
	let connections = 0;
	let wasEmptied = false;

	const target = createTarget({
		socket: "s",
		clock,
		log: silentLogger,
		async ask(command) {
			const model = models[connections % 2] as Model;
			const reply = await model.ask(command);
			if (readyIn(model).length > 0) served.add(model);
			else wasEmptied ||= served.has(model);
			return reply;
		},
		disconnect: () => void connections++,
		pollMs: 1_000,
		goals: () => goals,
		canReload: true,
	});
	const readyNames = () => models.map((model) => readyIn(model).map(({ name }) => name));

	goals.set("api", { servers: [a], mayAdd: true, options: parseServerOptions(""), generation: 1 });
	target.start();
	await vi.waitFor(() => expect(connections).toBe(1));
	target.wake();
	await vi.waitFor(() => expect([connections, readyNames()]).toEqual([2, [["a"], ["a"]]]));

	goals.set("api", { servers: [b], mayAdd: true, options: parseServerOptions(""), generation: 2 });
	target.wake("api");
	await vi.waitFor(() => expect([connections, readyNames()]).toEqual([3, [["b"], ["a"]]]));
	target.wake();
	await vi.waitFor(() => expect(readyNames()).toEqual([["b"], ["b"]]));

	await target.close();
	expect(wasEmptied).toBe(false);
});

it("polls once per interval, although timers fire early", async () => {
	const clock = new FakeClock();
	const after = clock.after.bind(clock);
	vi.spyOn(clock, "after").mockImplementation((delayMs, callback) => after(Math.max(1, delayMs - 1), callback));
	const model = createModel();
	const disconnect = vi.fn();

	const ask = async (command: string) => model.ask(command);
	const settings = { socket: "s", clock, log: silentLogger, pollMs: 1_000, canReload: true };
	const target = createTarget({ ...settings, ask, disconnect, goals: () => new Map() });
	target.start();
	for (let step = 0; step < 5; step++) await clock.advanceAsync(500);
	await target.close();

	expect(disconnect).toHaveBeenCalledTimes(3);
});
