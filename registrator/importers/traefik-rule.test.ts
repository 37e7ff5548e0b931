import { expect, test } from "vitest";
import { parseRule } from "./traefik-rule.ts";

test.each([
	[Array.from({ length: 2_000 }, () => "Path(`/a`)").join(" || "), "too long"],
	["Host(a)", "syntax"],
	["Host(`a b`)", "a value"],
	["PathPrefix(`admin`)", "a value"],
])("the broken rule %# serves nothing", (text, reason) => {
	expect(parseRule(text)).toMatchObject({ isBroken: true, problem: expect.stringContaining(reason) });
});
