import { describe, expect, it } from "vitest";
import { type Granted, RightsCache } from "./index.ts";

const nothing: Granted = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

function withPolicies(...policies: readonly (readonly [name: string, rules: string])[]): Granted {
	return { ...nothing, policies: policies.map(([name, rules]) => ({ name, rules, datacenters: [] })) };
}

const newCache = (countMax = 10) => new RightsCache({ datacenter: "dc1", defaultPolicy: "deny", countMax });
const readA = ["a", 'key "a" { policy = "read" }'] as const;
const readB = ["b", 'key "b" { policy = "read" }'] as const;

describe("RightsCache", () => {
	it("returns the same rights for the same policies in any order", () => {
		const cache = newCache();
		const rights = cache.rightsOf(withPolicies(readA, readB));
		expect(cache.rightsOf(withPolicies(readB, readA, readA))).toBe(rights);
		expect(cache.rightsOf(withPolicies(readA))).not.toBe(rights);
		expect(["a", "b", "c"].map((name) => rights.allows({ resource: "key", access: "read" }, name))).toEqual([
			true,
			true,
			false,
		]);
	});

	it("follows a policy that changes", () => {
		const cache = newCache();
		const before = cache.rightsOf(withPolicies(readA));
		const after = cache.rightsOf(withPolicies(["a", 'key "a" { policy = "deny" }']));
		expect([before, after].map((rights) => rights.allows({ resource: "key", access: "read" }, "a"))).toEqual([
			true,
			false,
		]);
	});

	it("includes identities, and leaves out what is valid elsewhere", () => {
		const rights = newCache().rightsOf({
			...nothing,
			serviceIdentities: [{ service: "web", datacenters: [] }],
			nodeIdentities: [{ node: "n1", datacenter: "dc2" }],
		});
		expect(rights.allows({ resource: "service", access: "write" }, "web")).toBe(true);
		expect(rights.allows({ resource: "node", access: "write" }, "n1")).toBe(false);
	});

	it("refuses rights with a policy that cannot be read, each time", () => {
		const cache = newCache();
		const broken = withPolicies(readA, ["broken", "key {"]);
		expect(() => cache.rightsOf(broken)).toThrow("broken:1:5: ");
		expect(() => cache.rightsOf(broken)).toThrow("broken:1:5: ");
	});

	it("forgets what was used least recently", () => {
		const cache = newCache(2);
		const [a, b] = [cache.rightsOf(withPolicies(readA)), cache.rightsOf(withPolicies(readB))];
		expect(cache.rightsOf(withPolicies(readA))).toBe(a);
		cache.rightsOf(nothing);
		expect(cache.rightsOf(withPolicies(readA))).toBe(a);
		expect(cache.rightsOf(withPolicies(readB))).not.toBe(b);
	});
});
