import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type Pair, startPair } from "./differential/agents.ts";

// The real Consul and disco get the requests of Nomad, Ansible and Terraform, and must treat them alike.

type Side = Pair["sides"][number];

let pair: Pair;
beforeAll(async () => {
	pair = await startPair(newNetwork(), { managementToken: "8f1c2b1e-5a0e-4b5c-9d6f-2f0d5a3b7c11" });
});
afterAll(() => pair.stop());

const send = (side: Side, method: string, path: string, body?: unknown) =>
	side.send({ method, path: `/v1/${path}`, ...(body === undefined ? {} : { body: JSON.stringify(body) }) });

/** Asserts that both agents return the expected result. */
async function both<Result>(act: (side: Side) => Promise<Result>, expected: Result): Promise<void> {
	for (const side of pair.sides) expect(await act(side), side.name).toEqual(expected);
}

describe("logins", () => {
	const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
	let isDown = false;
	let issuer = "";
	const provider = createServer(({ url }, response) => {
		if (isDown) response.writeHead(503).end();
		else if (url === "/moved") response.writeHead(302, { location: "/keys" }).end();
		else {
			const keys = [{ ...publicKey.export({ format: "jwk" }), kid: "known" }];
			const document = url === "/keys" ? { keys } : { issuer, jwks_uri: `${issuer}/keys` };
			response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(document));
		}
	});
	beforeAll(async () => {
		await once(provider.listen(0, "127.0.0.1"), "listening");
		issuer = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
	});
	afterAll(() => provider.close().closeAllConnections());

	async function define(side: Side, Name: string, Config: object): Promise<void> {
		expect((await send(side, "PUT", "acl/auth-method", { Name, Type: "jwt", Config })).status).toBe(200);
		await send(side, "PUT", "acl/binding-rule", { AuthMethod: Name, BindType: "service", BindName: "web" });
	}

	async function login(side: Side, AuthMethod: string, claims: object = {}, kid = "known"): Promise<boolean> {
		const iat = Math.floor(Date.now() / 1000);
		const parts = [
			{ alg: "RS256", kid },
			{ iss: issuer, iat, exp: iat + 600, ...claims },
		];
		const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
		const BearerToken = `${signed}.${sign("SHA256", Buffer.from(signed), privateKey).toString("base64url")}`;
		return (await send(side, "POST", "acl/login", { AuthMethod, BearerToken })).status === 200;
	}

	it("find keys behind a redirect, with a setting in lower case, and have no limit", () =>
		both(async (side) => {
			await define(side, "moved", { jwksurl: `${issuer}/moved` });
			return (await Promise.all(Array.from({ length: 30 }, () => login(side, "moved")))).filter(Boolean).length;
		}, 30));

	it("with discovery need an expiry, but no bound audience", () =>
		both(
			async (side) => {
				await define(side, "discovery", { OIDCDiscoveryURL: issuer });
				return [await login(side, "discovery", { aud: "other" }), await login(side, "discovery", { exp: undefined })];
			},
			[true, false],
		));

	it("continue while the provider is down, also after a token with an unknown key", () =>
		both(
			async (side) => {
				isDown = false;
				await define(side, "outage", { JWKSURL: `${issuer}/keys` });
				const before = await login(side, "outage");
				isDown = true;
				return [before, await login(side, "outage", {}, "unknown"), await login(side, "outage")];
			},
			[true, false, true],
		));
});

it.each<[string, string, unknown]>([
	[
		"POST",
		"query",
		{ Name: "a", Service: { Service: "w", Failover: { NearestN: 3, Datacenters: ["dc2"], Targets: [] } } },
	],
	[
		"POST",
		"query",
		{ Name: "b", Service: { Service: "w", Failover: { Datacenters: [], Targets: [{ Datacenter: "dc2" }] } } },
	],
	[
		"POST",
		"query",
		{ Name: "c", Service: { Service: "w", Failover: { NearestN: 1, Targets: [{ Datacenter: "dc2" }] } } },
	],
	["POST", "query", { Name: "d", Service: { Service: "w", Tags: [null], NodeMeta: { a: null }, ServiceMeta: {} } }],
	[
		"PUT",
		"agent/service/register",
		{ Name: "a", Tags: ["a", null], Meta: { a: null }, Checks: [], TaggedAddresses: { lan: null } },
	],
	["PUT", "agent/service/register", { Name: "b", Tags: [], Meta: {}, Check: { TTL: "1m", Args: [], Header: {} } }],
	["PUT", "agent/service/register", { Name: "c", Check: { TTL: "1m", Header: { a: null, b: [null] } } }],
	["PUT", "agent/service/register", { Name: "d", Check: {}, Checks: [], Proxy: {}, Connect: {} }],
	["PUT", "agent/service/register", { Name: "e", Proxy: { Upstreams: [], Config: {}, Expose: { Paths: [] } } }],
	["PUT", "agent/check/register", { Name: "a", Args: [], ScriptArgs: ["true"], Interval: "1m" }],
	[
		"PUT",
		"catalog/register",
		{ Node: "a", Address: "a", NodeMeta: { a: null }, TaggedAddresses: { lan: null }, Checks: [] },
	],
	["PUT", "catalog/register", { Node: "b", Address: "b", Service: { Service: "b", Tags: [null], Meta: { a: null } } }],
	["PUT", "session/create", { Checks: [], NodeChecks: [], ServiceChecks: [] }],
	["PUT", "txn", [{ KV: { Verb: "set", Key: "a", Value: null } }]],
	["PUT", "acl/policy", { Name: "a", Datacenters: [] }],
	[
		"PUT",
		"acl/role",
		{ Name: "a", Policies: [], ServiceIdentities: [{ ServiceName: "a", Datacenters: [] }], NodeIdentities: [] },
	],
	[
		"PUT",
		"acl/token",
		{ Local: true, Policies: [], Roles: [], ServiceIdentities: [{ ServiceName: "a", Datacenters: [] }] },
	],
	["PUT", "acl/token", { Policies: [null] }],
])("empty lists and null: %s %s %j", async (method, path, body) => {
	const [theirs, ours] = await Promise.all(pair.sides.map((side) => send(side, method, path, body)));
	expect(ours?.status, `${theirs?.body} | ${ours?.body}`).toBe(theirs?.status);
});
