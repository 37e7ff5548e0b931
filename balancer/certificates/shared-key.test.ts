import { expect, test } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import type { LocalCopies, SharedKey } from "./copies.ts";
import { Secret } from "./secret.ts";
import { ensureSharedKey, type KeyKind, sharedKeyChanges } from "./shared-key.ts";
import type { RecordChanges } from "./store.ts";
import { MemoryRecords } from "./testing/memory-records.ts";

const secret = new Secret(Buffer.alloc(32, 1), fakeRandom(1));
const otherSecret = new Secret(Buffer.alloc(32, 2), fakeRandom(2));
const keyNamed = (name: string): SharedKey => ({ publicPart: name, privateKey: `private ${name}` });

const account: KeyKind = { key: "tls/ca", create: () => keyNamed("new") };
const ca: KeyKind = { ...account, publishedAt: "ca.pem", isExpired: (publicPart) => publicPart === "expired" };
const stored = (name: string, by = secret) => sharedKeyChanges(ca, keyNamed(name), by);

function createSharing(values: RecordChanges, copy?: string) {
	const onDisk = new Map(copy === undefined ? [] : [["ca", keyNamed(copy)]]);
	const copies = onDisk as unknown as LocalCopies<SharedKey>;
	return { records: new MemoryRecords(values), secret, copies, onDisk };
}

test.each<[string, RecordChanges, string | undefined, string, number]>([
	["the first balancer creates the key", {}, undefined, "new", 1],
	["a later balancer copies the stored key", stored("shared"), undefined, "shared", 0],
	["the stored key replaces another copy", stored("shared"), "own", "shared", 0],
	["a matching copy needs no decryption", stored("shared", otherSecret), "shared", "shared", 0],
	["a lost key is restored from the copy", {}, "own", "own", 1],
	["an expired copy is not restored", {}, "expired", "new", 1],
	["an expired key is replaced", stored("expired"), "expired", "new", 1],
	["an expired key is replaced by a valid copy", stored("expired"), "own", "own", 1],
])("%s", async (_, values, copy, expected, updateCount) => {
	const sharing = createSharing(values, copy);
	const { records, onDisk } = sharing;

	expect(await ensureSharedKey(ca, sharing)).toEqual(keyNamed(expected));
	expect([...onDisk]).toEqual([["ca", keyNamed(expected)]]);
	expect([records.get(ca.key)?.["publicPart"], records.values.get("ca.pem")]).toEqual([expected, expected]);
	expect(records.updateCount).toBe(updateCount);
});

test("a key that another balancer has just stored is not overwritten", async () => {
	const sharing = createSharing({}, "own");
	sharing.records.unseen = stored("shared");

	expect(await ensureSharedKey(ca, sharing)).toEqual(keyNamed("shared"));
});

test("a kind of key that never expires is created once", async () => {
	const { records } = createSharing({});
	for (const copy of [undefined, "own"])
		expect(await ensureSharedKey(account, { ...createSharing({}, copy), records })).toEqual(keyNamed("new"));

	expect([[...records.keys()], records.updateCount]).toEqual([[account.key], 1]);
});

test.each<[string, object | undefined]>([
	["has another secret", stored("shared", otherSecret)[ca.key] as object],
	["has another public part", { ...(stored("shared")[ca.key] as object), publicPart: "other" }],
	["was moved from another KV key", sharedKeyChanges({ ...ca, key: "x" }, keyNamed("shared"), secret)["x"] as object],
	["has no private part", { publicPart: "shared" }],
])("a stored key that %s is refused, and nothing is overwritten", async (_, record) => {
	const sharing = createSharing({ [ca.key]: record }, "own");

	await expect(ensureSharedKey(ca, sharing)).rejects.toMatchObject({ code: "CERTIFICATE_STORE" });
	expect([sharing.records.updateCount, sharing.onDisk.get("ca")]).toEqual([0, keyNamed("own")]);
});

test("the private key reaches the KV store only encrypted", () => {
	const changes = sharedKeyChanges(ca, keyNamed("a"), secret, { note: 1 });

	expect(changes).toEqual({ [ca.key]: { note: 1, publicPart: "a", sealed: expect.any(String) }, "ca.pem": "a" });
	expect(secret.open((changes[ca.key] as { sealed: string }).sealed, "tls/caa")).toBe("private a");
});
