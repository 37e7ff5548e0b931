import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { isSuccessReply, parseServers } from "./parse-replies.ts";
import { formatStepCommand, plan } from "./reconcile.ts";
import { type RunningServer, type Server, takesRequests } from "./server.ts";
import { createModel, type ModelServer } from "./testing/runtime-model.ts";

const names = ["a", "b", "c", "d", "e", "f"];
const endpoint = { address: fc.constantFrom("10.0.0.1", "10.0.0.2", "::1"), port: fc.integer({ min: 80, max: 82 }) };
const state = fc.constantFrom("ready" as const, "ready" as const, "drain" as const, "maint" as const);
const weight = fc.constantFrom(0, 1, 7, 256);
const server = fc.record({ name: fc.constantFrom(...names), ...endpoint, weight, state });
const unique = { selector: ({ name }: { name: string }) => name };
const wantedServers = fc.uniqueArray(server, unique);
const runningServers = fc.uniqueArray(
	fc.record({
		name: fc.constantFrom(...names),
		...endpoint,
		weight,
		admin: state,
		checks: fc.constantFrom("off" as const, "on" as const),
		agent: fc.constant("none" as const),
		initialWeight: fc.constant(1),
		connections: fc.constant(0),
	}),
	unique,
);

/**
 * Executes the steps from `plan`, and returns the lowest number of servers that were receiving requests at any point.
 */
function executePlan(before: readonly ModelServer[], wanted: readonly Server[], canAdd: boolean) {
	const model = createModel();
	model.backends.set(
		"api",
		before.map((one) => ({ ...one })),
	);
	const running = () => parseServers(model.ask("show servers state api")).get("api") ?? [];
	const goal = { servers: wanted, canAdd, checked: true, agentChecked: false };
	const { steps, missing, removable } = plan(running(), goal);
	for (const step of steps) {
		const command = formatStepCommand("api", step, () => "check inter 2s");
		expect([command, isSuccessReply(model.ask(command))]).toEqual([command, true]);
	}
	return {
		running: running(),
		missing,
		removable,
		activeServersMin: model.activeServersMin,
		again: plan(running(), goal).steps,
	};
}

