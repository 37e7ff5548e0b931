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

test("each secret key stays hidden while others are used or removed", () => {
	const [third, fourth] = [new Uint8Array(24).fill(3), new Uint8Array(24).fill(4)];
	const keyring = new Keyring(first);
	for (const key of [second, third, fourth]) keyring.installSecret(key);
	const [, , reference] = keyring.listedKeys;

	keyring.use(second);
	keyring.remove(fourth);
	keyring.install(fourth);
	expect(reference).not.toEqual(third);
	expect(keyring.listedKeys).toEqual([second, first, reference, fourth]);
});

test("a caller that overwrites its buffer does not change the keys", () => {
	const keyring = new Keyring(first);
	const withBuffer = (step: "installSecret" | "use") => {
		const buffer = second.slice();
		keyring[step](buffer);
		buffer.fill(0);
	};

	withBuffer("installSecret");
	expect(keyring.keys).toEqual([first, second]);
	expect(keyring.listedKeys).not.toContainEqual(second);
	withBuffer("use");
	expect(keyring.keys).toEqual([second, first]);
});

test("a key that is installed twice is kept once", () => {
	expect(new Keyring(first, [second, first, second]).keys).toEqual([first, second]);
});
