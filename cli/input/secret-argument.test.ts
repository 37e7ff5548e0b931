import { expect, it } from "vitest";
import { readSecretArgument } from "./secret-argument.ts";

const io = (stdin: string) => ({
	stdout: () => {},
	stderr: () => {},
	stdin: async () => Buffer.from(stdin),
	env: {},
});

it.each([
	["abc\n", "abc"],
	['{\n    "AccessorID": "a",\n    "SecretID": "abc",\n    "Description": ""\n}\n', "abc"],
	["AccessorID:       a\nSecretID:         abc\nDescription:      x y\n", "abc"],
])("finds the secret in %j", async (text, expected) => {
	expect(await readSecretArgument("-", io(text))).toBe(expected);
	expect(await readSecretArgument("abc", io(""))).toBe("abc");
});

it.each([
	["", "standard input is empty"],
	["a b", "standard input contains more than just a secret"],
])("refuses %j", async (text, message) => {
	await expect(readSecretArgument("-", io(text))).rejects.toThrow(message);
});
