import { describe, expect, it } from "vitest";
import type { KvChange, ServerPool } from "../endpoints/index.ts";
import { createSigner } from "../enrollment/identity/index.ts";
import { ServerIdentity } from "../enrollment/server/testing/server-identity.ts";
import { createStateMachine, decodeCommand, encodeCommand } from "../fsm/index.ts";
import { convertToConsulArchive } from "../snapshot/consul/consul-archive.ts";
import type { EnrollmentContent, KvWrite, TxnOperation } from "../state/index.ts";
import { bytes, read, registration, startServer, write } from "./testing/test-server.ts";

const password = "correct-horse";
const text = (value: Uint8Array | undefined) => value && Buffer.from(value).toString();
const set = (key: string, value: string, secret?: boolean): KvWrite => ({
	operation: "set",
	key,
	value: bytes(value),
	flags: 0n,
	...(secret === undefined ? {} : { secret }),
});
const operation = (verb: string, key: string, value = "", index = 0): TxnOperation => ({
	kind: "kv",
	verb,
	key,
	value: bytes(value),
	flags: 0n,
	index,
	session: "",
});

/** Starts the server of a secure cluster, which records the commands that enter its log. */
async function start({ dataFormat = 5, ...content }: Partial<EnrollmentContent> & { dataFormat?: number } = {}) {
	const { sealKey, ...signer } = createSigner("test", { nowMs: Date.now(), servers: {} });
	const { settings } = new ServerIdentity("s1", { ...signer, sealKey });
	const serverPool = { dataFormat: () => dataFormat } as ServerPool;
	const server = await startServer({ enrollment: () => settings, serverPool });
	const { store, log, endpoints } = server;
	store.enrollmentChange(1, { kind: "create", content: { authorities: [], signer, domain: "consul", ...content } });
	await endpoints.kv.keepHistory([{ prefix: "", revisionsMax: 10 }], write);

	const logged: Uint8Array[] = [];
	const propose = log.propose.bind(log);
	log.propose = (command) => {
		logged.push(command);
		return propose(command);
	};

	const { kv } = endpoints;
	return {
		...server,
		kv,
		put: (...args: Parameters<typeof set>) => kv.write(set(...args), write),
		change: (change: KvChange) => kv.change(change, { ...write, isDryRun: false }),
		/** Returns a key's value as a reader gets it, after `*` if it is a secret. */
		async get(key: string) {
			const { value } = await kv.get(key, read);
			return value && `${value.secret ? "*" : ""}${text(value.value)}`;
		},
		snapshot: () => [...createStateMachine(store).snapshot()],
		hasLogged: (value: string) => Buffer.concat(logged).includes(value),
	};
}

describe("a secret", () => {
	it("reaches readers in plain text, and rests only encrypted", async () => {
		const { kv, put, get, endpoints, store, snapshot, hasLogged } = await start();
		await put("a/plain", "1");
		await put("a/pw", password, true);

		expect(await get("a/pw")).toBe(`*${password}`);
		expect((await kv.list("a/", read)).value).toBe((await kv.list("a/", read)).value);
		const { results } = await endpoints.txn.run([operation("set", "b"), operation("get-tree", "a/")], read);
		expect(results.map((each) => each.kind === "kv" && text(each.record.value))).toEqual(["", "1", password]);

		await endpoints.kv.write(set("a/pw", "next"), write);
		expect([hasLogged(password), hasLogged("next"), Buffer.concat(snapshot()).includes(password)]).toEqual([
			false,
			false,
			false,
		]);
		expect(text(store.storedKey("a/pw")?.value)).not.toContain("next");
	});

	it("wakes a blocking query with its plain value, but not if it is written unchanged", async () => {
		const { kv, put, clock } = await start();
		await put("pw", "old", true);
		const { index } = await kv.get("pw", read);
		await put("pw", "old", true);
		await put("pw", "old");
		expect((await kv.get("pw", read)).index).toBe(index);

		const waiting = kv.list("", { ...read, minIndex: index });
		await put("pw", password);
		await clock.advanceAsync(0);
		expect(text((await waiting).value[0]?.value)).toBe(password);
	});

	it("is masked in the history, the timeline, pages and searches", async () => {
		const { kv, put, endpoints } = await start();
		await put("pw", "old", true);
		await put("pw", password);

		expect((await kv.history("pw", read)).value.map(({ value, secret }) => [value?.length, secret])).toEqual([
			[0, true],
			[0, true],
		]);
		const { changes } = (await endpoints.timeline.changes({ kinds: ["key"], limit: 10 }, read)).value;
		expect(changes.flatMap(({ before, after }) => [before, after]).filter(Boolean)).toEqual([]);

		const query = { prefix: "", search: "", inValues: true, after: "", limit: 10 };
		expect((await kv.page(query, read)).value.entries).toMatchObject([{ sizeBytes: 0, secret: true }]);
		expect((await kv.page({ ...query, search: "horse" }, read)).value.entries).toEqual([]);
		expect((await kv.list("", { ...read, masksSecrets: true })).value[0]?.value).toHaveLength(0);
	});
});

