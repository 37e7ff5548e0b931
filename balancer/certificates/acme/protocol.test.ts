import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { keyId, renewalId } from "../../../lib/x509/index.ts";
import { testCa } from "../../../lib/x509/testing/test-ca.ts";
import { accountKind } from "./account-key.ts";
import { checkHost } from "./host-check.ts";
import { parseIssuedCertificate } from "./issued.ts";
import { AcmeCa, type ProtocolOptions } from "./protocol.ts";

// These tests cover the responses that Debian's Pebble never sends. The tests that use Pebble are in test/routes.

type Response = readonly [status: number, body: unknown, headers?: OutgoingHttpHeaders];

const clock = new FakeClock();
const { signal } = new AbortController();
const shop = "shop.example.com";
const problem = (type: string, detail: string) => ({ type: `urn:ietf:params:acme:error:${type}`, detail });
let reply: (path: string, payload: Record<string, unknown>) => Response;
let origin: string;
let port: number;
const server = createServer((request, response) => void respond(request, response));

async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
	const { payload = "" } = JSON.parse(Buffer.concat(await request.toArray()).toString() || "{}");
	const fixed: Record<string, Response> = {
		"/dir": [
			200,
			Object.fromEntries(
				["newNonce", "newAccount", "newOrder", "renewalInfo"].map((name) => [name, `${origin}/${name}`]),
			),
		],
		"/newNonce": [200, ""],
		"/newAccount": [201, {}, { location: `${origin}/account` }],
	};
	const path = request.url ?? "";
	const [status, body, headers] =
		fixed[path] ?? reply(path, JSON.parse(Buffer.from(payload, "base64url").toString() || "{}"));

	response
		.writeHead(status, { "replay-nonce": "nonce", connection: "close", ...headers })
		.end(typeof body === "string" ? body : JSON.stringify(body));
}

beforeAll(async () => {
	await once(server.listen(0, "127.0.0.1"), "listening");
	port = (server.address() as AddressInfo).port;
	origin = `http://127.0.0.1:${port}`;
});
afterAll(() => void server.close());

function connect(path = "/dir", more: Partial<ProtocolOptions> = {}): AcmeCa {
	const { privateKey, publicPart: thumbprint } = accountKind.create();
	const account = { email: "test@example.com", caFile: undefined, privateKey, thumbprint };
	return new AcmeCa({
		...account,
		directory: origin + path,
		variables: {},
		clock,
		log: silentLogger,
		signal,
		withRecords: (_name, _value, validate) => validate(),
		...more,
	});
}

test.each<[string, Response, number | undefined]>([
	["ca", [503, "<html>", { "retry-after": "Thu, 01 Jan 2026 00:02:00 GMT" }], 120],
	["ca", [429, problem("rateLimited", "too many new orders (300) from this account"), { "retry-after": "36" }], 36],
	["ca", [429, "", { "retry-after": "99999999999" }], 7 * 86_400],
	["ca", [400, problem("badNonce", "always")], undefined],
	[
		"domain",
		[
			429,
			problem("rateLimited", 'too many certificates (50) already issued for "example.com"'),
			{ "retry-after": "9" },
		],
		9,
	],
	[
		"host",
		[429, problem("rateLimited", `too many failed authorizations (5) for "${shop}"`), { "retry-after": "9" }],
		9,
	],
	[
		"host",
		[400, problem("rejectedIdentifier", `forbidden\r\n\u001b[31m${"x".repeat(9_000)}`), { "retry-after": "soon" }],
		undefined,
	],
])("a refusal concerns the %s (%#)", async (scope, refusal, seconds) => {
	reply = () => refusal;
	await expect(connect().order(shop, undefined)).rejects.toMatchObject({
		scope,
		retryAtMs: seconds && clock.nowMs() + seconds * 1_000,
		message: expect.stringMatching(/^the CA returned \P{Cc}{3,420}$/u),
	});
});

test("names a wrong directory", async () => {
	reply = () => [200, "<html>"];
	await expect(connect("/").order(shop, undefined)).rejects.toMatchObject({
		scope: "ca",
		message: "-acme-directory is not the URL of an ACME directory",
	});
});

