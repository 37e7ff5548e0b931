import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { cloudflare } from "./cloudflare.ts";
import { route53 } from "./route53.ts";
import { ProviderVariables } from "./variables.ts";

const zone = { id: "Z", name: "example.com", servers: [] };
const keys = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret", CF_DNS_API_TOKEN: "token" };

/** Returns a provider's dependencies, with a stand-in for its API that gives the same reply to each request. */
async function withApi(status: number, body: string, settings: object = {}) {
	const server = createServer((_, response) => response.writeHead(status).end(body));
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => server.close().closeAllConnections());
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const urls = {
		AWS_ENDPOINT_URL: url,
		CF_BASE_URL: url,
		AWS_EC2_METADATA_DISABLED: "true",
		HOME: scratchDir().path(),
	};
	return { variables: new ProviderVariables({ ...keys, ...urls, ...settings }), clock: new FakeClock() } as never;
}

const element = (name: string, content: string) => `<${name}>${content}</${name}>`;
const recordSet = (content: string) =>
	element(
		"ListResourceRecordSetsResponse",
		element("ResourceRecordSet", `<Name>a.example.com.</Name><Type>TXT</Type>${content}`),
	);

test.each([
	["AccessDenied", 403, element("Error", element("Code", "AccessDenied")), {}],
	["no result", 200, "<html></html>", {}],
	["routing policy", 200, recordSet("<TTL>1</TTL><SetIdentifier>a</SetIdentifier>"), {}],
	["has no <TTL>", 200, recordSet(""), {}],
	["AWS_ASSUME_ROLE_ARN", 200, "", { AWS_ASSUME_ROLE_ARN: "a" }],
	["set both", 200, "", { AWS_SECRET_ACCESS_KEY: "" }],
])("Route 53's list is not taken as empty: %s", async (reason, status, body, settings) => {
	const provider = route53(await withApi(status, body, settings));
	await expect(provider.list(zone, "a.example.com", "TXT")).rejects.toThrow(reason);
});

test("Route 53's records with a routing policy are not ours to replace", async () => {
	const body = recordSet("<TTL>1</TTL><SetIdentifier>a</SetIdentifier>").replace("TXT", "A");
	const hosts = await route53(await withApi(200, body)).readHosts(zone, ["a.example.com"]);
	expect([...hosts.values()]).toMatchObject([{ obstacle: expect.stringContaining("routing policy") }]);
});

test.each([
	["check the token", 403, { success: false }, {}],
	["does not contain a list", 200, { result: {} }, {}],
	['has no "name"', 200, { result: [{ type: "TXT" }] }, {}],
	["set CF_DNS_API_TOKEN", 200, {}, { CF_DNS_API_TOKEN: "" }],
])("Cloudflare's list is not taken as empty: %s", async (reason, status, body, settings) => {
	const provider = cloudflare(await withApi(status, JSON.stringify(body), settings));
	await expect(provider.list(zone, "a.example.com", "TXT")).rejects.toThrow(reason);
});
