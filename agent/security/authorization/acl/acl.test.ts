import { describe, expect, it } from "vitest";
import { read, write } from "../../../datacenter/testing/test-server.ts";
import { anonymousToken, globalManagement, globalReadOnly } from "../../policy/index.ts";
import { initialManagement, policy, role, startAclServer, token, unknownId } from "./testing/acl-server.ts";

// The expected error messages were recorded from Consul 1.14.4 over HTTP.

const invalidName = "has an invalid name. Only lowercase alphanumeric characters, '-' and '_' are allowed";

describe("the first leader", () => {
	it("creates the built-in policies and tokens", async () => {
		const { acl } = await startAclServer();
		expect((await acl.policies(read)).value.map(({ id }) => id)).toEqual([globalReadOnly.id, globalManagement.id]);
		expect((await acl.ownToken({ ...read, token: initialManagement })).value).toMatchObject({
			description: "Initial Management Token",
			policies: [{ id: globalManagement.id, name: "global-management" }],
		});
		expect((await acl.token(anonymousToken.accessorId, read)).value).toMatchObject({ ...anonymousToken, policies: [] });
		await expect(acl.bootstrap("", write)).rejects.toThrow("ACL bootstrap no longer allowed (reset index: 2)");
	});

	it.each([true, false])(
		"creates a deleted initial token again, unless that happens only once (%s)",
		async (isOnce) => {
			const listeners: ((isLeader: boolean) => void)[] = [];
			const leadership = { isLeader: () => true, observe: listeners.push.bind(listeners) };
			const { acl, clock, store } = await startAclServer({ createsInitialManagementOnce: isOnce }, {}, { leadership });
			const findInitial = () => store.acl.tokens.withSecret(initialManagement).value;
			await acl.deleteToken(findInitial()?.accessorId ?? "", write);

			for (const listener of listeners) listener(true);
			await clock.advanceAsync(1_000);
			expect(findInitial() === undefined).toBe(isOnce);
		},
	);

	it("leaves no timer once the server has closed", async () => {
		const closing = new AbortController();
		const { clock } = await startAclServer({}, {}, { closed: closing.signal });
		await clock.advanceAsync(2_000);
		expect(clock.pendingCount).toBe(1);

		closing.abort();
		await clock.advanceAsync(2_000);
		expect(clock.pendingCount).toBe(0);
	});
});

describe("bootstrap", () => {
	it("works once, and again with the file that names its index", async () => {
		const { acl, allowBootstrap } = await startAclServer({ initialManagement: "" });
		const first = await acl.bootstrap("", write);
		expect(first).toMatchObject({ description: "Bootstrap Token (Global Management)", local: false });
		const text = `ACL bootstrap no longer allowed (reset index: ${first.createIndex})`;
		await expect(acl.bootstrap("", write)).rejects.toMatchObject({ code: "ACL_BOOTSTRAP_DONE", message: text });
		allowBootstrap(999);
		await expect(acl.bootstrap("", write)).rejects.toThrow(
			`Invalid bootstrap reset index (specified 999, reset index: ${first.createIndex})`,
		);
		allowBootstrap(first.createIndex);
		expect((await acl.bootstrap(unknownId, write)).secretId).toBe(unknownId);
		await expect(acl.bootstrap("", write)).rejects.toMatchObject({ code: "ACL_BOOTSTRAP_DONE" });
	});

	it("refuses a secret that is not a UUID", async () => {
		const { acl } = await startAclServer({ initialManagement: "" });
		await expect(acl.bootstrap("root", write)).rejects.toMatchObject({ code: "ACL_INVALID" });
	});
});

