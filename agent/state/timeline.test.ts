import { describe, expect, it } from "vitest";
import type { KvWrite, Registration, WriteOrigin } from "./index.ts";
import { StateStore } from "./index.ts";
import { checkContent, registration, serviceContent } from "./testing/records.ts";
import { timelineAgeMaxMs, timelineChangesMax } from "./timeline.ts";

const minuteMs = 60_000;
const at = (minute: number, author = ""): WriteOrigin => ({ timeMs: 1e12 + minute * minuteMs, author });

/** Returns a store, and functions that write to it at a given minute. */
function start() {
	const store = new StateStore({ wakeSlices: () => undefined, hashSecret: String });
	let index = 10;
	const register = (minute: number, node: string, fields: Partial<Registration> = {}) =>
		store.register(++index, registration(node, fields), at(minute));
	const status = (minute: number, value: string, output = "") =>
		register(minute, "n1", {
			checks: [checkContent("web-http", { status: value as "passing", output, serviceId: "web-1" })],
		});
	const kv = (minute: number, write: KvWrite, author = "") => store.kvWrite(++index, write, at(minute, author));
	const set = (minute: number, key: string, text: string, author = "") =>
		kv(minute, { operation: "set", key, value: new TextEncoder().encode(text), flags: 0n }, author);
	const read = (question = {}) => store.timeline({ limit: 100, ...question }).value.changes;
	const web = serviceContent("web", { id: "web-1", address: "10.0.0.1", port: 80, tags: ["http"] });

	register(0, "n1", { service: web, checks: [checkContent("web-http", { status: "critical", serviceId: "web-1" })] });
	return { store, register, status, set, kv, read, web };
}

/** Returns the parts of a change that say what happened. */
const brief = ({ kind, before, after }: { kind: string; before?: unknown; after?: unknown }) => [kind, before, after];

