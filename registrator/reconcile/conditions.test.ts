import { describe, expect, test } from "vitest";
import type { ServiceHealth } from "../mapping/health.ts";
import { createHostReconciler, registration, toRegistryEntry } from "./testing/registrations.ts";
import type { ConditionChange, Outcome, Reconciler } from "./types.ts";

const term = 15;
const passing: ServiceHealth = { status: "passing", output: "healthy" };
const critical: ServiceHealth = { status: "critical", output: "unhealthy" };

/**
 * Repeatedly plans and finishes all operations. Returns conditions unchanged, registrations as `+` and removals as `-`.
 */
function settle(reconciler: Reconciler, outcome: Outcome = "done"): (ConditionChange | "+" | "-")[] {
	const done: (ConditionChange | "+" | "-")[] = [];
	for (let round = 0; round < 5; round++) {
		for (const operation of reconciler.plan(100)) {
			reconciler.recordOutcome(operation, outcome);
			done.push(operation.kind === "condition" ? operation.change : operation.kind === "register" ? "+" : "-");
		}
	}
	return done;
}

function response(startedAtMs: number, health?: ServiceHealth, drainMs = 10_000) {
	const service = { ...registration("a", 8001), drainMs, ...(health === undefined ? {} : { health }) };
	return { name: "a", startedAtMs, stopSignal: term, services: [service] };
}

function running(health?: ServiceHealth, drainMs?: number): Reconciler {
	const reconciler = createHostReconciler(true, true);
	reconciler.recordInspection(reconciler.started("a", "a", 1000), response(1000, health, drainMs));
	settle(reconciler);
	return reconciler;
}

const drains = { drain: { untilMs: 12_000 } };

describe("draining", () => {
	test("begins with the stop signal and ends with the service", () => {
		const reconciler = running();
		reconciler.recordSignal("a", term, 2000);
		expect(settle(reconciler)).toEqual([drains]);
		expect(reconciler.overview().services[0]).toMatchObject({ state: "registered", drainingUntilMs: 12_000 });
		reconciler.recordDeath("a", 3000, false);
		expect(settle(reconciler)).toEqual(["-"]);
	});

	test("begins when Compose creates a successor, but only for a routed container", () => {
		const reconciler = running();
		reconciler.recordPendingReplacement("a", 2000);
		expect(settle(reconciler)).toEqual([]);
		const services = [{ ...registration("a", 8001), drainMs: 10_000, meta: { route: "a.test" } }];
		reconciler.recordInspection(reconciler.started("a", "a", 1000), { ...response(1000), services });
		settle(reconciler);
		reconciler.recordPendingReplacement("a", 2000);
		expect(settle(reconciler)).toEqual([drains]);
	});

	test.each([
		["another signal", () => running(), 1, 2000],
		["SIGKILL", () => running(), 9, 2000],
		["one that was sent to the run before", () => running(), term, 999],
		["a service that does not want to", () => running(undefined, 0), term, 2000],
		["another container's", () => running(), term, 2000, "b"],
	])("does not begin with %s", (_, make, signal, timeMs, id = "a") => {
		const reconciler = make();
		reconciler.recordSignal(id, signal, timeMs);
		expect(settle(reconciler)).toEqual([]);
	});

	test("does not begin if the registry has no maintenance mode", () => {
		const reconciler = createHostReconciler(true, false);
		reconciler.recordInspection(reconciler.started("a", "a", 1000), response(1000, passing));
		reconciler.recordSignal("a", term, 2000);
		expect(settle(reconciler)).toEqual(["+"]);
	});

	test("keeps its time if the signal is repeated", () => {
		const reconciler = running();
		reconciler.recordSignal("a", term, 2000);
		reconciler.recordSignal("a", term, 5000);
		expect(settle(reconciler)).toEqual([drains]);
	});

	test("ends with a restart, also if the entry was never removed", () => {
		const reconciler = running();
		reconciler.recordSignal("a", term, 2000);
		settle(reconciler);
		reconciler.recordDeath("a", 3000, false);
		reconciler.recordInspection(reconciler.started("a", "a", 3001), response(3001));
		expect(settle(reconciler)).toEqual(["+", { drain: "ended" }]);
	});

	test("ends with a restart whose event was lost", () => {
		const reconciler = running();
		reconciler.recordSignal("a", term, 2000);
		settle(reconciler);
		const listed = [{ id: "a", name: "a", state: "running" as const, digest: "other" }];
		for (const inspection of reconciler.dockerListed(reconciler.beginListing(), listed, { missedEvents: true })) {
			reconciler.recordInspection(inspection, response(4000));
		}
		expect(settle(reconciler)).toEqual([{ drain: "ended" }]);
	});

	test("does not end with a delayed start event of the same run", () => {
		const reconciler = running();
		reconciler.recordSignal("a", term, 2000);
		settle(reconciler);
		reconciler.recordInspection(reconciler.started("a", "a", 1000), response(1000));
		expect(settle(reconciler)).toEqual(["+", drains]);
	});

	test("ends if the container continues to run", () => {
		const reconciler = running();
		reconciler.recordSignal("a", term, 2000);
		settle(reconciler);
		expect(reconciler.endOverdueDrains(71_999, 60_000)).toEqual([]);
		expect(reconciler.endOverdueDrains(72_000, 60_000)).toEqual(["a"]);
		expect(settle(reconciler)).toEqual([{ drain: "ended" }]);
		expect(reconciler.endOverdueDrains(99_999, 60_000)).toEqual([]);
	});

	test("is repeated if the registry has lost it, and ended if it comes from an earlier run", () => {
		const reconciler = running();
		const list = (draining: readonly string[]) =>
			reconciler.registryListed(
				reconciler.beginListing(),
				[toRegistryEntry(registration("a", 8001))],
				new Set(draining),
			);
		list(["host:a:80"]);
		expect(settle(reconciler)).toEqual([{ drain: "ended" }]);
		reconciler.recordSignal("a", term, 2000);
		settle(reconciler);
		list(["host:a:80"]);
		expect(settle(reconciler)).toEqual([]);
		list([]);
		expect(settle(reconciler)).toEqual([drains]);
	});

	test("is repeated after the registry was unreachable, but not after it refused", () => {
		const reconciler = running();
		reconciler.recordSignal("a", term, 2000);
		const [away] = reconciler.plan(1);
		if (away !== undefined) reconciler.recordOutcome(away, "unreachable");
		expect(settle(reconciler, "refused")).toEqual([drains]);
		expect(settle(reconciler)).toEqual([]);
	});
});