describe("policies", () => {
	it("can be created, renamed and deleted", async () => {
		const { acl } = await startAclServer();
		const { id } = await acl.setPolicy(policy("web", { rules: 'key "a" { policy = "read" }' }), write);
		expect((await acl.policy({ name: "WEB" }, read)).value?.id).toBe(id);
		expect(await acl.setPolicy(policy("Web", { id }), write)).toMatchObject({ id, name: "Web", rules: "" });
		await acl.deletePolicy(id, write);
		await acl.deletePolicy(id, write);
		expect((await acl.policy({ id }, read)).value).toBeUndefined();
	});

	it.each([
		[policy(""), "Invalid Policy: no Name is set"],
		[policy("a b"), "Invalid Policy: invalid Name. Only alphanumeric characters, '-' and '_' are allowed"],
		[policy("global-management"), 'Invalid Policy: A Policy with Name "global-management" already exists'],
		[policy("a", { id: "zap" }), "Policy ID invalid UUID"],
		[policy("a", { id: unknownId }), `cannot find policy ${unknownId}`],
		[policy("a", { rules: "zap {" }), "Failed to parse ACL rules: "],
		[policy("a", { rules: 'key "" { policy = "zap" }' }), "Failed to parse ACL rules: "],
		[
			policy("a", { id: globalManagement.id }),
			"Changing the Rules for the builtin global-management policy is not permitted",
		],
		[
			policy("a", { ...globalManagement, datacenters: ["dc1"] }),
			"Changing the Datacenters of the builtin global-management policy is not permitted",
		],
	])("refuse %o", async (given, text) => {
		const { acl } = await startAclServer();
		await expect(acl.setPolicy(given, write)).rejects.toMatchObject({
			code: "ACL_INVALID",
			message: expect.stringContaining(text),
		});
	});

	it("that are built in cannot be deleted", async () => {
		const { acl } = await startAclServer();
		const text = "Delete operation not permitted on the builtin global-management policy";
		await expect(acl.deletePolicy(globalManagement.id, write)).rejects.toThrow(text);
		await expect(acl.deletePolicy(globalReadOnly.id, write)).rejects.toThrow("global-read-only");
	});

	it.each([
		["zap", "UUID must be 36 characters"],
		["9c1bb9d7-29b4-4cf1-92f4-5b2eb1d0a1bz", "Invalid UUID: encoding/hex: invalid byte: U+007A 'z'"],
		["9c1bb9d7929b4-4cf1-92f4-5b2eb1d0a1b5", "Input (without hyphens) must be even length"],
	])("cannot be read with the ID %s", async (id, fault) => {
		const { acl } = await startAclServer();
		const text = `failed acl policy lookup: index error: ${fault}`;
		await expect(acl.policy({ id }, read)).rejects.toThrow(text);
		await expect(acl.deletePolicy(id, write)).rejects.toThrow(text);
	});
});

describe("roles", () => {
	it("have links to policies, and merged identities", async () => {
		const { acl } = await startAclServer();
		const { id } = await acl.setPolicy(policy("P1"), write);
		const identity = (service: string, ...datacenters: string[]) => ({ service, datacenters });
		const node = { node: "n", datacenter: "dc1" };
		const created = await acl.setRole(
			role("r", {
				policies: [{ name: "p1" }, { id }],
				serviceIdentities: [identity("web", "dc2"), identity("web", "dc1", "dc2"), identity("api")],
				nodeIdentities: [node, node],
			}),
			write,
		);

		expect(created).toMatchObject({
			policies: [{ id, name: "P1" }],
			serviceIdentities: [identity("web", "dc1", "dc2"), identity("api")],
			nodeIdentities: [node],
		});
		expect((await acl.roles({ policy: id }, read)).value).toEqual([created]);

		await acl.deletePolicy(id, write);
		expect((await acl.role({ name: "R" }, read)).value?.policies).toEqual([]);
		await acl.deleteRole(created.id, write);
		expect((await acl.role({ id: created.id }, read)).value).toBeUndefined();
	});

	it.each([
		[role(""), "Invalid Role: no Name is set"],
		[role("a b"), "Invalid Role: invalid Name. Only alphanumeric characters, '-' and '_' are allowed"],
		[role("a", { id: "zap" }), "Role ID invalid UUID"],
		[role("a", { id: unknownId }), `cannot find role ${unknownId}`],
		[role("a", { policies: [{ name: "none" }] }), 'No such ACL policy with name "none"'],
		[
			role("a", { policies: [{ id: unknownId }] }),
			`Failed to apply role upsert request: No such policy with ID: ${unknownId}`,
		],
		[
			role("a", { serviceIdentities: [{ service: "", datacenters: [] }] }),
			"Service identity is missing the service name field on this role",
		],
		[role("a", { nodeIdentities: [{ node: "A", datacenter: "dc1" }] }), `Node identity ${invalidName}`],
		[
			role("a", { nodeIdentities: [{ node: "a", datacenter: "" }] }),
			"Node identity is missing the datacenter field on this role",
		],
	])("refuse %o", async (given, text) => {
		const { acl } = await startAclServer();
		await expect(acl.setRole(given, write)).rejects.toMatchObject({ code: "ACL_INVALID", message: text });
	});
});