describe("the timeline", () => {
	it("lists changes of status with time and the first line of the output, but not of the output alone", () => {
		const { status, read, store } = start();
		status(1, "passing", "ok");
		status(2, "passing", "still ok");
		status(3, "critical", "\nHTTP 503\nmore");
		expect(read().map(brief)).toEqual([
			["check", "passing", "critical"],
			["check", "critical", "passing"],
			["service", undefined, "10.0.0.1:80 http"],
			["node", undefined, "10.0.0.1"],
		]);
		expect(read()[0]).toMatchObject({ output: "HTTP 503", timeMs: at(3).timeMs, serviceName: "web", node: "n1" });
		expect([store.lastChangedMs("service", "WEB"), store.lastChangedMs("node", "n1")]).toEqual([
			at(3).timeMs,
			at(0).timeMs,
		]);
	});

	it("records the values and authors of keys, and one entry for a whole directory", () => {
		const { store, set, kv, read } = start();
		store.setKvHistoryRules([{ prefix: "app/", revisionsMax: 5 }]);
		set(1, "app/port", "80", "anna");
		set(2, "app/port", "8080", "ben");
		set(2, "other", "1");
		expect(read({ kinds: ["key"] }).map(({ after, before, author }) => [before, after, author])).toEqual([
			[undefined, null, undefined],
			["80", "8080", "ben"],
			[undefined, "80", "anna"],
		]);
		for (let key = 0; key < 30; key++) set(3, `app/many/${key}`, "x");
		kv(4, { operation: "delete-tree", prefix: "app/m" });
		expect(read({ key: "app/many/7", limit: 1 })).toMatchObject([{ key: "app/many/*", changes: 30, before: null }]);
	});

	it("selects by service, node, prefix, kind and time, and continues after the last entry", () => {
		const { register, status, set, read, store } = start();
		status(1, "passing");
		set(2, "a", "1");
		register(3, "n2", { checks: [checkContent("serfHealth")] });
		register(4, "n1", { checks: [checkContent("serfHealth", { status: "critical" })] });
		expect(read({ service: "WEB" }).map(({ kind }) => kind)).toEqual(["check", "check", "service", "node"]);
		expect(read({ node: "N2" }).map(({ node }) => node)).toEqual(["n2"]);
		expect(read({ key: "b" })).toEqual([]);
		expect(read({ kinds: ["key", "node"], sinceMs: at(1).timeMs }).map(({ kind }) => kind)).toEqual(["node", "key"]);
		const page = store.timeline({ limit: 2 }).value;
		const [index, order] = (page.next ?? "").split(".").map(Number);
		const rest = read({ before: { index, order } });
		expect([...page.changes, ...rest]).toEqual(read());
	});

	it("keeps the last checks of a removed instance, and the earlier changes of its node", () => {
		const { store, register, status, read } = start();
		register(1, "n1", { checks: [checkContent("serfHealth", { status: "critical" })] });
		status(2, "passing");
		store.deregister(100, { node: "n1" }, at(3));

		expect(read({ service: "web" }).map(({ kind, checkId, checks }) => [kind, checkId ?? checks])).toEqual([
			["service", { serfHealth: "critical", "web-http": "passing" }],
			["check", "web-http"],
			["check", "serfHealth"],
			["service", undefined],
			["node", undefined],
		]);
		expect(read({ kinds: ["node"] })[0]?.checks).toEqual({ serfHealth: "critical" });
	});

	it.each([
		["with its node", {}, undefined],
		["alone", { serviceId: "web-1" }, true],
	])("says whether an instance on a failed node was removed %s", (_, target, isDeregistered) => {
		const { store, register, read } = start();
		register(1, "n1", { checks: [checkContent("serfHealth", { status: "critical" })] });
		store.deregister(100, { node: "n1", ...target }, at(2));

		const [removal] = read({ kinds: ["service"] });
		expect([removal?.after, removal?.isDeregistered]).toEqual([undefined, isDeregistered]);
	});

	it("has one entry for a check that changes all the time", () => {
		const { status, read } = start();
		for (let change = 1; change <= 30; change++) status(change / 10, change % 2 === 1 ? "passing" : "critical");
		const [flapping, ...others] = read({ kinds: ["check"] });
		expect(others).toEqual([]);
		expect(flapping).toMatchObject({ changes: 30, before: "critical", after: "critical", firstMs: at(0.1).timeMs });
		status(20, "passing");
		expect(read({ kinds: ["check"] }).map(({ changes }) => changes)).toEqual([undefined, 30]);
	});

	it("leaves out writes that failed or have no time", () => {
		const { store, read } = start();
		const before = read();
		const unknown = { serviceId: "none" };
		expect(() => store.register(90, registration("n3", { checks: [checkContent("c", unknown)] }), at(1))).toThrow();

		store.txn(
			91,
			[
				{ kind: "kv", verb: "set", key: "a", value: new Uint8Array(), flags: 0n, index: 0, session: "" },
				{ kind: "kv", verb: "odd", key: "a", value: new Uint8Array(), flags: 0n, index: 0, session: "" },
			],
			at(1),
		);
		store.register(92, registration("n4"));

		expect(read()).toEqual(before);
	});

	it("forgets the oldest changes, and says since when it is complete", () => {
		const { set, read, store } = start();
		for (let key = 0; key < timelineChangesMax; key++) set(1, `k${key}`, "x");
		expect(store.timeline({ limit: 30_000 }).value).toMatchObject({ sinceMs: at(0).timeMs });
		expect(read({ limit: 30_000 }).length).toBe(timelineChangesMax);
		set(2 + timelineAgeMaxMs / minuteMs, "late", "x");
		expect(read().map(({ key }) => key)).toEqual(["late"]);
		expect(store.timeline({ limit: 1 }).value.sinceMs).toBe(at(1).timeMs);
	});

	it("lists the balancers' own keys only on request, unless a write has a note", () => {
		const { store, set, read } = start();
		set(1, "disco/routes/state/owners/a.test", "a");
		set(1, "disco/routes/users/staff", "ada:x");
		const key = "disco/routes/state/deploy/shop/result";
		store.kvWrite(90, { operation: "set", key, value: new Uint8Array(), flags: 0n }, { ...at(2), note: "deployed" });

		expect(read({ kinds: ["key"] }).map((change) => change.key)).toEqual([key, "disco/routes/users/staff"]);
		expect(read({ key: "disco/routes/state/owners/" })).toHaveLength(1);
	});

	it("lists the same leader again only with a note", () => {
		const { store } = start();
		store.leaderChanged(1, "s1", at(1));
		store.leaderChanged(2, "s1", at(2));
		store.leaderChanged(3, "s1", { ...at(3), note: "gap" });

		const { changes } = store.timeline({ limit: 10, kinds: ["leader"] }).value;
		expect(changes.map(({ index, before, note }) => [index, before, note])).toEqual([
			[3, undefined, "gap"],
			[1, undefined, undefined],
		]);
	});

	it("survives a snapshot", () => {
		const { store, status, set, read } = start();
		for (let change = 1; change <= 25; change++) status(change / 10, change % 2 === 1 ? "passing" : "critical");
		for (let key = 0; key < 600; key++) set(3, `k${key}`, "x");
		store.leaderChanged(900, "s1", at(4));
		const other = new StateStore({ wakeSlices: () => undefined, hashSecret: String });
		const restore = other.restore();
		for (const record of store.snapshot().records) restore.add(JSON.parse(JSON.stringify(record, withoutBigints)));
		restore.finish();
		expect(other.timeline({ limit: 1000 }).value).toEqual(store.timeline({ limit: 1000 }).value);
		expect(other.recordedLeader()).toBe("s1");
		expect(other.lastChangedMs("service", "web")).toBe(at(2.5).timeMs);
		expect(read({ kinds: ["leader"] }).length).toBe(1);
	});
});

function withoutBigints(_: string, value: unknown): unknown {
	return typeof value === "bigint" ? Number(value) : value;
}
