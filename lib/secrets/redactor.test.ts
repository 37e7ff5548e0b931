import { expect, test } from "vitest";
import { Redactor } from "./redactor.ts";

test("the previous value of a secret stays hidden when the current one is read again", () => {
	const redactor = new Redactor();
	for (const password of ["first-secret", "second-secret", "second-secret"]) redactor.add("a", { password });
	expect(redactor.redact("first-secret second-secret")).not.toContain("-secret");
});

test.each([
	["unknown keyword 'Zebra7Quokka/p@ss' in 'global' section", "unknown keyword '[redacted]' in 'global' section"],
	['"{"pw": Zebra7Quok"... is not valid JSON', '"{"pw": [redacted]"... is not valid JSON'],
	["...okka/p@ss, and 7Quokka", "...[redacted], and [redacted]"],
	["Zebra is too short to tell\n", "Zebra is too short to tell\n"],
])("hides the parts of a secret in %j", (message, expected) => {
	const redactor = new Redactor();
	redactor.add("a", 'Zebra7Quokka/p@ss "W0rd"');
	expect(redactor.redactParts(message)).toBe(expected);
	expect(redactor.redact(message)).toBe(message);
});

const base64 = (text: string) => Buffer.from(text).toString("base64");

test.each([
	["toJSON's escapes", "Tr0ub4dor&3-horse", String.raw`{"pw": "Tr0ub4dor\u00263-horse"}`, "horse"],
	...["", "u:", "me:", "user:"].map((user) => [
		`base64 after "${user}"`,
		"correct-horse",
		base64(`${user}correct-horse`),
		base64(`${user}correct-horse`).slice(8, 16),
	]),
])("hides a secret in %s", (_, secret, message, part) => {
	const redactor = new Redactor();
	redactor.add("a", secret);
	expect(message).toContain(part);
	expect(redactor.redact(message)).not.toContain(part);
});
