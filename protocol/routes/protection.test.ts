import { expect, it } from "vitest";
import { isProtectiveSet, routeProtection } from "./protection.ts";

it.each([
	[{}, "none"],
	[{ router: "a", route53_zone: "b", routes_file: "c", route_prefix: "/api" }, "none"],
	[{ route: "shop.example.com", route_compress: "true", route_header_x_a: "b" }, "routed"],
	[{ route: "internal.example.com" }, "routed"],
	[{ route: "shop.example.com", route_allow: "192.0.2.7" }, "protected"],
	[{ route: "shop.example.com", route_2: "shop.example.com/admin", "Route-2-Auth": "team" }, "protected"],
	[{ route: "shop.example.com", route_use: "office" }, "protected"],
	[{ route: "shop.example.com", route_alow: "lan" }, "protected"],
	[{ route: "shop.example.com", route2_allow: "lan" }, "protected"],
	[{ route_problem: "a label was not translated" }, "protected"],
	[{ route: "shop.example.com, tcp://db.internal:5432" }, "protected"],
])("%j is %s", (meta, kind) => {
	expect(routeProtection(meta, []).kind).toBe(kind);
});

it("reads fabio's tags", () => {
	expect(routeProtection({}, ["urlprefix-/api strip=/api"]).kind).toBe("none");
	expect(routeProtection({}, ["urlprefix-/api allow=ip:10.0.0.0/8"]).kind).toBe("protected");
});

it("finds a protection in a set of options", () => {
	expect(isProtectiveSet("\ufeff# for all\r\nCOMPRESS = true\r\n")).toBe(false);
	expect(isProtectiveSet("compress=true\nROUTE_ALLOW=lan\n")).toBe(true);
});
