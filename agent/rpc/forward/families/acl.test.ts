import { describe, expect, it } from "vitest";
import { read, write } from "../../../datacenter/testing/test-server.ts";
import type { AclEndpoints } from "../../../endpoints/acl-endpoints.ts";
import {
	aclTestSettings,
	initialManagement,
	policy,
	role,
	token,
	unknownId,
} from "../../../security/authorization/acl/testing/acl-server.ts";
import { anonymousToken, globalManagement } from "../../../security/policy/index.ts";
import { methods } from "../../wire/methods.ts";
import type { Method } from "../../wire/rpc.ts";
import { callServer } from "../servers.ts";
import { serverAddress, startPair } from "../testing/server-pair.ts";

/** Starts a server with access control, and a client that calls it. */
async function startAclPair() {
	const pair = await startPair({ acl: aclTestSettings() });
	await pair.clock.advanceAsync(0);
	const { acl } = pair.endpoints;
	const remote = pair.client.acl;
	const ask = <Argument, Reply>(method: Method<Argument, Reply>, argument: Partial<Argument>) => {
		const { clientNetwork: network, clock } = pair;
		return pair.during(callServer({ network, clock }, serverAddress, { method, argument, timeoutMs: 1_000 }));
	};
	return { ...pair, acl, remote, ask };
}

async function outcomeOf(asked: Promise<unknown>): Promise<unknown> {
	try {
		return await asked;
	} catch (error) {
		const { code, message } = error as { readonly code?: string; readonly message: string };
		return { code, message };
	}
}

describe("a client", () => {
	it("gets the same replies and errors as the server's own endpoints", async () => {
		const { acl, remote, during } = await startAclPair();
		const { id } = await during(
			remote.setPolicy(policy("p", { rules: 'operator = "read"', datacenters: ["dc1"] }), write),
		);
		const identities = {
			serviceIdentities: [{ service: "web", datacenters: ["dc1"] }],
			nodeIdentities: [{ node: "n", datacenter: "dc1" }],
			templatedPolicies: [{ template: "builtin/service", name: "api", datacenters: [] }],
		};
		const { id: roleId } = await during(remote.setRole(role("r", { policies: [{ name: "p" }], ...identities }), write));
		const made = await during(
			remote.setToken(
				token({ name: "n", policies: [{ id }], roles: [{ name: "r" }], ...identities, expiresAfterMs: 90_000 }),
				true,
				write,
			),
		);

		expect((await acl.token(made.accessorId, read)).value).toEqual(made);
		const questions: readonly ((to: AclEndpoints) => Promise<unknown>)[] = [
			(to) => to.policy({ id }, read),
			(to) => to.policy({ name: "none" }, read),
			(to) => to.policy({ id: "zap" }, read),
			(to) => to.policies(read),
			(to) => to.role({ name: "R" }, read),
			(to) => to.roles({ policy: id }, read),
			(to) => to.roles({ policy: unknownId }, read),
			(to) => to.token(made.accessorId, read),
			(to) => to.token(unknownId, read),
			(to) => to.ownToken({ ...read, token: made.secretId }),
			(to) => to.expandedToken(made.accessorId, read),
			(to) => to.expandedToken(undefined, read),
			(to) => to.tokens({ role: roleId }, read),
			(to) => to.tokens({ includeLocal: false }, read),
			(to) => to.setToken(token({ policies: [{ name: "none" }] }), true, write),
			(to) => to.setToken(token({ expiresAfterMs: -1_000 }), true, write),
			(to) => to.cloneToken(unknownId, "", write),
			(to) => to.deletePolicy(globalManagement.id, write),
			(to) => to.bootstrap("", write),
			(to) => to.replication(read),
			(to) => to.authMethods(read),
			(to) => to.bindingRules({}, read),
			(to) =>
				to.setAuthMethod(
					{
						name: "m",
						type: "oidc",
						displayName: "",
						description: "",
						maxTokenTtlMs: 0,
						tokenLocality: "",
						config: {},
					},
					write,
				),
			(to) => to.login({ authMethod: "none", bearerToken: "x", meta: {} }, write),
			(to) => to.logout({ ...write, token: initialManagement }),
		];

		for (const [at, question] of questions.entries()) {
			const expected = await during(outcomeOf(question(acl)));
			expect(await during(outcomeOf(question(remote))), `question ${at}`).toEqual(expected);
		}
	});
});

describe("an agent of Consul", () => {
	it("resolves a token's permissions, with templates as policies", async () => {
		const { acl, ask } = await startAclPair();
		const template = { template: "builtin/service", name: "web", datacenters: [] };
		const { id } = await acl.setPolicy(policy("p"), write);
		const { id: roleId } = await acl.setRole(role("r", { policies: [{ id }] }), write);
		const { secretId } = await acl.setToken(
			token({ roles: [{ name: "r" }], templatedPolicies: [template] }),
			true,
			write,
		);
		const { Token } = await ask(methods.tokenRead, { TokenID: secretId, TokenIDType: "secret" });
		const PolicyIDs = [id, ...(Token?.policies ?? []).map(({ id }) => id)];
		const found = await ask(methods.policyResolve, {
			Token: secretId,
			PolicyIDs,
		});

		expect(found.Policies?.map(({ rules }) => rules)).toEqual(["", expect.stringContaining('service "web"')]);
		expect(await ask(methods.roleResolve, { Token: secretId, RoleIDs: [roleId] })).toMatchObject({
			Roles: [{ id: roleId, policies: [{ id, name: "p" }] }],
		});

		const strange = ask(methods.policyResolve, { Token: secretId, PolicyIDs: [globalManagement.id] });
		await expect(strange).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
	});

	it("asks whether a token has permissions", async () => {
		const { acl, ask } = await startAclPair();
		await acl.setPolicy(policy("p", { rules: 'key_prefix "a" { policy = "read" }' }), write);
		const { secretId } = await acl.setToken(token({ policies: [{ name: "p" }] }), true, write);
		const question = (Access: string, Segment: string) => ({ Resource: "key", Segment, Access });
		const Requests = [question("read", "ab"), question("write", "ab"), question("read", "b")];
		const replies = await ask(methods.authorize, {
			Token: secretId,
			Requests,
		});
		expect(replies?.map(({ Allow }) => Allow)).toEqual([true, false, false]);
	});

	it("gets the anonymous token, and no token for an unknown secret", async () => {
		const { ask } = await startAclPair();
		const secret = (TokenID: string) => ask(methods.tokenRead, { TokenID, TokenIDType: "secret" });
		expect(await secret("anonymous")).toMatchObject({ Token: { accessorId: anonymousToken.accessorId } });
		expect(await secret(unknownId)).toMatchObject({ Token: null });
	});
});

it("a server without access control refuses its methods", async () => {
	const { client, during } = await startPair();
	await expect(during(client.acl.policies(read))).rejects.toMatchObject({ message: "ACL support disabled" });
});
