import { constants, createSign, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { FakeClock } from "../../../../../lib/env/testing/index.ts";
import { read, write } from "../../../../datacenter/testing/test-server.ts";
import type { AclAuthMethodContent, AclBindingRuleContent } from "../../../../state/index.ts";
import type { AclSettings } from "../index.ts";
import { initialManagement, policy, role, startAclServer, unknownId } from "../testing/acl-server.ts";
import type { Claims } from "./claims.ts";
import { parseJwt } from "./jwt.ts";
import { createKeySource } from "./key-source.ts";

// The expected error messages were recorded from Consul 1.14.4 over HTTP.

const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const otherKeys = generateKeyPairSync("ec", { namedCurve: "P-256" });
const pem = (key: KeyObject) => key.export({ type: "spki", format: "pem" }).toString();

const encoded = (value: unknown) => Buffer.from(JSON.stringify(value)).toString("base64url");

function jwt(claims: unknown, key = privateKey, header: object = { alg: "RS256" }): string {
	const signed = `${encoded(header)}.${encoded(claims)}`;
	const signature = createSign("SHA256").update(signed).sign({ key, dsaEncoding: "ieee-p1363" });
	return `${signed}.${signature.toString("base64url")}`;
}

function method(fields: Partial<AclAuthMethodContent> = {}, config: object = {}): AclAuthMethodContent {
	const texts = { displayName: "", description: "", tokenLocality: "" };
	return {
		name: "ci",
		type: "jwt",
		...texts,
		maxTokenTtlMs: 0,
		config: {
			JWTValidationPubKeys: [pem(publicKey)],
			BoundIssuer: "iss",
			BoundAudiences: ["aud"],
			ClaimMappings: { sub: "user", "/a/b": "deep" },
			ListClaimMappings: { groups: "groups" },
			...config,
		},
		...fields,
	};
}

function rule(fields: Partial<AclBindingRuleContent> = {}): AclBindingRuleContent {
	const texts = { id: "", description: "", selector: "", bindVariable: "" };
	return { ...texts, authMethod: "ci", bindType: "service", bindName: `\${value.user}`, ...fields };
}

/** Starts a server with an auth method, and returns a function that logs in with claims. */
async function startLogins(
	given = method(),
	rules: readonly AclBindingRuleContent[] = [rule()],
	settings: Partial<AclSettings> = {},
) {
	const selectorFilter =
		(selector: string) =>
		({ values }: Claims) =>
			values.get("user") === selector;
	const server = await startAclServer({ selectorFilter, ...settings });
	const { acl, clock } = server;
	const seconds = Math.floor(clock.nowMs() / 1000);
	await acl.setAuthMethod(given, write);
	for (const each of rules) await acl.setBindingRule(each, write);
	const valid = { iss: "iss", aud: "aud", sub: "Bob", groups: ["dev"], iat: seconds, exp: seconds + 60 };
	const loginWith = (bearerToken: string, meta = {}) => acl.login({ authMethod: "ci", bearerToken, meta }, write);
	return { ...server, seconds, valid, loginWith, login: (claims: object) => loginWith(jwt({ ...valid, ...claims })) };
}

describe("a login", () => {
	it("creates a token with what the matching rules grant", async () => {
		const rules = [
			rule({ selector: "Bob", bindName: `svc-\${value.user}` }),
			rule({ selector: "Ann", bindName: "admin" }),
			rule({ bindType: "node", bindName: "n1" }),
			rule({ bindType: "role", bindName: "r" }),
			rule({ bindType: "role", bindName: "none" }),
			rule({ bindType: "policy", bindName: "p" }),
			rule({ bindType: "templated-policy", bindName: "builtin/service", bindVariable: `\${value.user}` }),
		];
		const { acl, valid, loginWith } = await startLogins(method({ maxTokenTtlMs: 300_000 }), rules);

		await acl.setRole(role("r"), write);
		await acl.setPolicy(policy("p"), write);
		const token = await loginWith(jwt(valid), { b: "1", a: "<x>" });
		expect(token).toMatchObject({
			description: 'token created via login: {"a":"\\u003cx\\u003e","b":"1"}',
			authMethod: "ci",
			local: true,
			serviceIdentities: [{ service: "svc-bob" }],
			nodeIdentities: [{ node: "n1", datacenter: "dc1" }],
			roles: [{ name: "r" }],
			policies: [{ name: "p" }],
			templatedPolicies: [{ template: "builtin/service", name: "bob" }],
			expiresMs: token.createdMs + 300_000,
		});

		await acl.logout({ ...write, token: token.secretId });
		expect((await acl.token(token.accessorId, read)).value).toBeUndefined();
	});

	it("is refused without a token if no rule matches", async () => {
		const { acl, login } = await startLogins(method(), [rule({ selector: "Ann" })]);
		await expect(login({})).rejects.toMatchObject({ code: "PERMISSION_DENIED", message: "Permission denied" });
		expect((await acl.tokens({ authMethod: "ci" }, read)).value).toEqual([]);
	});

	it.each([
		[{ iss: "x" }, "error validating claims: square/go-jose/jwt: validation failed, invalid issuer claim (iss)"],
		[{ aud: "x" }, "error validating claims: aud claim does not match any bound audience"],
		[{ exp: 1 }, "error validating claims: square/go-jose/jwt: validation failed, token is expired (exp)"],
		[{ nbf: 9e9 }, "error validating claims: square/go-jose/jwt: validation failed, token not valid yet (nbf)"],
		[{ exp: undefined, iat: undefined }, "no issue time, notbefore, or expiration time encoded in token"],
		[{ groups: { a: 1 } }, '"groups" list claim could not be converted to string list'],
		[{ sub: "a b" }, 'computed "service" bind name for bind target is invalid: "a b"'],
	])("with the claims %o is refused", async (claims, text) => {
		const { login } = await startLogins();
		await expect(login(claims)).rejects.toMatchObject({ code: "ACL_INVALID", message: text });
	});

	it("reads the settings in any letter case, and returns them as they were given", async () => {
		const config = {
			JWTValidationPubkeys: [pem(publicKey)],
			boundaudiences: ["aud", null],
			CLAIMMAPPINGS: { sub: "user" },
		};
		const { acl, login } = await startLogins(method({ config }));
		await expect(login({})).resolves.toMatchObject({ serviceIdentities: [{ service: "bob" }] });
		await expect(login({ aud: "other" })).rejects.toThrow("does not match any bound audience");
		expect((await acl.authMethod("ci", read)).value?.config).toEqual(config);
		await expect(acl.setAuthMethod(method({}, { boundissuer: "x" }), write)).rejects.toThrow(
			"invalid keys: boundissuer",
		);
	});

	it("accepts clocks that differ a little, and several audiences", async () => {
		const { login, seconds } = await startLogins();
		await expect(login({ exp: seconds - 30, aud: ["x", "aud"] })).resolves.toMatchObject({ authMethod: "ci" });
	});

	it("accepts each type of key next to keys of other types, also short RSA keys", async () => {
		const short = generateKeyPairSync("rsa", { modulusLength: 1024 });
		const edwards = generateKeyPairSync("ed25519");
		const keys = [short.publicKey, edwards.publicKey, otherKeys.publicKey, publicKey].map(pem);
		const { loginWith, valid } = await startLogins(method({}, { JWTValidationPubKeys: keys }));
		const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };

		for (const [alg, hash, key] of [
			["RS256", "SHA256", { key: short.privateKey }],
			["PS256", "SHA256", { key: short.privateKey, ...pss }],
			["RS512", "SHA512", { key: privateKey }],
			["PS384", "SHA384", { key: privateKey, ...pss }],
			["ES256", "SHA256", { key: otherKeys.privateKey, dsaEncoding: "ieee-p1363" }],
			["EdDSA", null, { key: edwards.privateKey }],
		] as const) {
			const signed = `${encoded({ alg })}.${encoded(valid)}`;
			const signature = sign(hash, Buffer.from(signed), key).toString("base64url");
			await expect(loginWith(`${signed}.${signature}\n`), alg).resolves.toMatchObject({ authMethod: "ci" });
			const changed = `${encoded({ alg })}.${encoded({ ...valid, sub: "Ann" })}.${signature}`;
			await expect(loginWith(changed), alg).rejects.toThrow("no known key");
		}
	});

	it("never shows the credential in an error", async () => {
		const { loginWith, valid } = await startLogins();
		for (const bearerToken of ["", "secret", "a.secret.c", jwt(valid, otherKeys.privateKey), `${jwt(valid)}secret`]) {
			const failure = await loginWith(bearerToken).catch((error: unknown) => String(error));
			expect(failure).toMatch(/^DiscoError: |^Error: /);
			expect(failure).not.toContain("secret");
		}
	});

	it("refuses tokens whose signature does not prove anything", async () => {
		const { loginWith, valid } = await startLogins();
		const text = "no known key successfully validated the token signature";
		const unsigned = `${encoded({ alg: "none" })}.${encoded(valid)}.`;
		const shared = jwt(valid, privateKey, { alg: "HS256" });
		for (const bearerToken of [unsigned, shared]) await expect(loginWith(bearerToken)).rejects.toThrow(text);
		const critical = jwt(valid, privateKey, { alg: "RS256", crit: ["exp"] });
		await expect(loginWith(critical)).rejects.toThrow("error parsing token");
	});

	it("needs a known method; only tokens of logins can log out", async () => {
		const { acl } = await startAclServer();
		const login = acl.login({ authMethod: "none", bearerToken: "x", meta: {} }, write);
		await expect(login).rejects.toThrow('ACL not found: auth method "none" not found');
		await expect(acl.logout({ ...write, token: initialManagement })).rejects.toThrow(
			"Permission denied: token wasn't created via login",
		);
	});
});

