import { inspect } from "node:util";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { withoutPause } from "../../../lib/async/steps.ts";
import { StateStore, WatchSet } from "../../state/index.ts";
import { type Stamp, Versions } from "./versions.ts";

const meta = { id: "", datacenter: "dc1", taggedAddresses: {}, meta: {}, skipNodeUpdate: false };

describe("versions", () => {
	let store: StateStore;
	let versions: Versions;
	let index = 0;
	function begin(): void {
		store = new StateStore({ wakeSlices: () => {}, hashSecret: String });
		versions = new Versions(store);
	}
	beforeEach(begin);

	const set = (key: string, value = "") =>
		store.kvWrite(++index, { operation: "set", key, value: Buffer.from(value), flags: 0n });
	const register = (name: string, service: string, checks: readonly object[] = [], address = "10.0.0.1") => {
		const entry = { node: name, address, checks: checks as never, ...meta };
		const content = { id: service, service, port: 1, tags: [], meta: {}, address: "", taggedAddresses: {} };
		store.register(++index, service === "" ? entry : { ...entry, service: content as never });
	};
	const node = (name: string, ...services: string[]) => {
		for (const service of ["", ...services]) register(name, service);
	};
	const stampOf = (read: (notes: WatchSet) => unknown): Stamp => {
		const notes = new WatchSet();
		read(notes);
		const stamp = versions.createStamp(notes, versions.currentEpoch());
		if (stamp === undefined) throw new Error("something has changed");
		return stamp;
	};

	it("invalidate a response only when something that it depends on changes", () => {
		set("a");
		node("n1", "web", "db");
		const key = stampOf((notes) => store.kvGet("a", notes));
		const web = stampOf((notes) => withoutPause(store.serviceInstances("web", notes)));
		set("b");
		expect([key, web].map((stamp) => versions.isCurrent(stamp))).toEqual([true, true]);
		set("a", "other");
		expect([key, web].map((stamp) => versions.isCurrent(stamp))).toEqual([false, true]);
		store.deregister(++index, { node: "n1", serviceId: "db" });
		expect(versions.isCurrent(web)).toBe(true);
		store.deregister(++index, { node: "n1", serviceId: "web" });
		expect(versions.isCurrent(web)).toBe(false);
	});

	it("invalidate a response that uses a table's index on any change to that table", () => {
		set("a");
		node("n1", "web");
		const reads = [
			(notes: WatchSet) => store.kvGet("none", notes),
			(notes: WatchSet) => withoutPause(store.kvList("a", notes)),
			(notes: WatchSet) => withoutPause(store.serviceInstances("none", notes)),
			(notes: WatchSet) => store.nodeChecks("n1", notes),
			(notes: WatchSet) => store.nodeServices("none", notes),
		];

		for (const read of reads) {
			const stamp = stampOf(read);
			expect(versions.isCurrent(stamp)).toBe(true);
			set("b", String(index));
			expect(versions.isCurrent(stamp)).toBe(false);
		}
	});

	const nodes = ["n1", "n2", "N1"];
	const services = ["", "web", "db"];
	const keys = ["a", "a/b", "a/c", "b"];
	const check = (serviceId: string, serviceName: string, status: string) => ({
		checkId: `${serviceId || "node"}-check`,
		name: "",
		status,
		notes: "",
		output: "",
		serviceId,
		serviceName,
		serviceTags: [],
		type: "",
		interval: "",
		timeout: "",
		exposedPort: 0,
		definition: {},
	});
	const change = fc.oneof(
		fc.tuple(fc.constantFrom(...keys), fc.string({ maxLength: 1 })).map(
			([key, value]) =>
				() =>
					set(key, value),
		),
		fc.constantFrom(...keys).map((prefix) => () => store.kvWrite(++index, { operation: "delete-tree", prefix })),
		fc
			.tuple(fc.constantFrom(...nodes), fc.constantFrom(...services), fc.constantFrom("passing", "critical", undefined))
			.map(([name, service, status]) => () => {
				const named = service === "" && status === "critical" ? "web" : service;
				register(name, service, status === undefined ? [] : [check(service, named, status)]);
			}),
		fc.constantFrom(...nodes).map((name) => () => register(name, "", [], `10.0.0.${index}`)),
		fc.tuple(fc.constantFrom(...nodes), fc.constantFrom(...services)).map(
			([name, serviceId]) =>
				() =>
					store.deregister(++index, { node: name, ...(serviceId && { serviceId }) }),
		),
		fc.tuple(fc.constantFrom(...nodes), fc.constantFrom("web-check", "node-check")).map(
			([name, checkId]) =>
				() =>
					store.deregister(++index, { node: name, checkId }),
		),
	);
	const reads: readonly ((notes?: WatchSet) => unknown)[] = [
		...keys.flatMap((key) => [
			(notes?: WatchSet) => store.kvGet(key, notes),
			(notes?: WatchSet) => withoutPause(store.kvList(key, notes)),
			(notes?: WatchSet) => withoutPause(store.kvKeys(key, "/", notes)),
		]),
		...["web", "db"].flatMap((name) => [
			(notes?: WatchSet) => withoutPause(store.serviceInstances(name, notes)),
			(notes?: WatchSet) => store.serviceChecks(name, notes),
		]),
		...nodes.flatMap((name) => [
			(notes?: WatchSet) => store.nodeServices(name, notes),
			(notes?: WatchSet) => store.nodeChecks(name, notes),
		]),
		(notes) => store.nodes(notes),
		(notes) => withoutPause(store.services(notes)),
		(notes) => withoutPause(store.checksInState("critical", notes)),
	];

	it("are the same only while the whole response is, including its index", () => {
		let kept = 0;
		const shown = (read: (notes?: WatchSet) => unknown) => inspect(read(), { depth: 9 });

		fc.assert(
			fc.property(fc.array(change, { minLength: 2, maxLength: 12 }), (changes) => {
				begin();
				for (const each of changes) {
					const before = reads.map((read) => ({ stamp: stampOf(read), answer: shown(read) }));
					each();
					for (const [at, read] of reads.entries()) {
						const { stamp, answer } = before[at] as (typeof before)[number];
						if (!versions.isCurrent(stamp)) continue;
						kept++;
						expect(shown(read)).toBe(answer);
					}
				}
			}),
			{ numRuns: process.env["DISCO_EXPLORE"] === undefined ? 60 : 2_000 },
		);

		expect(kept).toBeGreaterThan(500);
	}, 600_000);

	it("are not assigned to a response if the state changed while it was computed, or if nothing was read", () => {
		set("a");
		const notes = new WatchSet();
		expect(versions.createStamp(notes, versions.currentEpoch())).toBeUndefined();
		store.kvGet("a", notes);
		set("b");
		expect(versions.createStamp(notes, versions.currentEpoch())).toBeUndefined();
	});

	it("invalidate all responses when permissions change", () => {
		set("a");
		const stamp = stampOf((notes) => store.kvGet("a", notes));
		expect(versions.isCurrent(stamp)).toBe(true);
		versions.startNewEpoch();
		expect(versions.isCurrent(stamp)).toBe(false);
		const next = stampOf((notes) => store.kvGet("a", notes));
		versions.onStoreChange("table", "aclTokens");
		expect(versions.isCurrent(next)).toBe(false);
	});
});
