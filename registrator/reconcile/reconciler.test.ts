import { describe, expect, test } from "vitest";
import { createHostReconciler, registration, toRegistryEntry } from "./testing/registrations.ts";
import type { Inspection, Operation, Reconciler } from "./types.ts";

/** Returns `+id@port` for a registration and `-id` for a removal. */
function text(operation: Operation): string {
	switch (operation.kind) {
		case "register":
			return `+${operation.service.id}@${operation.service.port}`;
		case "deregister":
			return `-${operation.entry.id}`;
		case "condition":
			return `?${operation.entry.id}${operation.isRepeat ? " again" : ""} ${JSON.stringify(operation.change)}`;
	}
}

/** Plans and finishes all operations, and returns them as text. */
function settle(reconciler: Reconciler): string[] {
	const operations = reconciler.plan(100);
	for (const operation of operations) reconciler.recordOutcome(operation, "done");
	return operations.map(text);
}

function start(reconciler: Reconciler, name: string, timeMs: number, port: number, id?: string) {
	const inspection = reconciler.started(name, name, timeMs);
	reconciler.recordInspection(inspection, { name, startedAtMs: timeMs, services: [registration(name, port, id)] });
}

const running = (name: string, digest = "") => ({ id: name, name, state: "running" as const, digest });

describe.each([true, false])("repair %s", (repair) => {
	test("a start registers, and a die event removes", () => {
		const reconciler = createHostReconciler(repair);
		start(reconciler, "a", 1, 8001);
		expect(settle(reconciler)).toEqual(["+host:a:80@8001"]);
		expect(settle(reconciler)).toEqual([]);
		reconciler.recordDeath("a", 2, false);
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
	});

	test("a restart registers again, also if nothing has changed", () => {
		const reconciler = createHostReconciler(repair);
		start(reconciler, "a", 1, 8001);
		settle(reconciler);
		reconciler.recordDeath("a", 2, false);
		start(reconciler, "a", 3, 8001);
		expect(settle(reconciler)).toEqual(["+host:a:80@8001"]);
	});

	test("ignores the result of an inspection after a newer event", () => {
		const reconciler = createHostReconciler(repair);
		const inspection = reconciler.started("a", "a", 1);
		reconciler.recordDeath("a", 2, false);
		reconciler.recordInspection(inspection, { name: "a", startedAtMs: 1, services: [registration("a", 8001)] });
		expect(settle(reconciler)).toEqual([]);
	});

	test("ignores a delayed die event of the previous run", () => {
		const reconciler = createHostReconciler(repair);
		start(reconciler, "a", 5, 8001);
		settle(reconciler);
		reconciler.recordDeath("a", 4, false);
		expect(settle(reconciler)).toEqual([]);
	});

	test("each entry has at most one operation in progress", () => {
		const reconciler = createHostReconciler(repair);
		start(reconciler, "a", 1, 8001);
		const [register] = reconciler.plan(100);
		reconciler.recordDeath("a", 2, false);
		expect(reconciler.plan(100)).toEqual([]);
		reconciler.recordOutcome(register as Operation, "done");
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
	});

	test("repeats refused operations only after forgetRefusals", () => {
		const reconciler = createHostReconciler(repair);
		start(reconciler, "a", 1, 8001);
		reconciler.recordOutcome(reconciler.plan(1)[0] as Operation, "refused");
		expect(reconciler.plan(1)).toEqual([]);
		reconciler.clearRejections();
		expect(settle(reconciler)).toEqual(["+host:a:80@8001"]);
	});

	test("of two containers with the same ID the last one is registered, and the other one replaces it", () => {
		const reconciler = createHostReconciler(repair);
		start(reconciler, "a", 1, 8001, "x");
		start(reconciler, "b", 2, 8002, "x");
		expect(settle(reconciler)).toEqual(["+x@8002"]);
		reconciler.recordDeath("b", 3, false);
		expect(settle(reconciler)).toEqual(["+x@8001"]);
	});

	test("a plan has at most the requested number of operations", () => {
		const reconciler = createHostReconciler(repair);
		for (const name of ["a", "b", "c"]) start(reconciler, name, 1, 8001);
		expect(reconciler.plan(2)).toHaveLength(2);
		expect(reconciler.plan(2)).toHaveLength(1);
	});

	test("registerAgain", () => {
		const reconciler = createHostReconciler(repair);
		start(reconciler, "a", 1, 8001);
		settle(reconciler);
		reconciler.registerAgain();
		expect(settle(reconciler)).toEqual(["+host:a:80@8001"]);
	});
});