describe("keys of another server", () => {
	let server: Server | undefined;
	afterEach(() => void server?.close());

	/** Starts a server that publishes keys; `documents` maps paths to JSON. */
	async function publish(documents: (url: string) => Readonly<Record<string, unknown>>): Promise<string> {
		server = createServer((request, response) => {
			const document = documents(`http://${request.headers.host}`)[request.url ?? ""];
			response.writeHead(document === undefined ? 404 : 200).end(JSON.stringify(document));
		});
		await new Promise<void>((resolve) => server?.listen(0, "127.0.0.1", resolve));
		return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	}

	const keysOf = (...keys: readonly KeyObject[]) => ({
		keys: keys.map((key, at) => ({ ...key.export({ format: "jwk" }), kid: `k${at}` })),
	});

	it("are fetched, and again when a token names a new one", async () => {
		let keys = keysOf(publicKey);
		const url = await publish(() => ({ "/keys": keys }));
		const { valid, loginWith, clock } = await startLogins(
			method({}, { JWTValidationPubKeys: undefined, JWKSURL: `${url}/keys` }),
		);
		await expect(loginWith(jwt(valid, privateKey, { alg: "RS256", kid: "k0" }))).resolves.toBeDefined();
		const newer = jwt(valid, otherKeys.privateKey, { alg: "ES256", kid: "k1" });
		await expect(loginWith(newer)).rejects.toThrow("no known key");
		keys = keysOf(publicKey, otherKeys.publicKey);
		clock.advance(10_000);
		await expect(loginWith(newer)).resolves.toBeDefined();
	});

	it("are found through OpenID Connect, whose issuer must be the address", async () => {
		const url = await publish((issuer) => ({
			"/.well-known/openid-configuration": { issuer, jwks_uri: `${issuer}/keys` },
			"/keys": keysOf(publicKey),
		}));
		const config = { JWTValidationPubKeys: undefined, BoundIssuer: "", OIDCDiscoveryURL: url };
		const { login } = await startLogins(method({}, config));
		await expect(login({ iss: url })).resolves.toBeDefined();
		await expect(login({ iss: "other" })).rejects.toThrow("invalid issuer claim");
		await expect(login({ iss: url, exp: undefined })).rejects.toThrow("token has no expiration time");
	});

	it.each([false, true])("of OpenID Connect accept any audience only with -compat (%s)", async (allowsAnyAudience) => {
		const url = await publish((issuer) => ({
			"/.well-known/openid-configuration": { issuer, jwks_uri: `${issuer}/keys` },
			"/keys": keysOf(publicKey),
		}));
		const config = { JWTValidationPubKeys: undefined, BoundIssuer: "", BoundAudiences: [], OIDCDiscoveryURL: url };
		const { login } = await startLogins(method({}, config), [rule()], { allowsAnyAudience });
		const result = await login({ iss: url }).then(() => "accepted", String);
		expect(result).toContain(allowsAnyAudience ? "accepted" : "no audiences are bound");
	});

	it("stay valid for a day while the provider is down, which is asked once in ten seconds", async () => {
		let isDown = false;
		let requests = 0;

		const url = await publish(() => {
			requests++;
			return isDown ? {} : { "/keys": keysOf(publicKey) };
		});

		const { valid, loginWith, clock } = await startLogins(
			method({}, { JWTValidationPubKeys: undefined, JWKSURL: `${url}/keys` }),
		);
		const login = (kid: string) => loginWith(jwt({ ...valid, exp: 9e9 }, privateKey, { alg: "RS256", kid }));
		const outcomes = async (...kids: string[]) =>
			(await Promise.allSettled(kids.map(login))).map(({ status }) => status);

		expect(await outcomes("k0", "k0", "k0")).toEqual(["fulfilled", "fulfilled", "fulfilled"]);
		// The other request was made when the auth method was created.
		expect(requests).toBe(2);

		isDown = true;
		clock.advance(600_000);
		expect(await outcomes("new", "k0", "new")).toEqual(["rejected", "fulfilled", "rejected"]);
		expect(await outcomes("new", "k0")).toEqual(["rejected", "fulfilled"]);
		expect(requests).toBe(3);

		clock.advance(24 * 3_600_000);
		await expect(login("k0")).rejects.toThrow("fetching keys");
		isDown = false;
		clock.advance(10_000);
		expect(await outcomes("k0")).toEqual(["fulfilled"]);
	});

	it("must be reachable when the method is created", async () => {
		const url = await publish(() => ({}));
		const { acl } = await startAclServer();
		const given = method({}, { JWTValidationPubKeys: undefined, JWKSURL: `${url}/keys` });
		await expect(acl.setAuthMethod(given, write)).rejects.toThrow("Invalid Auth Method: error checking JWKSURL: ");
	});
});

