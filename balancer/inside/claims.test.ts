import { expect, test } from "vitest";
import { claimFor } from "../routes/testing/claims.ts";
import { withScope } from "./claims.ts";

const claimOf = (address: string, callers: readonly string[] | undefined, project?: string) =>
	claimFor(address, callers && { callers }, { Meta: project === undefined ? {} : { disco_project: project } });

test.each(["example.com", "http://api.internal", "tcp://:5432", "tls://db.internal"])(
	"%s has no scope unless it lists callers",
	(address) => {
		const claim = claimOf(address, undefined, "shop");

		expect(withScope(claim)).toBe(claim);
	},
);

test("a claim without an address stays as it is", () => {
	const claim = { ...claimOf("api.internal", ["web"]), address: undefined };

	expect(withScope(claim)).toBe(claim);
});

test.each<[string, string[] | undefined, string | undefined, string, string[]]>([
	["tcp://db.internal:5432", undefined, "shop", "shop", ["project"]],
	["tcp://db.internal:5432", ["blog"], "shop", "shop", ["blog"]],
	["http://api.internal", ["project/web"], "my-shop.2", "my-shop.2", ["project/web"]],
	["api.internal", ["project", "web"], undefined, "-", ["project", "web"]],
	["api.internal", ["projects"], undefined, "-", ["projects"]],
	["api.internal", ["my-project"], undefined, "-", ["my-project"]],
	["api.internal", ["web"], "shop/web", "-", ["web"]],
	["api.internal", ["web"], "shop\nweb", "-", ["web"]],
	["api.internal", ["web"], ".shop", "-", ["web"]],
])("%s with the callers %j in the project %j gets the scope %s", (address, listed, project, scope, callers) => {
	const claim = claimOf(address, listed, project);
	const options = { ...claim.options, allow: [["lan"]] };

	expect(withScope({ ...claim, options })).toEqual({
		instance: claim.instance,
		address: { ...claim.address, scope },
		options: { allow: [["lan"]], callers },
	});
});

test.each<[string, string[] | undefined, string | undefined, string]>([
	["example.com", ["web"], "shop", ".internal"],
	["api.internal.example.com", ["web"], "shop", ".internal"],
	["api.notinternal", ["web"], "shop", ".internal"],
	["tcp://:5432", ["web"], "shop", ".internal"],
	["*.shop.internal", ["web"], "shop", "wildcards"],
	["tls://db.internal", ["web"], "shop", "tls://"],
	["tcp://db.internal:5432", undefined, undefined, "not in a Compose project"],
	["api.internal", ["project", "project/web"], undefined, "not in a Compose project"],
])("%s with the callers %j in the project %j is disabled", (address, callers, project, reason) => {
	const claim = claimOf(address, callers, project);

	expect(withScope(claim).problem).toContain(reason);
	expect(withScope({ ...claim, problem: "earlier" }).problem).toBe("earlier");
});
