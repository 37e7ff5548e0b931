import { expect, test } from "vitest";
import { readAssignments } from "../options/sets.ts";
import { checkClaim } from "./claim-problem.ts";
import type { RouteInstance } from "./instance.ts";
import { type Claim, parseClaims } from "./labels.ts";
import { createOptionSetApplier } from "./with-sets.ts";

const partials = new Set(["extra"]);

function claimOf(labels: Record<string, string>, sets: Record<string, string>): Claim {
	const [claim] = parseClaims({ Meta: { route: "a.test", ...labels } } as unknown as RouteInstance, false);
	const applied = createOptionSetApplier(new Map(Object.entries(sets)), partials)(claim as Claim);
	return checkClaim(applied, new Map(), { kind: "haproxy", tcpPorts: [5432], partials });
}

test("a label wins over the last set, which wins over default", () => {
	const sets = { default: "compress=true\ntimeout=1s\nsticky=on\nexcept=/a", one: "timeout=2s", two: "timeout=3s" };
	const { options, origins } = claimOf({ route_use: "one,two", route_compress: "false", route_except: "/b" }, sets);
	expect(options).toEqual({ timeout: 3, sticky: true, except: ["/a", "/b"] });
	expect(origins?.get("timeout")).toEqual(["set two"]);
});

test("sets may use each other in a circle, and a partial of the same name stays", () => {
	const { options } = claimOf({ route_use: "one" }, { one: "use=extra\nallow=lan", extra: "use=one\nallow=tailscale" });
	expect(options).toEqual({ allow: [["tailscale"], ["lan"]], use: ["extra"] });
});

test("Traefik's middleware default still finds the partial of its name", () => {
	const [claim] = parseClaims(
		{ Meta: { route: "a.test", route_use: "traefik-default" } } as unknown as RouteInstance,
		false,
	);
	expect(createOptionSetApplier(new Map(), new Set(["default"]))(claim as Claim).options).toEqual({ use: ["default"] });
});

test("a set as an editor saves it works like a clean one", () => {
	const { options } = claimOf({}, { default: "\uFEFF# home\r\n\r\n ROUTE_ALLOW = lan \r\nSecure-Headers=true\r\n" });
	expect(options).toEqual({ allow: [["lan"]], secureHeaders: true });
});

test.each([
	["allow lan", "must be OPTION=VALUE"],
	["allow=", "it is empty"],
	["allow=lan\nALLOW=::/0", "set twice"],
	["use=missing", "no option set has this name"],
	["problem=", "problem is set"],
	["redirect_from=www.a.test", "cannot be in a set"],
	["cors=https://*.a.test", "list of origins"],
	["cors=*,https://a.test", "list of origins"],
	["cors=null", "list of origins"],
	["redirect=//a.test", "; expected a path"],
	["redirect=/a b", "; expected a path"],
	["redirect=", "; expected a path"],
	["timeout=0s", "from 1s to 24h"],
	["request_header_content_length=1", "cannot be set"],
])("the set %j closes its routes", (text, reason) => {
	expect(claimOf({ route_use: "one" }, { one: text }).problem).toContain(reason);
	expect(claimOf({}, { one: text }).problem).toBeUndefined();
});

test("only a route's own choice opens a private name", () => {
	const sets = { default: "allow=::/0", open: "allow=::/0" };
	expect(claimOf({ route: "a.internal" }, sets).options.allow).toEqual([["::/0"], ["lan", "tailscale"]]);
	expect(claimOf({ route: "a.internal", route_use: "open" }, sets).options.allow).toEqual([["::/0"]]);
});

test("a TCP route takes the allow list of a set, and is closed by a login", () => {
	const route = { route: "tcp://:5432", route_use: "home" };
	expect(claimOf(route, { home: "allow=lan\ncompress=on" }).options).toEqual({ allow: [["lan"]] });
	expect(claimOf(route, { home: "forward_auth=login" }).problem).toContain("does not work with tcp://");
	expect(claimOf(route, {}).problem).toContain("no set named home");
});

const middlewares = { short: "strip=/a", sso: "forward_auth=sso", chain: "use=short,sso" };

test.each<[Record<string, string>, string, string]>([
	[{ route_use: "short,sso" }, "", "without /a"],
	[{ route_use: "sso,short" }, "", "whole path"],
	[{ route_use: "chain" }, "", "without /a"],
	[{ route_forward_auth: "sso" }, "short", "without /a"],
	[{ route_strip: "/a" }, "sso", "whole path"],
	[{ route_use: "sso", route_strip: "/a", translated_order_route: "@path,sso" }, "", "without /a"],
	[{ route_use: "sso", route_strip: "/a", translated_order_route: "sso,@path" }, "", "whole path"],
	[{ route_use: "short", route_forward_auth: "sso", translated_order_route: "short,@login" }, "", "without /a"],
	[{ route_use: "short", route_forward_auth: "sso", translated_order_route: "@login,short" }, "", "whole path"],
	[{ route: "a.test/b", route_use: "sso", route_rewrite: "/", translated_order_route: "@path,sso" }, "", "without /b"],
	[{ route_use: "sso", route_rewrite: "/v2", translated_order_route: "@path,sso" }, "", "after addPrefix"],
	[{ route_use: "sso", route_strip: "/a" }, "", "is unknown"],
])("the login of a route from Traefik with %j and the default set %j: %s", (labels, forAll, wanted) => {
	const sets = { ...middlewares, default: forAll && `use=${forAll}` };
	const { options, problem } = claimOf({ translated_routers_1: "", ...labels }, sets);
	const seen = options.forwardAuth?.map(({ without }) => (without ? `without ${without}` : "whole path"));
	expect(problem ?? seen).toContain(wanted);
	expect(seen).toHaveLength(1);
});

test("a port that the balancer was not given stays closed", () => {
	expect(claimOf({ route: "tcp://:5432" }, {}).problem).toBeUndefined();
	expect(claimOf({ route: "tcp://:22" }, {}).problem).toContain("-tcp-ports");
});

test("sets have a limited size and number", () => {
	expect(() => readAssignments(Array.from({ length: 101 }, () => "a=b"))).toThrow("more than 100");
	expect(() => readAssignments([`a=${"b".repeat(4_000)}`])).toThrow("longer than");
	const chain = Object.fromEntries(Array.from({ length: 200 }, (_, at) => [`s${at}`, `use=s${at + 1}`]));
	expect(claimOf({ route_use: "s0" }, chain).problem).toContain("at most");
});
