import { expect, it } from "vitest";
import { hashPolicies, policyHash, roleHash, tokenHash } from "./content-hash.ts";

const none = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };
const base64 = (hash: Uint8Array) => Buffer.from(hash).toString("base64");

// The expected values were returned by Consul 1.14.4.
it("hashes policies, roles and tokens like Consul", () => {
	const policy = { name: "p2", description: "", rules: 'key "b" { policy = "read" }', datacenters: ["dc1"] };
	expect(base64(policyHash(policy))).toBe("RG/Mcuk/OdM/aOYucTjgRfWlHXkTsg3RomnX9wVk/fk=");
	const role = {
		...none,
		name: "r1",
		description: "",
		policies: ["c826eeee-3650-024d-7221-686aedea2187"],
		nodeIdentities: [{ node: "n", datacenter: "dc1" }],
	};

	expect(base64(roleHash(role))).toBe("U5VGNl7klF7EegVuD5/4R4Y+fhdVHbIy4G2AIDXIFyA=");
	const token = {
		...none,
		description: "",
		local: false,
		policies: ["5416a1b5-d75c-655c-7eec-c06872e455c9"],
		roles: ["52b61477-70e0-e8b1-004e-ce17a0f3e494"],
		serviceIdentities: [{ service: "web", datacenters: [] }],
	};

	expect(base64(tokenHash(token))).toBe("qPWBvX5D9XzNmP64//W64OvIHnXExu2tGayMcdDwb0g=");
});

it("hashes a long policy with pauses, and only once", () => {
	const policy = { name: "long", description: "", rules: "# a comment\n".repeat(20_000), datacenters: [] };
	expect([...hashPolicies([policy])].length).toBeGreaterThan(0);
	expect([...hashPolicies([policy])]).toEqual([]);
	expect(policyHash(policy)).toEqual(policyHash({ ...policy }));
});