test("names the replaced certificate, and omits it if the CA objects", async () => {
	const named: unknown[] = [];
	reply = (_path, { replaces }) => {
		named.push(replaces);
		return replaces === undefined ? [201, {}, { location: `${origin}/order` }] : [409, problem("alreadyReplaced", "")];
	};
	expect([(await connect().order(shop, "a.b")).url, named]).toEqual([`${origin}/order`, ["a.b", undefined]]);
});

test("does not wait for an order whose Retry-After is long", async () => {
	reply = () => [200, { status: "processing" }, { "retry-after": "600" }];
	await expect(connect().finish(shop, { url: `${origin}/order`, privateKey: "" })).rejects.toMatchObject({
		scope: "pending",
		retryAtMs: clock.nowMs() + 600_000,
	});
});

/** Finishes an order while advancing the simulated clock. */
async function finish(privateKey: string) {
	const ticking = setInterval(() => void clock.advanceAsync(250), 2);
	return connect()
		.finish(shop, { url: `${origin}/order`, privateKey })
		.finally(() => clearInterval(ticking));
}

test("finishes an order despite lagging replicas, and a Retry-After of a day on unfinished objects", async () => {
	const { cert, key } = testCa("Issuer").issue([shop]);
	const links = { authorizations: [`${origin}/authz`], finalize: `${origin}/finalize`, certificate: `${origin}/cert` };
	const challenges = [{ type: "http-01", status: "pending", token: "t".repeat(43), url: `${origin}/challenge` }];
	const states = (...all: string[]) =>
		all.map((status): Response => [200, { status, challenges, ...links }, { "retry-after": "86400" }]);
	const missing: Response = [404, problem("malformed", "not found")];
	const script: Record<string, Response[]> = {
		"/order": [missing, ...states("pending", "ready", "ready", "valid")],
		"/authz": [missing, ...states("pending", "pending", "valid")],
		"/challenge": [missing, ...states("processing")],
		"/finalize": [missing, ...states("processing")],
		"/cert": [missing, [200, cert]],
	};
	reply = (path) => script[path]?.shift() ?? missing;

	expect((await finish(key)).pem).toContain(cert);
	expect(Object.values(script).flat()).toEqual([]);
	await expect(finish(key)).rejects.toMatchObject({ scope: "pending", type: "notFound" });
});

describe("a step that the CA rejects", () => {
	const { cert, key } = testCa("Issuer").issue([shop]);
	const notReady: Response = [403, problem("orderNotReady", "the order is not ready")];
	const conflict: Response = [409, problem("conflict", "the authorization is being validated")];

	function states(...all: string[]): Response[] {
		const links = {
			authorizations: [`${origin}/authz`],
			finalize: `${origin}/finalize`,
			certificate: `${origin}/cert`,
		};
		const challenges = [{ type: "http-01", status: "pending", token: "t".repeat(43), url: `${origin}/challenge` }];
		return all.map((status) => [200, { status, challenges, ...links }]);
	}

	/** Finishes an order with these responses for each path. The last response is repeated. */
	function finishWith(script: Record<string, Response[]>) {
		reply = (path) => {
			const responses = script[path] ?? [];
			return (responses.length > 1 ? responses.shift() : responses[0]) ?? [200, cert];
		};
		return finish(key);
	}

	test("keeps the order if its validation is already running", async () => {
		const script = { "/order": states("pending", "valid"), "/authz": states("pending", "valid") };
		expect((await finishWith({ ...script, "/challenge": [conflict] })).pem).toContain(cert);
	});

	test("keeps the order if it is already finalized", async () => {
		expect((await finishWith({ "/order": states("ready", "valid"), "/finalize": [notReady] })).pem).toContain(cert);
	});

	test("finalizes again once a lagging replica has caught up", async () => {
		const script = { "/order": states("ready", "pending", "ready"), "/finalize": [notReady, ...states("valid")] };
		expect((await finishWith(script)).pem).toContain(cert);
	});

	test("leaves the order for later if the replica keeps lagging", async () => {
		const finished = finishWith({ "/order": states("ready"), "/finalize": [notReady] });
		await expect(finished).rejects.toMatchObject({ scope: "pending" });
	});

	test("fails the order if the validation fails, or the CA has another reason", async () => {
		const invalid = { "/order": states("pending"), "/authz": states("pending", "invalid"), "/challenge": [conflict] };
		await expect(finishWith(invalid)).rejects.toMatchObject({ scope: "host" });

		const finished = finishWith({ "/order": states("ready"), "/finalize": [[400, problem("badCSR", "weak key")]] });
		await expect(finished).rejects.toMatchObject({ scope: "host", type: "badCSR" });
	});
});

