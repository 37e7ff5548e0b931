import { expect, test } from "vitest";
import type { RouteOptions } from "../options/list.ts";
import type { Claim } from "../routes/labels.ts";
import { claimFor } from "../routes/testing/claims.ts";
import { adaptClaimsToTemplate } from "./older-template.ts";

const originalFields = "Allow Auth Users AuthBackend AuthPath LimitRequests Use Rewrite Sticky Compress HoldSeconds";
const laterFields = `MoreAllow MoreUsers HtpasswdUsers AuthPrefixes AuthHeaders Except BodyMax StripPattern OtherPaths
	MoreLogins TimeoutSeconds DefaultHSTS PrivateNetworks HasCallers WholePath RelayAllow`;
const fields = `${originalFields} ${laterFields}`.split(/\s+/);
const templateOf = (names: readonly string[]) => names.map((name) => `{{ $route.${name} }}\n`).join("");
const builtIn = templateOf(fields);

/** Adapts a claim to an ejected template that lacks these fields, and only mentions them in a comment. */
function adapt(claim: Claim, missing: string, addition = ""): Claim | undefined {
	const kept = fields.filter((name) => !missing.split(" ").includes(name));
	return adaptClaimsToTemplate(`# ${missing}\n${templateOf(kept)}${addition}`, builtIn)([claim])[0];
}

const twoLists = { allow: [["lan"], ["203.0.113.1"]] };

test.each<[string, RouteOptions, string]>([
	["MoreAllow", twoLists, ".MoreAllow"],
	["MoreAllow", { allow: [["cloudflare"]] }, ".MoreAllow"],
	["MoreUsers", { auth: ["staff", "admins"] }, ".MoreUsers"],
	["AuthPrefixes", { forwardAuth: [{ service: "login", path: "/", without: "/shop" }] }, ".AuthPrefixes"],
	["MoreLogins", { forwardAuth: ["login", "second"].map((service) => ({ service, path: "/" })) }, ".MoreLogins"],
	["AuthHeaders", { forwardAuthHeaders: ["x-user"] }, ".AuthHeaders"],
	["Except", { except: ["/admin"] }, ".Except"],
	["BodyMax", { bodyMax: { bytes: 1, text: "1" } }, ".BodyMax"],
	["StripPattern", { strip: ["/api"] }, ".StripPattern"],
	["OtherPaths", { leftToOthers: { except: ["/admin"], only: [] } }, ".OtherPaths"],
	["MoreAllow Except", { allow: [["lan"]], except: ["/admin"] }, ".Except"],
	["HasCallers", { callers: ["web"] }, "callers"],
])("a template without %s disables a route with %j", (missing, options, reason) => {
	const claim = claimFor("a.internal", options);

	expect(adapt(claim, missing)).toEqual({ ...claim, problem: expect.stringContaining(reason) });
	expect(adapt(claim, "TimeoutSeconds")).toEqual(claim);
});

test.each<[string, RouteOptions]>([
	[laterFields.replaceAll(/\s+/g, " "), {}],
	["MoreAllow MoreUsers", { allow: [["lan"]], auth: ["staff"] }],
	[originalFields, { allow: [["lan"]], auth: ["staff"], limit: { requests: 1, seconds: 1 }, rewrite: "/a", hold: 1 }],
	["", { exact: "/not-in-the-built-in-template" }],
])("a route stays as it is unless it needs a later field, %#", (missing, options) => {
	const claim = claimFor("a.org", options);

	expect(adapt(claim, missing)).toEqual(claim);
});

test("missing fields that do not affect access only cause warnings", () => {
	const claim = claimFor("a.org", { defaultHsts: true, timeout: 5 });

	expect(adapt(claim, "DefaultHSTS TimeoutSeconds")).toEqual({
		...claim,
		warning: expect.stringMatching(/^it needs \.DefaultHSTS.*ROUTE_TIMEOUT needs \.TimeoutSeconds/),
	});
});

test("a template that does not look at relayed visitors keeps serving a route for the LAN, with a warning", () => {
	const claim = claimFor("a.org", { allow: [["lan"]] });

	expect(adapt(claim, "RelayAllow")).toEqual({ ...claim, warning: expect.stringContaining(".RelayAllow") });
});

test.each<[string, RouteOptions, boolean]>([
	["a.internal", { auth: ["staff"] }, true],
	["a.internal", { timeout: 5 }, true],
	["a.internal", twoLists, false],
	["a.org", {}, false],
])("a template without the rule for private names disables %s with %j: %s", (host, options, isDisabled) => {
	const problem = isDisabled ? expect.stringContaining("private names") : undefined;

	expect(adapt(claimFor(host, options), "PrivateNetworks")?.problem).toEqual(problem);
	expect(adapt(claimFor(host, options), "Sticky")?.problem).toBeUndefined();
});

const needsField = claimFor("a.internal", { except: ["/admin"] });

test.each<[string, Partial<Claim>]>([
	["has no address", { address: undefined }],
	["already has a problem", { problem: "earlier" }],
	["only redirects", { redirectTo: { scheme: "https", host: "b.org", path: "", port: 0 } }],
])("a claim that %s stays as it is", (_, change) => {
	const claim = { ...needsField, ...change };

	expect(adapt(claim, "Except PrivateNetworks")).toBe(claim);
});

test("a template that extends the built-in one changes no claim", () => {
	const claims = [needsField];

	expect(adaptClaimsToTemplate("built in, and more", "built in")(claims)).toBe(claims);
});

test.each([
	["", "", undefined],
	["WholePath", "concat(,txn.path,/?)", undefined],
	["WholePath", "", expect.stringContaining("exact paths")],
])("a route with an exact path is disabled unless the template can match it: %j %j", (missing, addition, expected) => {
	const address = { scheme: "https", host: "a.org", path: "/api", port: 0, wholePath: "/api" } as const;

	expect(adapt({ ...claimFor("a.org"), address }, missing, addition)?.problem).toEqual(expected);
});
