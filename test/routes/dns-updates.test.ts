import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { findChallengeTarget } from "../../balancer/certificates/acme/zone-target.ts";
import { openProvider } from "../../balancer/dns/providers.ts";
import { sendOverTcp } from "../../balancer/dns/transport.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { freePort } from "../agent/support.ts";
import { checkHosts, checkProvider } from "../support/dns-contract.ts";
import {
	providerDependencies,
	startBind,
	startKnot,
	type TestNameServer,
	tsigAlgorithms,
	zoneSecret,
} from "../support/name-servers.ts";
import { newDir } from "./support.ts";

const host = "127.0.0.1";
const zones = {
	"example.org": [
		`ns A ${host}`,
		"lab NS ns",
		"away NS ns.away",
		`ns.away A ${host}`,
		"*.home CNAME home.example.net.",
		"_acme-challenge.alias CNAME step",
		"step CNAME Target.lab",
		"_acme-challenge.out CNAME target.example.net.",
		"_acme-challenge.loop CNAME _acme-challenge.loop",
	],
	"lab.example.org": [`ns A ${host}`],
};
const zone = { id: "example.org", name: "example.org", servers: [] };
const record = { name: "text.example.org", type: "TXT", value: "text" } as const;

describe.each([
	["Knot", startKnot],
	["BIND", startBind],
])("the provider rfc2136 with %s", (_name, start) => {
	const dir = newDir();
	let server: TestNameServer;
	let port: number;
	const open = (env = {}, clock = nodeClock) =>
		openProvider("rfc2136", providerDependencies({ ...server.env, ...env }, server.resolver, clock));
	beforeAll(async () => {
		port = await freePort(host);
		server = await start({ host, port, dir: dir.path, zones });
	});
	afterAll(async () => {
		await server?.stop();
		dir.remove();
	});

	test("finds zones, and lists, adds and removes single values", () => checkProvider(open()));

	test("changes the addresses of hosts, and recognizes wildcards and other zones", async () => {
		await checkHosts(open());
		const hosts = await open().readHosts(zone, ["x.home.example.org", "x.away.example.org", "x.lab.example.org"]);
		const elsewhere = { obstacle: expect.stringContaining("another zone") };
		expect(hosts).toMatchObject([{ records: [], exists: false }, elsewhere, elsewhere]);
	});

	test("signs with each algorithm, and reads files as people save them", async () => {
		for (const name of tsigAlgorithms)
			await open({ RFC2136_TSIG_KEY: `${name.toUpperCase()}.`, RFC2136_TSIG_ALGORITHM: name }).add(zone, record);
		const path = join(dir.path, "secret");
		for (const encoding of ["utf8", "utf16le"] as const) {
			writeFileSync(path, `\uFEFF${zoneSecret}\r\n`, encoding);
			await open({ RFC2136_TSIG_SECRET: "", RFC2136_TSIG_SECRET_FILE: path }).add(zone, record);
		}
		writeFileSync(
			path,
			`# key for ACME\r\nkey "hmac-sha512" {\r\n\talgorithm hmac-sha512;\r\n\tsecret "${zoneSecret}";\r\n};\r\n`,
		);
		await open({ RFC2136_TSIG_SECRET: "", DNSUPDATE_TSIG_FILE: path }).add(zone, record);
		expect(await server.resolver.resolveTxt(record.name)).toEqual([["text"]]);
	});

	test.each([
		[{ RFC2136_TSIG_SECRET: btoa("wrong") }, /BADSIG/],
		[{ RFC2136_TSIG_KEY: "unknown" }, /BADKEY/],
		[{ RFC2136_TSIG_ALGORITHM: "" }, /BADKEY.*hmac-sha1/],
		[{ RFC2136_TSIG_KEY: "reader" }, /key is allowed to update|key's permissions/],
		[{ RFC2136_TSIG_KEY: "", RFC2136_TSIG_SECRET: "" }, /REFUSED|NOTAUTH/],
		[{ RFC2136_TSIG_KEY: "" }, /set both/],
		[{ RFC2136_TSIG_SECRET: "not:base64" }, /SECRET is not valid base64$/],
		[
			{ RFC2136_TSIG_SECRET: "", RFC2136_TSIG_SECRET_FILE: zoneSecret },
			/rfc2136: cannot read the file specified in \w+ \(ENOENT\)$/,
		],
		[{ RFC2136_NAMESERVER: "" }, /set RFC2136_NAMESERVER/],
	])("names the reason for %j", (env, reason) => expect(open(env).add(zone, record)).rejects.toThrow(reason));

	test("names a wrong clock", () => expect(open({}, new FakeClock()).add(zone, record)).rejects.toThrow("BADTIME"));

	test.each<[string, (reply: Buffer) => Buffer]>([
		["has an invalid signature", (reply) => reply.fill(reply.readUInt8(2) ^ 4, 2, 3)],
		["is not signed", (reply) => reply.fill(0, 10, 12)],
		["is incomplete", (reply) => reply.subarray(0, -10)],
	])("refuses a reply that %s", async (reason, damage) => {
		const relay = createServer((socket) =>
			socket.once("data", (data) => {
				void sendOverTcp({ host, port, timeoutMs: 30_000 }, data.subarray(2))
					.then(damage)
					.then((reply) => socket.end(Buffer.concat([Buffer.from([0, reply.length]), reply])));
			}),
		);
		onTestFinished(() => void relay.close());
		await once(relay.listen(0, host), "listening");
		const provider = open({ RFC2136_NAMESERVER: `${host}:${(relay.address() as AddressInfo).port}` });
		await expect(provider.add(zone, record)).rejects.toThrow(reason);
	});

	test("follows aliases, except those from a wildcard or from a resolver at home", async () => {
		const resolver = {
			resolveCname: async (name: string) => (/customer|plain/.test(name) ? ["step.example.org"] : []),
		};
		const find = (name: string) =>
			findChallengeTarget(`_acme-challenge.${name}`, {
				provider: open(),
				resolver,
				clock: nodeClock,
				log: silentLogger,
			});
		for (const name of ["plain.example.org", "nas.home.example.org", "home.example.org"])
			expect(await find(name)).toMatchObject({ name: `_acme-challenge.${name}`, zone: "example.org" });
		for (const name of ["alias.example.org", "customer.example.com"])
			expect(await find(name)).toMatchObject({ name: "target.lab.example.org", zone: "lab.example.org" });
		expect(await find("out.example.org")).toMatch(
			"is an alias of target.example.net, which is not in any of the DNS provider's zones",
		);
		expect(await find("x.away.example.org")).toMatch("is not in any of the DNS provider's zones");
		await expect(find("loop.example.org")).rejects.toThrow(/form a loop|SERVFAIL/);
	});
});
