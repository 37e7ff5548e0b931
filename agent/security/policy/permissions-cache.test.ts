import { describe, expect, it } from "vitest";
import { type Granted, PermissionsCache } from "./index.ts";

const nothing: Granted = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

function withPolicies(...policies: readonly (readonly [name: string, rules: string])[]): Granted {
	return { ...nothing, policies: policies.map(([name, rules]) => ({ name, rules, datacenters: [] })) };
}

const newCache = (countMax = 10) => new PermissionsCache({ datacenter: "dc1", defaultPolicy: "deny", countMax });
const readA = ["a", 'key "a" { policy = "read" }'] as const;
const readB = ["b", 'key "b" { policy = "read" }'] as const;

describe("PermissionsCache", () => {
	it("returns the same permissions for the same policies in any order", () => {
		const cache = newCache();
		const permissions = cache.getPermissions(withPolicies(readA, readB));
		expect(cache.getPermissions(withPolicies(readB, readA, readA))).toBe(permissions);
		expect(cache.getPermissions(withPolicies(readA))).not.toBe(permissions);
		expect(["a", "b", "c"].map((name) => permissions.allows({ resource: "key", access: "read" }, name))).toEqual([
			true,
			true,
			false,
		]);
	});

	it("follows a policy that changes", () => {
		const cache = newCache();
		const before = cache.getPermissions(withPolicies(readA));
		const after = cache.getPermissions(withPolicies(["a", 'key "a" { policy = "deny" }']));
		expect([before, after].map((permissions) => permissions.allows({ resource: "key", access: "read" }, "a"))).toEqual([
			true,
			false,
		]);
	});

	it("includes identities, and leaves out what is valid elsewhere", () => {
		const permissions = newCache().getPermissions({
			...nothing,
			serviceIdentities: [{ service: "web", datacenters: [] }],
			nodeIdentities: [{ node: "n1", datacenter: "dc2" }],
		});
		expect(permissions.allows({ resource: "service", access: "write" }, "web")).toBe(true);
		expect(permissions.allows({ resource: "node", access: "write" }, "n1")).toBe(false);
	});

	it("fails every time if a policy cannot be parsed", () => {
		const cache = newCache();
		const broken = withPolicies(readA, ["broken", "key {"]);
		expect(() => cache.getPermissions(broken)).toThrow("broken:1:5: ");
		expect(() => cache.getPermissions(broken)).toThrow("broken:1:5: ");
	});

	it("forgets what was used least recently", () => {
		const cache = newCache(2);
		const [a, b] = [cache.getPermissions(withPolicies(readA)), cache.getPermissions(withPolicies(readB))];
		expect(cache.getPermissions(withPolicies(readA))).toBe(a);
		cache.getPermissions(nothing);
		expect(cache.getPermissions(withPolicies(readA))).toBe(a);
		expect(cache.getPermissions(withPolicies(readB))).not.toBe(b);
	});
});
