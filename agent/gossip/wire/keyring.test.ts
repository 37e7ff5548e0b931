import { expect, test } from "vitest";
import { Keyring } from "./keyring.ts";

const [first, second] = [new Uint8Array(32).fill(1), new Uint8Array(16).fill(2)];

test("the primary key cannot be removed, and only a valid, installed key can replace it", () => {
	const keyring = new Keyring(first);
	expect(() => keyring.remove(first)).toThrow("primary");
	expect(() => keyring.use(second)).toThrow("not in the keyring");
	expect(() => keyring.install(new Uint8Array(8))).toThrow("key size");
	expect(keyring.keys).toEqual([first]);

	for (const step of ["install", "install", "use"] as const) keyring[step](second);
	expect(keyring.keys).toEqual([second, first]);
	keyring.remove(first);
	expect(keyring.keys).toEqual([second]);
});

test("a secret key is not listed until it is in use", () => {
	const keyring = new Keyring(first);
	keyring.installSecret(first);
	keyring.installSecret(second);
	const [listed, reference = first] = keyring.listedKeys;

	expect(listed).toEqual(first);
	expect(reference).not.toEqual(second);
	expect(keyring.findByReference(reference)).toEqual(second);

	keyring.use(second);
	expect(keyring.listedKeys).toEqual([second, first]);
});
