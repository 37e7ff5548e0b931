import { describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import {
	create,
	createToken,
	expectLookup,
	expectPermissions,
	expectReplication,
	send,
	startAgent,
	waitUntilReady,
} from "./acl.ts";

const network = newNetwork();

// Tests access control with several agents: followers, client agents, and agents and datacenters of the real Consul,
// which exchange policies, roles and tokens with Consul's own calls.

describe("tokens and their permissions", () => {
	it("are the same at every server and client agent", async () => {
		const hosts = [1, 2, 3, 4].map((number) => `${network}.${number}`);
		const [first = "", , , last = ""] = hosts;

		for (const host of hosts) {
			const role = host === last ? [] : ["-server", "-bootstrap-expect=3"];
			startAgent("disco", host, [...role, ...hosts.slice(0, 3).map((each) => `-retry-join=${each}`)]);
		}

		for (const host of hosts) await waitUntilReady(host);
		const token = await createToken(last);

		for (const host of hosts) {
			// A follower learns of a change with the leader's next message.
			await waitUntilReady(host, token.SecretID);
			await expectPermissions(host, token);
		}

		// A token is valid immediately on the server that created it, even if that server is a follower.
		for (const host of hosts.slice(0, 3)) {
			await expectPermissions(host, await create(host, "/v1/acl/token", { Roles: [{ Name: "r" }] }));
		}

		await send(first, "DELETE", `/v1/acl/token/${token.AccessorID}`);
		for (const host of hosts.slice(0, 3)) {
			await eventually(`${host} has deleted the token`, async () => {
				return (await send(host, "GET", "/v1/agent/services", undefined, token.SecretID)).status === 403;
			});
		}
	});

	it.each([
		["disco", "consul", newNetwork()],
		["consul", "disco", newNetwork()],
	] as const)("with a server of %s, a client agent of %s finds them", async (server, client, prefix) => {
		const [serverHost, clientHost] = [`${prefix}.1`, `${prefix}.2`];
		startAgent(server, serverHost, ["-server", "-bootstrap-expect=1"]);
		startAgent(client, clientHost, [`-retry-join=${serverHost}`]);
		await waitUntilReady(clientHost);
		await expectPermissions(clientHost, await createToken(clientHost));
		if (server === "consul") return;
		const template = { TemplateName: "builtin/service", TemplateVariables: { Name: "tpl" } };
		const token = await create(serverHost, "/v1/acl/token", { TemplatedPolicies: [template] });
		const service = { Name: "tpl" };
		const registered = await send(clientHost, "PUT", "/v1/agent/service/register", service, token.SecretID);
		expect(registered).toMatchObject({ status: 200 });
	});

	it.each([["disco", "disco"]] as const)("of a primary datacenter of %s are copied to one of %s", expectReplication);

	it.each(["disco"] as const)("of a primary datacenter of %s are looked up there if they are not copied", expectLookup);
});