test("deactivates the account of a retired key if the CA cannot change keys", async () => {
	const asked: unknown[] = [];
	reply = (path, { status }) => {
		asked.push([path, status]);
		return [200, {}, { location: `${origin}/order` }];
	};
	await connect("/dir", { retiredKeys: [accountKind.create().privateKey] }).order(shop, undefined);
	expect(asked).toEqual([
		["/account", "deactivated"],
		["/newOrder", undefined],
	]);
});

test("reads the renewal window of a certificate, and refuses an empty one", async () => {
	const issuer = testCa("Issuer");
	const { cert, key } = issuer.issue([shop]);
	const leaf = new X509Certificate(cert);
	const id = [keyId(new X509Certificate(issuer.cert).publicKey), Buffer.from(leaf.serialNumber, "hex")]
		.map((part) => part.toString("base64url"))
		.join(".");

	expect([renewalId(leaf.raw), parseIssuedCertificate(shop, key + cert).renewalId]).toEqual([id, id]);
	const [start, end] = ["2026-02-01T00:00:00Z", "2026-02-03T00:00:00Z"];
	reply = (path) => [
		200,
		{ suggestedWindow: { start, end: path === `/renewalInfo/${id}` ? end : start } },
		{ "retry-after": "60" },
	];

	expect(await connect().renewalWindow(id)).toEqual({
		startMs: Date.parse(start),
		endMs: Date.parse(end),
		retryAtMs: clock.nowMs() + 60_000,
	});
	await expect(connect().renewalWindow("other")).rejects.toThrow("not valid");
});

test("refuses a certificate for another host or key", () => {
	const issuer = testCa("Issuer");
	const [one, other] = [issuer.issue([shop]), issuer.issue(["other.example.com"])];
	expect(() => parseIssuedCertificate(shop, other.key + other.cert)).toThrow(`it is not a certificate for ${shop}`);
	expect(() => parseIssuedCertificate(shop, other.key + one.cert)).toThrow("its private key does not match");
});

describe("the check before an order", () => {
	const check = (addresses: string[] | string, hostsFile = "") => {
		const lookup = async (found: string[] | string) =>
			typeof found === "string" ? Promise.reject({ code: found }) : found;
		const resolver = { resolve4: () => lookup(addresses), resolve6: () => lookup("ENODATA") } as never;
		return checkHost(shop, { resolver, hostsFile, port, thumbprint: "print", random: fakeRandom(1), signal });
	};

	test("passes only with the account's thumbprint", async () => {
		reply = (path) => [200, `${path.split("/").at(-1)}.print`];
		expect(await check(["127.0.0.1"])).toBeUndefined();
		reply = (path) => [200, `${path.split("/").at(-1)}.other${"x".repeat(100_000)}`];
		expect(await check(["127.0.0.1"])).toBe("resolves to 127.0.0.1, where no balancer responds");
	});

	test("prefers the hosts file", async ({ onTestFinished }) => {
		const dir = mkdtempSync(join(tmpdir(), "disco-hosts-"));
		onTestFinished(() => rmSync(dir, { recursive: true }));
		writeFileSync(join(dir, "hosts"), `# ::1 ${shop}\r\n::1 my${shop}\r\n127.0.0.1\tother Shop.example.com # ours\r\n`);
		reply = () => [404, ""];
		expect(await check("ENOTFOUND", join(dir, "hosts"))).toBe("resolves to 127.0.0.1, where no balancer responds");
	});

	test("distinguishes a missing record from a failing resolver", async () => {
		expect([await check("ENOTFOUND"), await check("ETIMEOUT")]).toEqual([
			"has no address in DNS; add an A or AAAA record",
			"cannot be resolved (ETIMEOUT)",
		]);
	});
});