describe("with repair", () => {
	test("a listing finds lost events", () => {
		const reconciler = createHostReconciler(true);
		start(reconciler, "a", 1, 8001);
		settle(reconciler);
		const inspections = reconciler.dockerListed(reconciler.beginListing(), [running("b")], { missedEvents: true });
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
		for (const inspection of inspections) {
			reconciler.recordInspection(inspection, { name: "b", startedAtMs: 1, services: [registration("b", 8002)] });
		}
		expect(settle(reconciler)).toEqual(["+host:b:80@8002"]);
	});

	test("ignores a listing for containers with a newer event", () => {
		const reconciler = createHostReconciler(true);
		start(reconciler, "gone", 1, 8001);
		settle(reconciler);
		const generation = reconciler.beginListing();
		start(reconciler, "new", 2, 8002);
		reconciler.recordDeath("gone", 3, false);
		settle(reconciler);
		const [question] = reconciler.dockerListed(generation, [running("gone")], { missedEvents: false });
		expect(question?.containerId).toBe("gone");
		reconciler.recordInspection(question as NonNullable<typeof question>, undefined);
		expect(settle(reconciler)).toEqual([]);
		expect(reconciler.overview().services.map(({ id }) => id)).toEqual(["host:new:80"]);
	});

	test("a changed digest causes an inspection", () => {
		const reconciler = createHostReconciler(true);
		const list = (digest: string) =>
			reconciler.dockerListed(reconciler.beginListing(), [running("a", digest)], { missedEvents: false });
		for (const inspection of list("1")) {
			reconciler.recordInspection(inspection, { name: "a", startedAtMs: 1, services: [registration("a", 8001)] });
		}
		expect(list("1")).toEqual([]);
		expect(list("2")).toHaveLength(1);
	});

	test("corrects the registry, and keeps entries of others", () => {
		const reconciler = createHostReconciler(true);
		start(reconciler, "a", 1, 8001);
		start(reconciler, "b", 1, 8002);
		settle(reconciler);
		reconciler.dockerListed(reconciler.beginListing(), [running("a"), running("b")], { missedEvents: false });
		reconciler.registryListed(reconciler.beginListing(), [
			toRegistryEntry(registration("a", 9)),
			toRegistryEntry(registration("left", 80)),
			toRegistryEntry(registration("other", 80, "otherhost:other:80")),
			toRegistryEntry(registration("plain", 80, "plain-id")),
		]);
		expect(settle(reconciler)).toEqual(["+host:a:80@8001", "+host:b:80@8002"]);
		expect(settle(reconciler)).toEqual(["-host:left:80"]);
	});

	test("removes nothing before Docker was listed, or while the container is being inspected", () => {
		const reconciler = createHostReconciler(true);
		const list = () => reconciler.registryListed(reconciler.beginListing(), [toRegistryEntry(registration("a", 8001))]);
		list();
		expect(settle(reconciler)).toEqual([]);
		const [question] = reconciler.dockerListed(reconciler.beginListing(), [running("a")], { missedEvents: true });
		list();
		expect(settle(reconciler)).toEqual([]);
		reconciler.recordInspection(question as NonNullable<typeof question>, { name: "a", startedAtMs: 1, services: [] });
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
	});

	test("leaves an entry alone that returns after each removal, because it belongs to another registrator", () => {
		const reconciler = createHostReconciler(true);
		reconciler.dockerListed(reconciler.beginListing(), [], { missedEvents: true });
		const list = () => reconciler.registryListed(reconciler.beginListing(), [toRegistryEntry(registration("a", 1))]);
		for (let round = 0; round < 2; round++) {
			expect(list()).toEqual([]);
			expect(settle(reconciler)).toEqual(["-host:a:80"]);
		}
		expect(list().map(({ id }) => id)).toEqual(["host:a:80"]);
		expect(list()).toEqual([]);
		expect(settle(reconciler)).toEqual([]);
		start(reconciler, "a", 1, 8001);
		expect(settle(reconciler)).toEqual(["+host:a:80@8001"]);
	});

	test("removes entries that may have been registered", () => {
		const reconciler = createHostReconciler(true);
		start(reconciler, "a", 1, 8001);
		reconciler.recordOutcome(reconciler.plan(1)[0] as Operation, "unreachable");
		reconciler.recordDeath("a", 2, false);
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
	});

	test("a failed container keeps its services until Docker removes it", () => {
		const reconciler = createHostReconciler(true);
		start(reconciler, "a", 1, 8001);
		settle(reconciler);
		reconciler.recordDeath("a", 2, true);
		expect(settle(reconciler)).toEqual([]);
		reconciler.recordRemoval("a");
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
	});

	test("also after a restart of the registrator", () => {
		const reconciler = createHostReconciler(true);
		const kept = { id: "a", name: "a", state: "kept" as const, digest: "" };
		reconciler.dockerListed(reconciler.beginListing(), [kept], { missedEvents: true });
		reconciler.registryListed(reconciler.beginListing(), [toRegistryEntry(registration("a", 8001))]);
		expect(settle(reconciler)).toEqual([]);
		reconciler.dockerListed(reconciler.beginListing(), [], { missedEvents: false });
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
	});
});

