import { expect, test } from "vitest";
import { adaptClaimsToTemplate } from "../proxy/older-template.ts";
import type { RouteInstance } from "../routes/instance.ts";
import { parseClaims } from "../routes/labels.ts";

const claims = (size: string) =>
	parseClaims({ Meta: { route: "a.test", route_body_max: size } } as unknown as RouteInstance, false);

test.each(
	Object.entries({ 512: 512, "1B": 1, "2k": 2048, " 1.5 MiB ": 1_572_864, "10MB": 10_485_760, "1tb": 2 ** 40 }),
)("%s is %d bytes", (size, bytes) => {
	expect(claims(size)[0]?.options.bodyMax?.bytes).toBe(bytes);
});

test.each(["", "0", "-1", "1,5MB", "2TB", "1e3", "MB", "1MB\nallow all"])("%j closes the route", (size) => {
	expect(claims(size)[0]?.problem).toMatch(/^ROUTE_BODY_MAX: invalid value .*; expected a size/);
});

test("a template that was ejected without the option does not serve its routes", () => {
	expect(adaptClaimsToTemplate("{{ .Allow }}", "{{ .BodyMax }}")(claims("1MB"))[0]?.problem).toContain(
		"needs .BodyMax",
	);
});