describe("tokens", () => {
	it("can be created, changed, cloned and deleted", async () => {
		const { acl } = await startAclServer();
		const { id } = await acl.setPolicy(policy("p"), write);
		const created = await acl.setToken(token({ description: "d", policies: [{ id }, { name: "p" }] }), true, write);
		expect(created.policies).toEqual([{ id, name: "p" }]);

		const { accessorId, secretId } = created;
		const changed = await acl.setToken(token({ accessorId, description: "e" }), false, write);
		expect(changed).toMatchObject({ accessorId, secretId, description: "e", policies: [] });

		const clone = await acl.cloneToken(accessorId, "", write);
		expect(clone).toMatchObject({ description: "e", local: false });
		expect(clone.secretId).not.toBe(secretId);

		await acl.deleteToken(accessorId, write);
		await acl.deleteToken(accessorId, write);
		expect((await acl.token(accessorId, read)).value).toBeUndefined();
		await expect(acl.cloneToken(accessorId, "", write)).rejects.toMatchObject({ code: "ACL_NOT_FOUND" });
	});

	it("are listed by policy, role, service and scope", async () => {
		const { acl } = await startAclServer({ initialManagement: "" });
		const { id: policyId } = await acl.setPolicy(policy("p"), write);
		const { id: roleId } = await acl.setRole(role("r"), write);
		const identity = { service: "web", datacenters: [] };
		await acl.setToken(token({ description: "a", policies: [{ id: policyId }] }), true, write);
		await acl.setToken(token({ description: "b", roles: [{ id: roleId }], local: true }), true, write);
		await acl.setToken(token({ description: "c", serviceIdentities: [identity] }), true, write);

		const found = async (filter: Parameters<typeof acl.tokens>[0]) =>
			(await acl.tokens(filter, read)).value.map(({ description }) => description).sort();
		expect(await found({ policy: policyId })).toEqual(["a"]);
		expect(await found({ role: roleId.toUpperCase() })).toEqual(["b"]);
		expect(await found({ serviceName: "web" })).toEqual(["c"]);
		expect(await found({ includeGlobal: false })).toEqual(["b"]);
		expect(await found({ includeLocal: false })).toEqual(["Anonymous Token", "a", "c"]);
		await expect(found({ policy: policyId, role: roleId })).rejects.toThrow("can only filter by one of");
	});

	it.each([
		[{ accessorId: "zap" }, "Invalid Token: AccessorID - not a valid UUID"],
		[{ secretId: "allow" }, "Invalid Token: SecretID - not a valid UUID"],
		[{ secretId: initialManagement }, "Invalid Token: SecretID is already in use"],
		[{ accessorId: initialManagement }, "Invalid Token: AccessorID is already in use"],
		[
			{ secretId: "00000000-0000-0000-0000-000000000005" },
			'Invalid Token: SecretID - UUIDs with the prefix "00000000-0000-0000-0000-0000000000" are reserved',
		],
		[{ expiresAfterMs: 1_000 }, "ExpirationTime cannot be less than 1m0s in the future (was 1s)"],
		[{ expiresAfterMs: 90_000_000 }, "ExpirationTime cannot be more than 24h0m0s in the future (was 25h0m0s)"],
		[{ expiresAfterMs: -1_000 }, "Token Expiration TTL '-1s' should be > 0"],
		[{ expiresAfterMs: 90_000, expiresMs: 1 }, "Token Expiration TTL and Expiration Time cannot both be set"],
		[{ expiresMs: 1 }, "ExpirationTime cannot be before CreateTime"],
		[{ authMethod: "x" }, "AuthMethod field is disallowed outside of login"],
		[{ policies: [{ id: unknownId }] }, `No such ACL policy with ID "${unknownId}"`],
		[
			{ policies: [{ id: "zap" }] },
			'Error looking up policy for ID: "zap": failed acl policy lookup: index error: UUID must be 36 characters',
		],
		[{ roles: [{ name: "none" }] }, 'No such ACL role with name "none"'],
		[{ serviceIdentities: [{ service: "A B", datacenters: [] }] }, `Service identity "A B" ${invalidName}`],
		[
			{ serviceIdentities: [{ service: "a", datacenters: ["dc1"] }], local: true },
			'Service identity "a" cannot specify a list of datacenters on a local token',
		],
		[
			{ templatedPolicies: [{ template: "none", name: "", datacenters: [] }] },
			'no such ACL templated policy with Name "none"',
		],
	])("refuse %o", async (fields, text) => {
		const { acl } = await startAclServer();
		const refused = acl.setToken(token(fields), true, write);
		await expect(refused).rejects.toMatchObject({ code: "ACL_INVALID", message: text });
	});

	it("keep their secret, scope and expiry", async () => {
		const { acl } = await startAclServer();
		const { accessorId, expiresMs = 0 } = await acl.setToken(token({ expiresAfterMs: 300_000 }), true, write);
		const change = (fields: Parameters<typeof token>[0]) =>
			acl.setToken(token({ accessorId, ...fields }), false, write);
		await expect(change({ secretId: unknownId })).rejects.toThrow("Changing a token's SecretID is not permitted");
		await expect(change({ secretId: "allow" })).rejects.toThrow("Permission denied: Cannot modify root ACL");
		await expect(change({ local: true })).rejects.toThrow(`Cannot toggle local mode of ${accessorId}`);
		await expect(change({ authMethod: "x" })).rejects.toThrow(`Cannot change AuthMethod of ${accessorId}`);

		const text = `Cannot change expiration time of ${accessorId}`;
		await expect(change({ expiresAfterMs: 300_000 })).rejects.toThrow(text);
		await expect(change({ expiresMs: expiresMs + 1 })).rejects.toThrow(text);
		expect(await change({ expiresMs })).toMatchObject({ expiresMs });
		expect(await change({ description: "x" })).toMatchObject({ expiresMs, description: "x" });
		await expect(change({ accessorId: unknownId })).rejects.toThrow(`Cannot find token "${unknownId}"`);
	});

	it("expire, and the leader deletes them", async () => {
		const { acl, clock, store } = await startAclServer();
		const { accessorId, secretId } = await acl.setToken(token({ expiresAfterMs: 60_000 }), true, write);
		clock.advance(60_000);
		expect((await acl.token(accessorId, read)).value).toBeUndefined();
		expect((await acl.ownToken({ ...read, token: secretId })).value).toBeUndefined();
		expect((await acl.tokens({}, read)).value.map((each) => each.accessorId)).not.toContain(accessorId);
		await clock.advanceAsync(2_000);
		expect(store.acl.tokens.get(accessorId).value).toBeUndefined();
	});

	it("cannot delete themselves or the anonymous token", async () => {
		const { acl } = await startAclServer();
		const { accessorId, secretId } = await acl.setToken(token(), true, write);
		await expect(acl.deleteToken(accessorId, { ...write, token: secretId })).rejects.toThrow(
			"Deletion of the request's authorization token is not permitted",
		);
		await expect(acl.deleteToken(anonymousToken.accessorId, write)).rejects.toThrow(
			"Delete operation not permitted on the anonymous token",
		);
	});

	it("show all policies that determine their permissions", async () => {
		const { acl } = await startAclServer();
		const { id } = await acl.setPolicy(policy("p"), write);
		await acl.setRole(role("r", { policies: [{ id }] }), write);
		const web = { service: "web", datacenters: [] };
		const { accessorId } = await acl.setToken(token({ roles: [{ name: "r" }], serviceIdentities: [web] }), true, write);
		const { value } = await acl.expandedToken(accessorId, read);
		expect(value?.policies.map(({ description, name }) => description || name)).toEqual([
			"p",
			'synthetic policy for service identity "web"',
		]);
		expect(value).toMatchObject({ roles: [{ name: "r" }], defaultPolicy: "deny", downPolicy: "extend-cache" });
		expect((await acl.expandedToken(undefined, read)).value?.token.accessorId).toBe(anonymousToken.accessorId);
	});
});