describe("auth methods", () => {
	it.each([
		[method({ name: "" }), "Invalid Auth Method: no Name is set"],
		[method({ type: "kubernetes" }), 'disco does not support the type "kubernetes"'],
		[method({ maxTokenTtlMs: 1_000 }), "MaxTokenTTL 1s cannot be less than 1m0s"],
		[method({ tokenLocality: "x" }), "TokenLocality should be one of 'local' or 'global'"],
		[method({}, { Zap: 1 }), "'' has invalid keys: Zap"],
		[method({}, { JWTValidationPubKeys: ["x"] }), "error parsing public key JWTValidationPubKeys[0]"],
		[
			method({}, { JWTValidationPubKeys: [privateKey.export({ type: "pkcs8", format: "pem" })] }),
			"error parsing public key JWTValidationPubKeys[0]",
		],
		[method({}, { JWKSURL: "http://127.0.0.1:1" }), "exactly one of 'JWTValidationPubKeys', 'JWKSURL'"],
		[method({}, { JWTSupportedAlgs: ["HS256"] }), "Invalid supported algorithm: HS256"],
		[method({}, { ClaimMappings: { a: "x", b: "x" } }), 'ClaimMappings contains multiple mappings for key "x"'],
	])("refuse %o", async (given, text) => {
		const { acl } = await startAclServer();
		const refused = acl.setAuthMethod(given, write);
		await expect(refused).rejects.toMatchObject({ code: "ACL_INVALID", message: expect.stringContaining(text) });
	});

	it("keep their type, and take their tokens with them", async () => {
		const { acl, login } = await startLogins();
		const { accessorId } = await login({});
		await expect(acl.setAuthMethod(method({ type: "oidc" }), write)).rejects.toThrow("Type field");
		expect(await acl.setAuthMethod(method({ type: "", description: "x" }), write)).toMatchObject({ type: "jwt" });
		await acl.deleteAuthMethod("ci", write);
		expect((await acl.token(accessorId, read)).value).toBeUndefined();
		expect((await acl.bindingRules({}, read)).value).toEqual([]);
	});
});

