import { expect, test } from "vitest";
import { settle } from "../../../../lib/env/testing/index.ts";
import { read, write } from "../../../datacenter/testing/test-server.ts";
import { validateIdentities } from "./grants.ts";
import { extractMappedClaims } from "./login/claims.ts";
import { parseJwt, requireValidClaims } from "./login/jwt.ts";
import { createRemoteDnsToken, remoteTokenMapper } from "./remote-dns-token.ts";
import { policy, role, startAclServer, token, unknownId } from "./testing/acl-server.ts";

test.each([
	["disco/env", "", "must be a prefix"],
	["disco/env", 'a" { policy = "write" } #', "must be a prefix"],
	["builtin/service", 'a"', "invalid name"],
	["builtin/dns", "a", "no variables"],
	["", "a", "missing the template name"],
])("the template %j cannot be filled with %j", (template, name, reason) => {
	const identities = token({ templatedPolicies: [{ template, name, datacenters: [] }] });
	expect(() => validateIdentities(identities, "token", false)).toThrow(reason);
});

test("a policy or role cannot be renamed to another one's name", async () => {
	const { acl } = await startAclServer();
	await Promise.all([acl.setPolicy(policy("a"), write), acl.setRole(role("a"), write)]);
	const [secondPolicy, secondRole] = await Promise.all([
		acl.setPolicy(policy("b"), write),
		acl.setRole(role("b"), write),
	]);

	await expect(acl.setPolicy(policy("a", { id: secondPolicy.id }), write)).rejects.toThrow("already exists");
	await expect(acl.setRole(role("a", { id: secondRole.id }), write)).rejects.toThrow("already exists");
});

test("two concurrent requests cannot create a token with the same ID", async () => {
	const { acl } = await startAclServer();
	const create = () => acl.setToken(token({ accessorId: "b1a5c3d2-0000-0000-0000-000000000001" }), true, write);
	expect((await Promise.allSettled([create(), create()])).map(({ status }) => status)).toEqual([
		"fulfilled",
		"rejected",
	]);
});

test("the first token cannot have a well-known secret", async () => {
	const { acl } = await startAclServer({ initialManagement: "" });
	await expect(acl.bootstrap("00000000-0000-0000-0000-000000000002", write)).rejects.toThrow("reserved");
});

test.each([
	[{ nbf: 1, iat: 2_000, exp: 3_000 }, "issued in the future"],
	[{ iat: 1, exp: "never" }, "no known key"],
])("a login with the claims %j is refused", (claims, reason) => {
	const config = { source: {}, issuer: "", nowMs: 1_000_000, clockSkewMs: 0, boundAudiences: [] } as never;
	expect(() => requireValidClaims({ iat: 1, exp: 3_000 }, config)).not.toThrow();
	expect(() => requireValidClaims(claims, config)).toThrow(reason);
});

test("a login's token has a limited size, and its mapped claims must be text", () => {
	const [mapped, none] = [new Map([["a", "a"]]), new Map<string, string>()];
	expect(() => parseJwt(`e30.e30.${"a".repeat(65_536)}`)).toThrow("longer than");
	expect(() => extractMappedClaims({ a: {} }, { claimMappings: mapped, listClaimMappings: none })).toThrow("to string");
	expect(() => extractMappedClaims({ a: [{}] }, { claimMappings: none, listClaimMappings: mapped })).toThrow(
		"as string",
	);
});

test("a node identity needs a name", () => {
	const identities = token({ nodeIdentities: [{ node: "", datacenter: "dc1" }] });
	expect(() => validateIdentities(identities, "token", false)).toThrow("missing the node name");
});

test("only an ID names a token to change or delete, and logging out needs a known token", async () => {
	const { acl } = await startAclServer();
	await expect(acl.setToken(token({ accessorId: "anonymous" }), false, write)).rejects.toThrow("not a valid UUID");
	await expect(acl.deleteToken("anonymous", write)).rejects.toThrow("invalid UUID");
	await expect(acl.logout({ ...write, token: unknownId })).rejects.toMatchObject({ code: "ACL_NOT_FOUND" });
});

test("a change that races with a token's deletion fails, and does not bring the token back", async () => {
	const { acl } = await startAclServer();
	const { accessorId } = await acl.setToken(token(), true, write);
	const deleted = acl.deleteToken(accessorId, write);
	await expect(acl.setToken(token({ accessorId }), false, write)).rejects.toThrow("Cannot find token");
	await deleted;
	expect((await acl.token(accessorId, read)).value).toBeUndefined();
});

test("a server whose clock has not been compared deletes no expired token", async () => {
	let isCompared = false;
	const { acl, clock, store } = await startAclServer({}, {}, { isClockCompared: () => isCompared });
	const { accessorId } = await acl.setToken(token({ expiresAfterMs: 60_000 }), true, write);
	await clock.advanceAsync(70_000);
	expect(store.acl.tokens.get(accessorId).value).toBeDefined();

	isCompared = true;
	await clock.advanceAsync(2_000);
	await settle();
	expect(store.acl.tokens.get(accessorId).value).toBeUndefined();
});

test("only a local token for DNS is replaced by the token for other datacenters", async () => {
	const { acl, store } = await startAclServer();
	await createRemoteDnsToken(acl);
	await createRemoteDnsToken(acl);
	const templatedPolicies = [{ template: "builtin/dns", name: "", datacenters: [] }];
	const isReplaced = async (fields: Parameters<typeof token>[0]) => {
		const { secretId } = await acl.setToken(token(fields), true, write);
		return remoteTokenMapper(() => store.acl)(secretId) !== secretId;
	};

	expect(await isReplaced({ local: true, templatedPolicies })).toBe(true);
	expect(await isReplaced({ local: false, templatedPolicies })).toBe(false);
	expect(await isReplaced({ local: true })).toBe(false);
	expect(remoteTokenMapper(() => store.acl)(unknownId)).toBe(unknownId);
});
