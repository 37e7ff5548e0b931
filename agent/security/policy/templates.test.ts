import { describe, expect, it } from "vitest";
import {
	compilePermissions,
	isIdentityName,
	isPrefixName,
	nodeIdentityRules,
	parsePolicy,
	policyTemplates,
} from "./index.ts";

function permissionsOf(template: string, name = "") {
	const found = policyTemplates.find((each) => each.name === template);
	if (found === undefined) throw new Error(`no template ${template}`);
	const policy = parsePolicy(found.rules(name), template);
	expect(policy.warnings).toEqual([]);
	return compilePermissions([policy], "deny");
}

const read = { access: "read" } as const;
const write = { access: "write" } as const;

describe("templated policies", () => {
	it("let a service register itself and its proxy, and find the others", () => {
		const permissions = permissionsOf("builtin/service", "web");
		const service = { resource: "service" } as const;
		expect(
			["web", "web-sidecar-proxy", "web-2", "db"].map((name) => permissions.allows({ ...service, ...write }, name)),
		).toEqual([true, true, false, false]);
		expect(permissions.allows({ ...service, ...read }, "db")).toBe(true);
		expect(permissions.allows({ resource: "node", ...read }, "n1")).toBe(true);
		expect(permissions.allows({ resource: "node", ...write }, "n1")).toBe(false);
		expect(permissions.allows({ resource: "key", ...read }, "a")).toBe(false);
	});

	it("have the same text as in Consul, where clients see it in expanded tokens", () => {
		expect(nodeIdentityRules("n1")).toBe(
			'\nnode "n1" {\n\tpolicy = "write"\n}\nservice_prefix "" {\n\tpolicy = "read"\n}',
		);
	});

	it("let an agent register its own node only", () => {
		const permissions = permissionsOf("builtin/node", "n1");
		expect(["n1", "n12"].map((name) => permissions.allows({ resource: "node", ...write }, name))).toEqual([
			true,
			false,
		]);
		expect(permissions.allows({ resource: "service", ...read }, "web")).toBe(true);
	});

	it.each(["app/prod", "app/prod/"])("let disco-env read %s, and write only its lock", (prefix) => {
		const permissions = permissionsOf("disco/env", prefix);
		const keys = ["app/prod/A", "app/production/A", "app/A", "locks/app/prod/.lock", "locks/app/production/.lock"];
		const allowed = (access: typeof read | typeof write) =>
			keys.filter((key) => permissions.allows({ resource: "key", ...access }, key));

		expect(allowed(read)).toEqual(["app/prod/A", "locks/app/prod/.lock"]);
		expect(allowed(write)).toEqual(["locks/app/prod/.lock"]);
		expect(permissions.allows({ resource: "session", ...write }, "n1")).toBe(true);
	});

	it("take no prefix that is empty or has an empty part", () => {
		expect(["app", "service/API/v1.2/"].filter((name) => !isPrefixName(name))).toEqual([]);
		expect(["", "/", "/app", "a//b", "a b", "a/*", "a\n", "x".repeat(257)].filter(isPrefixName)).toEqual([]);
	});

	it("give write access to ACLs only to Nomad's servers, and for copying tokens", () => {
		const managing = policyTemplates.filter(({ name }) =>
			permissionsOf(name, "x").allows({ resource: "acl", ...write }, ""),
		);
		expect(managing.map(({ name }) => name)).toEqual(["builtin/nomad-server", "disco/replication"]);
	});

	it("have names that are sorted and unique", () => {
		const names = policyTemplates.map(({ name }) => name);
		expect([...new Set(names)].sort()).toEqual(names);
	});

	it("take the names that identities may have", () => {
		expect(["web", "a", "web-1_b", "0"].filter((name) => !isIdentityName(name))).toEqual([]);
		expect(["", "Web", "-a", "a-", "a b", "ü", "a\n", "x".repeat(257)].filter(isIdentityName)).toEqual([]);
	});
});
