import { expect, test } from "vitest";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { loadSharedSecret, readKey, Secret } from "./secret.ts";
import { storeKeys } from "./store-keys.ts";
import { MemoryRecords } from "./testing/memory-records.ts";

const random = fakeRandom(1);
const [key, otherKey] = [Buffer.alloc(32, 0xfb), Buffer.alloc(32, 2)];
const [secret, otherSecret] = [new Secret(key, random), new Secret(otherKey, random)];
const keyText = key.toString("base64");

const checkOf = (by: Secret) => ({ [storeKeys.secretCheck]: { sealed: by.seal("", storeKeys.secretCheck) } });
const refusal = (reason: string) => ({ code: "ROUTES_SECRET", message: expect.stringContaining(reason) });

test("a sealed text opens only unchanged, with the same secret and for the same purpose", () => {
	const sealed = secret.seal("private key", "a");
	const bytes = Buffer.from(sealed, "base64");
	const changed = [...bytes.keys()].map((at) =>
		Buffer.from(bytes.with(at, bytes.readUInt8(at) ^ 1)).toString("base64"),
	);

	expect(secret.open(sealed, "a")).toBe("private key");
	expect([secret.open(sealed, "b"), otherSecret.open(sealed, "a")]).toEqual([undefined, undefined]);
	for (const text of [undefined, "", "private key", ...changed]) expect(secret.open(text, "a")).toBeUndefined();
});

test("each text is sealed with a new nonce of 12 bytes, in the format that other versions read", () => {
	const twin = fakeRandom(7);
	const sealing = new Secret(key, fakeRandom(7));

	for (const sealed of [sealing.seal("private key", "a"), sealing.seal("private key", "a")]) {
		const bytes = Buffer.from(sealed, "base64");
		expect(bytes.subarray(0, 12)).toEqual(Buffer.from(twin.bytes(12)));
		expect([bytes.length, bytes.includes("private key")]).toEqual([12 + 11 + 16, false]);
	}
});

test.each([
	["no check value", {}],
	["an empty check value", { [storeKeys.secretCheck]: {} }],
	["the check value of another secret", checkOf(otherSecret)],
])("a secret does not match a store with %s", (_, values) => {
	expect(secret.matchesStore(new MemoryRecords(values))).toBe(false);
});

test("the first balancer creates a random key that only the owner can read, and stores a check value", async () => {
	const dir = scratchDir();
	const records = new MemoryRecords();
	const created = await loadSharedSecret(dir.path("key"), records, fakeRandom(7));

	expect([dir.list(), dir.isPrivate("key")]).toEqual([["key"], true]);
	expect(await readKey(dir.path("key"))).toEqual(Buffer.from(fakeRandom(7).bytes(32)));
	expect([[...records.keys()], created.matchesStore(records)]).toEqual([[storeKeys.secretCheck], true]);
});

test("a key file that another balancer creates at the same time is used, and not replaced", async () => {
	const dir = scratchDir();
	const bytes = (count: number) => {
		if (dir.list().length === 0) dir.write("key", keyText);
		return random.bytes(count);
	};
	const records = new MemoryRecords();
	await loadSharedSecret(dir.path("key"), records, { ...random, bytes });

	expect([dir.list(), dir.read("key"), secret.matchesStore(records)]).toEqual([["key"], keyText, true]);
});

test.each([
	["is empty", {}, 1],
	["has its check value", checkOf(secret), 0],
])("an existing key is used if the store %s", async (_, values, updateCount) => {
	const dir = scratchDir({ key: keyText });
	const records = new MemoryRecords(values);
	const loaded = await loadSharedSecret(dir.path("key"), records, random);

	expect([loaded.open(secret.seal("text", "a"), "a"), records.updateCount]).toEqual(["text", updateCount]);
});

test("a later balancer without the key file is refused, and creates none", async () => {
	const dir = scratchDir();
	const loading = loadSharedSecret(dir.path("key"), new MemoryRecords(checkOf(secret)), random);

	await expect(loading).rejects.toMatchObject(refusal("is missing"));
	expect(dir.list()).toEqual([]);
});

test.each(["earlier", "at the same time"])("a key is refused if another one was stored %s", async (when) => {
	const dir = scratchDir({ key: keyText });
	const records = new MemoryRecords(when === "earlier" ? checkOf(otherSecret) : {});
	records.unseen = checkOf(otherSecret);

	await expect(loadSharedSecret(dir.path("key"), records, random)).rejects.toMatchObject(refusal("different secret"));
	expect([dir.read("key"), otherSecret.matchesStore(records)]).toEqual([keyText, true]);
});

test.each([keyText, ` ${keyText}\r\n`, key.toString("base64url")])("reads the key file %j", async (text) => {
	expect(await readKey(scratchDir({ key: text }).path("key"))).toEqual(key);
});

test.each<[string, Record<string, string>, string]>([
	["is empty", { key: "" }, "32 bytes"],
	["is too short", { key: keyText.slice(1) }, "32 bytes"],
	["is too long", { key: `A${keyText}` }, "32 bytes"],
	["has two keys", { key: `${keyText}\n${keyText}` }, "32 bytes"],
	["is too large", { key: keyText.padEnd(1_025) }, "cannot read"],
	["is a directory", { "key/file": "" }, "cannot read"],
	["cannot be created", {}, "cannot create"],
])("nothing is stored if the key file %s", async (_, files, reason) => {
	const dir = scratchDir(files);
	const records = new MemoryRecords();
	const path = dir.path(dir.list()[0] ?? "missing/key");

	await expect(loadSharedSecret(path, records, random)).rejects.toMatchObject(refusal(reason));
	expect(records.updateCount).toBe(0);
});
