import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import {
	anonymousToken,
	type BuiltinPolicy,
	compilePermissions,
	globalManagement,
	globalReadOnly,
	isPolicyName,
	isRoleName,
	namedResources,
	parsePolicy,
	unnamedResources,
} from "./index.ts";

interface Scenario {
	readonly steps: readonly { readonly name: string; readonly expect?: { readonly body?: Record<string, unknown> } }[];
}

const recorded = JSON.parse(readFileSync("test/conformance/http/scenarios/acl.json", "utf8")) as {
	readonly scenarios: readonly Scenario[];
};

function recordedBody(step: string): Record<string, unknown> {
	const found = recorded.scenarios.flatMap(({ steps }) => steps).find(({ name }) => name === step);
	return found?.expect?.body ?? {};
}

describe("built-in policies and tokens", () => {
	it("are those of Consul", () => {
		const { id, name, description, rules } = globalManagement;
		expect(recordedBody("global-management")).toMatchObject({
			ID: id,
			Name: name,
			Description: description,
			Rules: rules,
		});
		expect(recordedBody("anonymous token exists")).toMatchObject({
			AccessorID: anonymousToken.accessorId,
			SecretID: anonymousToken.secretId,
			Description: anonymousToken.description,
		});
	});

	it("allow everything, or reading everything", () => {
		const resources = [...namedResources, ...unnamedResources];
		const allowed = ({ rules, name }: BuiltinPolicy, access: "read" | "write") => {
			const policy = parsePolicy(rules, name);
			expect(policy.warnings).toEqual([]);
			const permissions = compilePermissions([policy], "deny");
			return resources.filter((resource) => permissions.allows({ resource, access }, "x"));
		};
		expect(allowed(globalManagement, "write")).toEqual(resources);
		expect(allowed(globalReadOnly, "read")).toEqual(resources);
		expect(allowed(globalReadOnly, "write")).toEqual([]);
	});
});

describe("names", () => {
	it("of policies may have one slash, those of roles none", () => {
		const names = ["a", "Web_read-1", "builtin/dns", "a/", "/a", "a/b/c", "a b", "", "ü", "a\n", "x".repeat(129)];
		expect(names.filter(isPolicyName)).toEqual(["a", "Web_read-1", "builtin/dns", "a/"]);
		expect(names.filter(isRoleName)).toEqual(["a", "Web_read-1", "x".repeat(129)]);
	});
});
