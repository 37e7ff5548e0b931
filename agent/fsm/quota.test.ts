import { expect, it } from "vitest";
import { DiscoError } from "../../lib/errors.ts";
import { type CheckContent, type Registration, type ServiceContent, StateStore } from "../state/index.ts";
import { type Command, decodeCommand, encodeCommand } from "./command.ts";
import { measureSnapshot } from "./growth.ts";
import { StateQuota } from "./quota.ts";
import { createStateMachine } from "./state-machine.ts";

function open(quotaBytes: number, barrier: () => Promise<unknown> = async () => {}) {
	const store = new StateStore({ wakeSlices: (slice) => void setImmediate(slice), hashSecret: String });
	const machine = createStateMachine(store);
	const limit = { bytes: quotaBytes };
	let index = 0;
	const propose = async (command: Command) => {
		await Promise.resolve();
		return machine.apply(++index, encodeCommand(command));
	};
	const onFailed = (error: unknown) => expect.unreachable(String(error));
	const quota = new StateQuota({ store, bytesMax: () => limit.bytes, propose, onFailed, barrier });
	return { store, machine, quota, limit, propose, write: (command: Command) => quota.admit(command, propose) };
}

const set = (key: string, length = 1_000): Command => ({
	kind: "kv",
	write: { operation: "set", key, value: new Uint8Array(length), flags: 0n },
});
const deleteTree = (prefix: string): Command => ({ kind: "kv", write: { operation: "delete-tree", prefix } });
const operation = (verb: string, key: string) =>
	({ kind: "kv", verb, key, value: new Uint8Array(100), flags: 0n, index: 99, session: "" }) as const;
const service: ServiceContent = {
	id: "api",
	service: "api",
	kind: "",
	tags: ["a"],
	address: "",
	taggedAddresses: null,
	meta: null,
	port: 80,
	weights: { passing: 1, warning: 1 },
	enableTagOverride: false,
};
const check: CheckContent = {
	checkId: "http",
	name: "http",
	status: "passing",
	notes: "",
	output: "",
	serviceId: "api",
	serviceName: "",
	serviceTags: null,
	type: "http",
	interval: "",
	timeout: "",
	exposedPort: 0,
	definition: {},
};
const register = (more: Partial<Registration>): Command => ({
	kind: "register",
	registration: {
		node: "n",
		id: "",
		address: "10.0.0.1",
		datacenter: "dc1",
		taggedAddresses: null,
		meta: null,
		skipNodeUpdate: false,
		checks: [],
		...more,
	},
});
const full = { code: "STATE_FULL", message: expect.stringContaining("limits.state_max_bytes") };

it("refuses only what grows a full state", async () => {
	const { store, quota, limit, write } = open(1e6);
	await write(register({ service, checks: [check] }));
	await write(set("a", 100_000));
	limit.bytes = store.sizeBytes;

	for (const command of [
		set("b", 0),
		set("a", 100_001),
		{ kind: "txn", operations: [operation("set", "b")] } as const,
		register({ service: { ...service, id: "other" } }),
		register({ service: { ...service, tags: ["a", "b"] } }),
		register({ checks: [{ ...check, checkId: "other" }] }),
		register({ checks: [{ ...check, output: "x".repeat(10_000) }] }),
	])
		await expect(write(command)).rejects.toMatchObject(full);

	expect(quota.usedShare).toBe(1);
	for (const command of [
		register({ service, checks: [{ ...check, status: "critical", output: "x".repeat(4_096) }] }),
		register({ node: "new server", checks: [{ ...check, checkId: "serfHealth", serviceId: "" }] }),
		set("a", 100_000),
		{ kind: "txn", operations: [operation("delete", "a")] } as const,
		set("b"),
	])
		expect(await write(command)).toMatchObject({ ok: true, value: true });

	expect(quota.usedShare).toBeLessThan(0.7);
});

it("counts writes that are not applied yet", async () => {
	const { store, write } = open(10_000);
	const results = await Promise.allSettled(Array.from({ length: 20 }, (_, at) => write(set(`k${at}`))));
	expect(results.filter(({ status }) => status === "fulfilled")).toHaveLength(6);
	expect(store.sizeBytes).toBeLessThanOrEqual(10_000);
});

const undecided = () => Promise.reject(new DiscoError("LOG_FULL", "the write may be applied later"));

it("counts a write that failed on a full disk and is applied later", async () => {
	const { quota, write, propose } = open(10_000, (): Promise<unknown> => propose(set("a", 6_000)));
	await expect(quota.admit(set("a", 6_000), undecided)).rejects.toMatchObject({ code: "LOG_FULL" });
	await expect(write(set("b", 6_000))).rejects.toMatchObject(full);
});

it("does not count such a write twice when the disk has space again", async () => {
	const { quota, write, propose } = open(10_000);
	await expect(quota.admit(set("a", 6_000), undecided)).rejects.toMatchObject({ code: "LOG_FULL" });
	await propose(set("a", 6_000));
	expect(await write(set("b"))).toMatchObject({ ok: true });
});

it("has the same size after a failed transaction and after a snapshot", async () => {
	const { store, machine, write } = open(1e6);
	await write(register({ service, checks: [check] }));
	await write(set("ключ"));
	const before = store.sizeBytes;
	await write({ kind: "txn", operations: [operation("set", "b"), operation("delete", "ключ"), operation("cas", "c")] });
	expect([store.sizeBytes, await measureSnapshot(machine.snapshot())]).toEqual([before, before]);
	const other = open(1);
	await other.machine.restore(machine.snapshot());
	expect(other.store.sizeBytes).toBe(before);
	await expect(open(1_000).quota.admitSnapshot(machine.snapshot())).rejects.toMatchObject(full);
	await write(deleteTree(""));
	await write({ kind: "deregister", deregistration: { node: "n" } });
	expect(store.sizeBytes).toBe(0);
});

it("accepts a write immediately after a large recursive delete", async () => {
	const { store, limit, write } = open(1e9);
	for (let at = 0; at < 20_000; at++)
		store.kvWrite(0, { operation: "set", key: `k${at}`, value: new Uint8Array(), flags: 0n });
	limit.bytes = store.sizeBytes;
	await write(deleteTree("k"));
	expect(await write(set("a", limit.bytes - 1_000))).toMatchObject({ ok: true });
});

it("forgets the oldest revisions and tombstones when they need more than a quarter of the quota", async () => {
	const { store, write } = open(100_000);
	await write({ kind: "kv-history-rules", rules: [{ prefix: "", revisionsMax: 10 }] });
	for (let at = 0; at < 200; at++) {
		await write(set(`${at}/${"n".repeat(1_000)}`));
		await write(deleteTree(`${at}/`));
	}
	await new Promise((resolve) => setImmediate(resolve));
	expect(store.historyBytes).toBeLessThanOrEqual(25_000);
	expect(store.historyCounts().revisions).toBeGreaterThan(0);
	expect(store.kvHistoryRules()).toHaveLength(1);
});

it("adds the numbers to forget behind a command that 0.2.0 knows", () => {
	const plain = encodeCommand({ kind: "kv-history-rules", rules: [] });
	const command = { kind: "kv-history-rules", rules: [], kept: { revisions: 1, tombstones: 2 } } as const;
	expect(encodeCommand(command).subarray(0, plain.length)).toEqual(plain);
	expect(decodeCommand(encodeCommand(command))).toEqual(command);
});