describe("SIGKILL", () => {
	test.each([
		["removes the service", "a", 2000, ["-"]],
		["is ignored if it was sent to the run before", "a", 999, []],
		["is ignored if it was sent to another container", "b", 2000, []],
	])("%s", (_, id, timeMs, operations) => {
		const reconciler = running();
		reconciler.recordKill(id, timeMs);
		expect(settle(reconciler)).toEqual(operations);
	});

	test("leaves the service that a failed container has kept", () => {
		const reconciler = running();
		reconciler.recordDeath("a", 2000, true);
		reconciler.recordKill("a", 3000);
		expect(settle(reconciler)).toEqual([]);
	});

	test.each([
		["stays in effect while Docker shows the same run", 1000, []],
		["ends with a restart whose events were lost", 4000, ["+"]],
	])("%s", (_, startedAtMs, operations) => {
		const reconciler = running();
		reconciler.recordKill("a", 2000);
		settle(reconciler);

		const listed = [{ id: "a", name: "a", state: "running" as const, digest: "other" }];
		const inspections = reconciler.dockerListed(reconciler.beginListing(), listed, { missedEvents: true });
		for (const inspection of inspections) reconciler.recordInspection(inspection, response(startedAtMs));
		expect([inspections.length, settle(reconciler)]).toEqual([1, operations]);
	});
});

describe("the exit of a network's owner", () => {
	test("removes the service until a listing has inspected it, whatever an earlier inspection has seen", () => {
		const reconciler = running();
		const earlier = reconciler.changed("a");
		reconciler.recordNetworkLoss("a", 2000);
		if (earlier !== undefined) reconciler.recordInspection(earlier, response(1000));
		expect(settle(reconciler)).toEqual(["-"]);

		const listed = [{ id: "a", name: "a", state: "running" as const, digest: "same" }];
		for (const inspection of reconciler.dockerListed(reconciler.beginListing(), listed, { missedEvents: false }))
			reconciler.recordInspection(inspection, response(1000));
		expect(settle(reconciler)).toEqual(["+"]);
	});

	test("does not affect a container that has started since", () => {
		const reconciler = running();
		reconciler.recordNetworkLoss("a", 999);
		expect(settle(reconciler)).toEqual([]);
	});
});

describe("health", () => {
	const inspected = (reconciler: Reconciler, health: ServiceHealth) => {
		const inspection = reconciler.changed("a");
		if (inspection !== undefined) reconciler.recordInspection(inspection, response(1000, health));
	};

	test("is written with the registration and after changes, without registering again", () => {
		const reconciler = createHostReconciler(true, true);
		reconciler.recordInspection(reconciler.started("a", "a", 1000), response(1000, critical));
		expect(settle(reconciler)).toEqual(["+", { health: critical }]);
		inspected(reconciler, passing);
		expect(settle(reconciler)).toEqual([{ health: passing }]);
		inspected(reconciler, passing);
		expect(settle(reconciler)).toEqual([]);
	});

	test("is repeated so that the check does not expire", () => {
		const reconciler = running(passing);
		reconciler.refreshConditions();
		expect(settle(reconciler)).toEqual([{ health: passing }]);
		expect(settle(reconciler)).toEqual([]);
	});

	test("is written again after the registry has lost the service", () => {
		const reconciler = running(passing);
		reconciler.registryListed(reconciler.beginListing(), [], new Set());
		expect(settle(reconciler)).toEqual(["+", { health: passing }]);
	});

	test("can change together with draining", () => {
		const reconciler = running(passing);
		reconciler.recordSignal("a", term, 2000);
		inspected(reconciler, critical);
		expect(settle(reconciler)).toEqual([{ ...drains, health: critical }]);
	});

	test("changes of unknown containers cause no inspection", () => {
		expect(running().changed("b")).toBeUndefined();
	});
});