describe("binding rules", () => {
	it.each([
		[rule({ authMethod: "" }), "Invalid Binding Rule: no AuthMethod is set"],
		[rule({ authMethod: "none" }), 'cannot find auth method with name "none"'],
		[rule({ bindType: "" }), "Invalid Binding Rule: no BindType is set"],
		[rule({ bindName: "" }), "Invalid Binding Rule: no BindName is set"],
		[rule({ bindType: "x" }), 'Invalid Binding Rule: unknown BindType "x"'],
		[rule({ bindName: "A B" }), "Invalid Binding Rule: invalid BindName"],
		[rule({ bindName: `x-\${sa.name}` }), "invalid BindName: 1:5: unknown variable accessed: sa.name"],
		[
			rule({ bindName: `\${value.user` }),
			'invalid BindName: parse error at 1:13: expected "}" but found end of string',
		],
	])("refuse %o", async (given, text) => {
		const { acl } = await startLogins(method(), []);
		const refused = acl.setBindingRule(given, write);
		await expect(refused).rejects.toMatchObject({ code: "ACL_INVALID", message: expect.stringContaining(text) });
	});

	it("belong to one method", async () => {
		const { acl } = await startLogins(method(), []);
		await acl.setAuthMethod(method({ name: "other" }), write);
		const { id } = await acl.setBindingRule(rule(), write);
		await expect(acl.setBindingRule(rule({ id, authMethod: "other" }), write)).rejects.toThrow("immutable");
		const changed = await acl.setBindingRule(rule({ id, authMethod: "", bindName: "web" }), write);
		expect(changed).toMatchObject({ authMethod: "ci", bindName: "web" });
		await acl.deleteBindingRule(id, write);
		expect((await acl.bindingRule(id, read)).value).toBeUndefined();
	});
});

