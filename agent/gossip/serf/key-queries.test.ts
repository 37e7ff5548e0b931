import { expect, it } from "vitest";
import { keyReference } from "../../../lib/crypto/index.ts";
import { Keyring } from "../wire/keyring.ts";
import { buildKeyReport, encodeKeyRequest, handleKeyQuery, type KeyOperation } from "./key-queries.ts";

const [oldKey, newKey] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
const reference = keyReference(newKey);
const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");

/** Returns a member that can fetch keys only if it was not removed. */
function member(isRemoved: boolean) {
	const keyring = new Keyring(oldKey);
	const fetchKey = async (asked: Uint8Array) => {
		if (isRemoved) throw new Error("its agent was removed");
		expect(asked).toEqual(reference);
		return newKey;
	};
	const answer = async (operation: KeyOperation, key: Uint8Array = new Uint8Array()) => {
		const parts = { keyring, fetchKey, save: async () => undefined, sizeBytesMax: 1_000 };
		const payload = await handleKeyQuery(operation, encodeKeyRequest(key), parts);
		const { errorCount, keys, primaryKeys, messages } = buildKeyReport(1, [{ from: "n1", payload }]);
		return { errorCount, keys: [...keys.keys()], primary: [...primaryKeys.keys()], messages: [...messages.values()] };
	};
	return { keyring, answer };
}

it("installs a key by reference, and lists the key itself only when it encrypts the list", async () => {
	const { keyring, answer } = member(false);
	expect((await answer("install-key", reference)).errorCount).toBe(0);
	expect((await answer("install-key", reference)).errorCount).toBe(0);
	expect(await answer("list-keys")).toMatchObject({
		keys: [base64(oldKey), base64(reference)],
		primary: [base64(oldKey)],
	});
	expect((await answer("use-key", reference)).errorCount).toBe(0);
	expect(await answer("list-keys")).toMatchObject({
		keys: [base64(newKey), base64(oldKey)],
		primary: [base64(newKey)],
	});
	expect((await answer("remove-key", oldKey)).errorCount).toBe(0);
	expect(keyring.keys).toEqual([newKey]);
});

it("keeps a removed member without the new key", async () => {
	const { keyring, answer } = member(true);
	expect((await answer("install-key", reference)).messages).toEqual(["its agent was removed"]);
	expect((await answer("use-key", reference)).errorCount).toBe(1);
	expect(keyring.keys).toEqual([oldKey]);
});