describe("without repair", () => {
	test("forgets the services of a failed container", () => {
		const reconciler = createHostReconciler(false);
		start(reconciler, "a", 1, 8001);
		settle(reconciler);
		reconciler.recordDeath("a", 2, true);
		reconciler.recordRemoval("a");
		expect(settle(reconciler)).toEqual([]);
		start(reconciler, "a", 3, 8001);
		expect(settle(reconciler)).toEqual(["+host:a:80@8001"]);
	});

	test("cleanup removes our entries without a container of this name that has the service", () => {
		const reconciler = createHostReconciler(false);
		start(reconciler, "a", 1, 8001);
		reconciler.dockerListed(reconciler.beginListing(), [running("a")], { missedEvents: false });
		settle(reconciler);
		reconciler.removeDangling([
			toRegistryEntry(registration("a", 8001)),
			{ ...toRegistryEntry(registration("a", 1, "host:a:81")), name: "other" },
			toRegistryEntry(registration("a", 1, "host:a:82")),
			toRegistryEntry(registration("gone", 1)),
			toRegistryEntry(registration("gone", 1, "otherhost:gone:80")),
		]);
		expect(settle(reconciler)).toEqual(["-host:a:81", "-host:gone:80"]);
	});
});

describe("a renamed container", () => {
	function rename(reconciler: Reconciler, name: string) {
		const response = { name, startedAtMs: 1, services: [registration(name, 8001)] };
		reconciler.recordInspection(reconciler.changed("a") as Inspection, response);
	}

	function renamed(): Reconciler {
		const reconciler = createHostReconciler(true);
		start(reconciler, "a", 1, 8001);
		settle(reconciler);
		rename(reconciler, "b");
		return reconciler;
	}

	test("keeps its old ID until the new one is confirmed", () => {
		const reconciler = renamed();
		const operations = reconciler.plan(100);
		expect(operations).toMatchObject([{ kind: "register", predecessor: { id: "host:a:80" } }]);
		expect(reconciler.plan(100)).toEqual([]);

		reconciler.recordOutcome(operations[0] as Operation, "unreachable");
		expect([settle(reconciler), settle(reconciler)]).toEqual([["+host:b:80@8001"], ["-host:a:80"]]);
	});

	test("keeps an ID if it is renamed back during the removal", () => {
		const reconciler = renamed();
		settle(reconciler);
		const [removal] = reconciler.plan(100);
		rename(reconciler, "a");
		expect(reconciler.plan(100)).toEqual([]);

		reconciler.recordOutcome(removal as Operation, "done");
		expect([settle(reconciler), settle(reconciler)]).toEqual([["+host:a:80@8001"], ["-host:b:80"]]);
	});

	test("keeps an ID if it was renamed while no registrator ran", () => {
		const reconciler = createHostReconciler(true);
		reconciler.dockerListed(reconciler.beginListing(), [], { missedEvents: false });
		start(reconciler, "b", 1, 8001);
		reconciler.registryListed(reconciler.beginListing(), [toRegistryEntry(registration("a", 8001))]);
		expect([settle(reconciler), settle(reconciler)]).toEqual([["+host:b:80@8001"], ["-host:a:80"]]);
	});

	test.each(["exits", "is refused"])("loses its old ID if it %s", (event) => {
		const reconciler = renamed();
		const [register] = reconciler.plan(1);
		if (event === "exits") reconciler.recordDeath("a", 2, false);
		else reconciler.recordOutcome(register as Operation, "refused");
		expect(settle(reconciler)).toEqual(["-host:a:80"]);
	});

	test("is not confused with a new container at the same address", () => {
		const reconciler = createHostReconciler(true);
		start(reconciler, "a", 1, 8001);
		settle(reconciler);
		reconciler.recordDeath("a", 2, false);
		start(reconciler, "b", 3, 8001);
		expect(reconciler.plan(100)).toMatchObject([{ kind: "register", predecessor: undefined }, { kind: "deregister" }]);
	});
});

test("a service is registered again when its hidden address changes, because its checks use that address", () => {
	const reconciler = createHostReconciler(true);
	const listAt = (address: string, digest: string) => {
		const services = [{ ...registration("a", 0), local: { address, port: 80 } }];
		for (const inspection of reconciler.dockerListed(reconciler.beginListing(), [running("a", digest)], {
			missedEvents: false,
		}))
			reconciler.recordInspection(inspection, { name: "a", startedAtMs: 1, services });
		return settle(reconciler);
	};

	expect(listAt("172.17.0.2", "first")).toEqual(["+host:a:80@0"]);
	expect(listAt("172.18.0.2", "second")).toEqual(["+host:a:80@0"]);
	expect(listAt("172.18.0.2", "third")).toEqual([]);
});