it.each([
	[{ name: "a b" }, {}, "invalid Name"],
	[{ maxTokenTtlMs: 25 * 3_600_000 }, {}, "cannot be more than"],
	[{}, { JWKSCACert: "x" }, "unless 'JWKSURL' is set"],
	[{}, { OIDCDiscoveryCACert: "x" }, "unless 'OIDCDiscoveryURL' is set"],
	[{}, { BoundIssuer: ["iss"] }, "expected type 'string'"],
	[{}, { BoundAudiences: [1] }, "expected a list"],
	[{}, { ClaimMappings: { sub: 1 } }, "ClaimMappings"],
	[{}, { ExpirationLeeway: "soon" }, "not a duration"],
])("an auth method with %j and the configuration %j is refused", async (fields, config, reason) => {
	const { acl } = await startAclServer();
	await expect(acl.setAuthMethod(method(fields, config), write)).rejects.toThrow(reason);
});

it("a login's token cannot be cloned, and a binding rule cannot be created under a chosen ID", async () => {
	const { acl, login } = await startLogins();
	await expect(acl.cloneToken((await login({})).accessorId, "", write)).rejects.toThrow("Cannot clone");
	await expect(acl.setBindingRule(rule({ id: "x" }), write)).rejects.toThrow("invalid UUID");
	await expect(acl.setBindingRule(rule({ id: unknownId }), write)).rejects.toThrow("cannot find binding rule");
});

it("a provider's keys count only if it names itself as the issuer, and offers them for signatures", async () => {
	let document = {};
	const provider = createServer((_, response) => response.end(JSON.stringify(document)));
	await once(provider.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => provider.close().closeAllConnections());
	const url = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
	const key = publicKey.export({ format: "jwk" });
	const verifyWith = (fields: object) => {
		document = { issuer: url, jwks_uri: url, keys: [key], ...fields };
		const source = createKeySource({ kind: "discovery", url, caCertificate: "" }, new FakeClock());
		return source.verifySignature(parseJwt(jwt({})));
	};

	expect(await verifyWith({})).toBe(true);
	expect(await verifyWith({ keys: [{ ...key, use: "enc" }] })).toBe(false);
	await expect(verifyWith({ issuer: `${url}/other` })).rejects.toMatchObject({ code: "KEYS_INVALID" });
	await expect(verifyWith({ keys: {} })).rejects.toMatchObject({ code: "KEYS_INVALID" });
});