describe("the mark", () => {
	it("sticks through transactions, locks, the end of a session and a failed condition", async () => {
		const { kv, put, get, endpoints, hasLogged } = await start();
		await put("pw", "first", true);

		await endpoints.txn.run([operation("set", "pw", "by-txn"), operation("get", "pw", "by-txn")], read);
		expect(await get("pw")).toBe("*by-txn");
		await endpoints.txn.run([operation("delete-cas", "pw", "by-txn", 1)], read);
		await kv.write({ operation: "cas", key: "pw", value: bytes("by-cas"), flags: 0n, index: 1 }, write);

		await endpoints.catalog.register(registration("n1"), write);
		const input = { name: "", node: "n1", behavior: "", lockDelayMs: 0, ttl: "", nodeChecks: [], serviceChecks: [] };
		const session = await endpoints.session.create(input, write);
		await kv.write({ operation: "lock", key: "pw", value: bytes("by-lock"), flags: 0n, session }, write);
		for (const verb of ["unlock", "lock"] as const)
			await kv.write({ operation: verb, key: "pw", value: bytes(""), flags: 0n, session }, write);
		await endpoints.session.destroy(session, write);

		expect(await get("pw")).toBe("*by-lock");
		expect(["by-txn", "by-cas", "by-lock"].filter(hasLogged)).toEqual([]);
	});

	it("does not erase another plain value through a copy", async () => {
		const { kv, put, get, change } = await start();
		await put("staging", password, true);
		await put("prod", "other");
		const copy = {
			kind: "copy",
			from: "staging",
			to: "prod",
			isPrefix: false,
			isMove: false,
			overwrites: true,
		} as const;
		await expect(change(copy)).rejects.toThrow("would erase");
		expect(await get("prod")).toBe("other");

		await put("prod", password);
		expect((await kv.change(copy, { ...write, isDryRun: true })).preview?.undoObstacle).toBe("history");
	});

	it("is not lost when an older command restores a deleted secret from the masked history", async () => {
		const { kv, put, get } = await start();
		await put("pw", password, true);
		await kv.write({ operation: "delete", key: "pw" }, write);
		const restored = kv.write({ operation: "cas", key: "pw", value: bytes(""), flags: 0n, index: 0 }, write);
		await expect(restored).rejects.toMatchObject({ code: "KV_SECRET_REFUSED" });
		expect(await get("pw")).toBeUndefined();
	});

	it("sticks through a copy, a move, an import, an undo and a rollback", async () => {
		const { kv, put, get, change, hasLogged } = await start();
		await put("a/pw", password, true);
		const copy = { kind: "copy", isPrefix: true, overwrites: false } as const;
		await change({ ...copy, from: "a/", to: "b/", isMove: false });
		expect(await change({ ...copy, from: "a/", to: "b/", isMove: false })).toMatchObject({ equal: ["b/pw"] });

		const moved = await change({ ...copy, from: "b/", to: "c/", isMove: true });
		expect(await get("c/pw")).toBe(`*${password}`);
		await change({ kind: "undo", index: moved.index });
		expect([await get("b/pw"), await get("c/pw")]).toEqual([`*${password}`, undefined]);

		const { index } = await kv.get("a/pw", read);
		await change({ kind: "import", entries: [{ key: "a/pw", value: bytes("imported"), flags: 0n }], overwrites: true });
		expect(await get("a/pw")).toBe("*imported");
		const rollback = { kind: "rollback", key: "a/pw", index, expectedIndex: 0 } as const;
		await expect(change(rollback)).rejects.toMatchObject({ code: "KV_CONFLICT" });
		await kv.write({ operation: "delete-tree", prefix: "a/" }, write);
		await change(rollback);

		expect(await get("a/pw")).toBe(`*${password}`);
		expect([password, "imported"].filter(hasLogged)).toEqual([]);
	});

	it("goes only with the explicit option, or with the key", async () => {
		const { kv, put, get, store } = await start();
		await put("pw", password, true);
		await expect(put("pw", "")).rejects.toMatchObject({ code: "KV_SECRET_REFUSED" });
		await put("pw", password, false);
		expect(await get("pw")).toBe(password);

		for (let at = 0; at < 600; at++) await put(`many/${at}`, "1", at === 0 || undefined);
		await kv.write({ operation: "delete-tree", prefix: "many/" }, write);
		expect(store.kvHasSecrets("")).toBe(false);
	});

	it.each([
		["is in the history", false],
		["was deleted", true],
	])("removes a plain value that %s", async (_, isDeleted) => {
		const { kv, put, snapshot } = await start();
		await put("pw", "older-plain");
		await put("pw", password);
		if (isDeleted) await kv.write({ operation: "delete", key: "pw" }, write);
		await put("pw", password, true);
		expect([password, "older-plain"].filter((value) => Buffer.concat(snapshot()).includes(value))).toEqual([]);
	});

	it("does not add the plain value to a history that began after it", async () => {
		const { kv, put, snapshot } = await start();
		await kv.keepHistory([], write);
		await put("pw", password);
		await kv.keepHistory([{ prefix: "", revisionsMax: 10 }], write);
		await put("pw", password, true);
		expect(Buffer.concat(snapshot()).includes(password)).toBe(false);
	});

	it("also covers an ordinary write that arrives at the same time", async () => {
		const { put, get, hasLogged } = await start();
		await Promise.all([put("pw", "first", true), put("pw", password)]);
		expect([await get("pw"), hasLogged(password)]).toEqual([`*${password}`, false]);
	});

	it("outlasts a plain write that has slipped into the log", async () => {
		const { put, get, log } = await start();
		await put("pw", password, true);
		const { result } = await log.propose(encodeCommand({ kind: "kv", write: set("pw", "late") }));
		expect([result.ok, await get("pw")]).toEqual([false, `*${password}`]);
	});

	it.each([true, false])("is encoded in a way that older versions reject: %s", (secret) => {
		const single = { kind: "kv", write: set("a", "1", secret) } as const;
		const txn = { kind: "txn", operations: [{ ...operation("set", "a", "1"), secret }] } as const;
		for (const command of [single, txn]) expect(decodeCommand(encodeCommand(command))).toEqual(command);
		// Version 0.10.0 has seven KV operations, and five kinds of operations in a transaction.
		expect(encodeCommand(single)[1]).toBeGreaterThan(6);
		expect(encodeCommand(txn)[2]).toBeGreaterThan(4);
	});

	it("is refused by an open cluster, by one that is being secured, and with an older server", async () => {
		const { endpoints } = await startServer();
		await expect(endpoints.kv.write(set("pw", password, true), write)).rejects.toThrow("disco cluster secure");
		await expect((await start({ stage: "used" })).put("pw", password, true)).rejects.toThrow("disco cluster secure");

		const older = await start({ dataFormat: 4 });
		await expect(older.put("pw", password, true)).rejects.toMatchObject({ code: "SERVERS_OUTDATED" });
		await older.put("pw", "1", false);
		expect([await older.get("pw"), older.hasLogged(password)]).toEqual(["1", false]);
	});
});

