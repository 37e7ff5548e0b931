import { expect, it } from "vitest";
import type { Claim } from "./labels.ts";
import { isProtectedBy } from "./protection.ts";

it.each<[string, Claim["options"], Claim["options"], boolean]>([
	["a.example.com", { auth: ["staff"] }, { auth: ["staff"] }, true],
	["a.example.com", { auth: ["staff"] }, {}, false],
	["a.example.com", { auth: ["staff"] }, { auth: ["guests"] }, false],
	["a.example.com", { allow: [["10.0.0.0/8"]] }, { allow: [["0.0.0.0/0"]] }, false],
	["a.example.com", {}, { allow: [["0.0.0.0/0"]] }, true],
	["a.internal", {}, { allow: [["0.0.0.0/0"]] }, false],
])("an instance of %s with %j is protected by %j: %s", (host, options, applied, expected) => {
	expect(isProtectedBy({ address: { host }, options } as Claim, applied)).toBe(expected);
});