describe("plan", () => {
	it("never has two active servers without a check in a backend that holds requests", () => {
		const isChecked = ({ name }: Server) => name > "c";
		const unchecked = (all: readonly Server[]) => all.filter((one) => takesRequests(one) && !isChecked(one)).length;
		const backends = wantedServers
			.filter((all) => unchecked(all) <= 1)
			.map((all) => all.map((one) => ({ ...one, options: isChecked(one) ? "check" : "" })));

		fc.assert(
			fc.property(backends, backends, (before, wanted) => {
				const model = createModel();
				model.backends.set("api", []);
				const running = () => parseServers(model.ask("show servers state api")).get("api") ?? [];

				for (const servers of [before, wanted]) {
					const goal = { servers, canAdd: true, checked: false, agentChecked: false, holdsRequests: true };
					for (const step of plan(running(), goal).steps) {
						model.ask(formatStepCommand("api", step, () => ""));
						expect(unchecked(running())).toBeLessThanOrEqual(1);
					}
					expect(plan(running(), goal).steps).toEqual([]);
				}
			}),
		);
	});

	it("leads from any state to any other one, and then needs no more steps", () => {
		fc.assert(
			fc.property(runningServers, wantedServers, (before, wanted) => {
				const { running, missing, removable, again } = executePlan(before, wanted, true);
				expect([missing, again]).toEqual([[], []]);
				for (const one of wanted) {
					const has = running.find(({ name }) => name === one.name);
					expect(has).toMatchObject({ state: one.state });
					if (one.state === "ready") expect(has).toMatchObject({ ...one, checks: "on" });
					if (one.state === "drain") expect(has).toMatchObject({ address: one.address, port: one.port });
				}
				const surplus = running.filter(({ name }) => !wanted.some((one) => one.name === name));
				expect(surplus.every((one) => one.state === "maint")).toBe(true);
				expect(surplus.map(({ name }) => name).sort()).toEqual([...removable].sort());
			}),
		);
	});

	it("always leaves a server for requests if there is one before and after", () => {
		fc.assert(
			fc.property(runningServers, wantedServers, fc.boolean(), (before, wanted, canAdd) => {
				fc.pre(before.some(({ admin, weight: has }) => admin === "ready" && has > 0));
				const kept = canAdd ? wanted : wanted.filter(({ name }) => before.some((one) => one.name === name));
				fc.pre(kept.some(takesRequests));
				expect(executePlan(before, kept, canAdd).activeServersMin).toBeGreaterThan(0);
			}),
		);
	});

	it("lists servers that cannot be added instead of trying it", () => {
		const wanted: Server[] = [
			{ name: "a", address: "10.0.0.1", port: 80, weight: 1, state: "ready" },
			{ name: "b", address: "10.0.0.1", port: 81, weight: 1, state: "maint" },
		];
		expect(executePlan([], wanted, false)).toMatchObject({ missing: ["a"], running: [] });
	});

	describe("with agent checks", () => {
		const server: Server = { name: "a", address: "10.0.0.1", port: 80, weight: 1, state: "ready" };
		const has: RunningServer = { ...server, checks: "on", agent: "on", initialWeight: 1 };
		const commands = (
			running: readonly RunningServer[],
			wanted: readonly Server[],
			seenReady: readonly string[] = [],
		) =>
			plan(running, {
				...{ servers: wanted, canAdd: true, checked: true, agentChecked: true },
				seenReady: new Set(seenReady),
			}).steps.map((step) => formatStepCommand("api", step, () => "check agent-check"));

		it("starts the agent of a server that it adds", () => {
			expect(commands([], [server])).toEqual([
				"add server api/a 10.0.0.1:80 weight 1 check agent-check",
				"enable health api/a",
				"enable agent api/a",
				"set server api/a state ready",
			]);
		});

		it("needs a reload for a server that was started with the weight 0", () => {
			const goal = { servers: [server], canAdd: true, checked: true, agentChecked: true };
			const started = { ...has, weight: 0, initialWeight: 0 };
			expect(plan([started], goal).weights).toEqual(["a weight 1"]);
			expect(plan([{ ...started, initialWeight: 1 }], goal).weights).toEqual([]);
		});

		it("sets the catalog's weight if only default-server has the agent check", () => {
			const goal = { servers: [{ ...server, weight: 10 }], canAdd: false, checked: false, agentChecked: false };
			expect(plan([has], goal)).toMatchObject({ steps: [{ kind: "weight", name: "a", weight: 10 }], weights: [] });
		});

		it("leaves the weight to the agent", () => {
			expect(commands([{ ...has, weight: 3 }], [server])).toEqual([]);
			expect(commands([{ ...has, state: "drain" }], [server], ["a"])).toEqual([]);
			expect(commands([{ ...has, state: "drain" }], [server])).toEqual(["set server api/a state ready"]);
		});

		it("stops the agent before a server drains or is removed, so that it does not return", () => {
			const silenced = "disable agent api/a";
			expect(commands([has], [{ ...server, state: "drain" }])).toEqual([silenced, "set server api/a state drain"]);
			expect(commands([has], [{ ...server, state: "maint" }])).toEqual([silenced, "set server api/a state maint"]);
			expect(commands([has], [])).toEqual([silenced, "set server api/a state maint"]);
			expect(commands([{ ...has, agent: "off", state: "drain" }], [server], ["a"])).toEqual([
				"set server api/a state ready",
				"enable agent api/a",
			]);
		});
	});

	it("lists the weights that a static algorithm cannot use, and sets the others", () => {
		const running = (["a", "b", "c"] as const).map((name) => ({
			...{ name, address: "10.0.0.1", port: 80, weight: 1, state: "drain" as const, checks: "on" as const },
			...{ agent: "none" as const, initialWeight: 1 },
		}));
		const servers = running.map((one, index) => ({ ...one, state: "ready" as const, weight: index }));
		const { steps, weights } = plan(running, {
			...{ servers, canAdd: false, checked: true, agentChecked: false },
			staticWeights: true,
		});

		expect(weights).toEqual(["c weight 2"]);
		expect(steps.map((step) => formatStepCommand("api", step, () => ""))).toEqual([
			"set server api/b state ready",
			"set server api/c state ready",
			"set server api/a weight 0",
			"set server api/a state ready",
		]);
	});
});