describe("a snapshot with secrets", () => {
	async function saveWithSecret() {
		const saved = await start();
		await saved.put("a/pw", password, true);
		await saved.put("a/plain", "1");
		return saved;
	}

	it("fails only the reads of its secrets in another cluster, until they are written again", async () => {
		const { kv, get, put, endpoints } = await start();
		await endpoints.snapshot.restore((await (await saveWithSecret()).endpoints.snapshot.save(read)).archive, write);

		const unreadable = { code: "KV_SECRET_UNREADABLE", message: expect.stringContaining("a/pw") };
		await expect(kv.get("a/pw", read)).rejects.toMatchObject(unreadable);
		await expect(kv.list("a/", read)).rejects.toMatchObject(unreadable);
		const { errors } = await endpoints.txn.run([operation("set", "b"), operation("get", "a/pw")], read);
		expect(errors).toEqual([{ operation: 1, what: unreadable.message }]);

		expect([await get("a/plain"), await get("b"), (await kv.unreadable(read)).value]).toEqual([
			"1",
			undefined,
			["a/pw"],
		]);
		expect((await kv.list("a/", { ...read, mayRead: (key) => key !== "a/pw" })).value).toHaveLength(2);
		expect((await kv.list("a/", { ...read, masksSecrets: true })).value).toHaveLength(2);

		await put("a/pw", "again");
		expect([await get("a/pw"), (await kv.unreadable(read)).value]).toEqual(["*again", []]);
	});

	it("is refused while a server is older, and loses its secrets on the way to Consul", async () => {
		const saved = await saveWithSecret();
		const save = async () => (await saved.endpoints.snapshot.save(read)).archive;

		const { endpoints } = await start({ dataFormat: 4 });
		await expect(endpoints.snapshot.restore(await save(), write)).rejects.toThrow("a snapshot with secret keys");
		const { leftOut } = await convertToConsulArchive(await save(), { nowMs: 0, beforeJoin: false });
		expect(leftOut.get("secret-kv")).toBe(1);
	});
});
