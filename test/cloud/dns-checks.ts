import { deepStrictEqual, ok, rejects } from "node:assert/strict";
import { Resolver } from "node:dns/promises";
import { networkInterfaces } from "node:os";
import { openProvider } from "../../balancer/dns/providers.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { problemOf, startDnsSite } from "../routes/dns-site.ts";
import { checkHosts, checkProvider, setHosts, threeMachines } from "../support/dns-contract.ts";
import { providerDependencies } from "../support/name-servers.ts";
import { cloudflareError, cloudflareStandIn } from "./cloudflare-stand-in.ts";
import { type Mirror, serve } from "./dns-stand-in.ts";
import { route53Error, route53Keys, route53StandIn } from "./route53-stand-in.ts";

// dns.test.ts runs this program in a network namespace, so that a bug cannot make it reach a provider or a metadata
// service.
if (Object.keys(networkInterfaces()).join() !== "lo")
	throw new Error("this program needs a network that has only loopback");

const counts = { passed: 0, failed: 0 };
const zone = { id: "Z120", name: "example.org", servers: [] };
const record = { name: "text.example.org", type: "TXT", value: "text" } as const;
const stops: (() => Promise<void> | void)[] = [];

async function check(name: string, run: () => Promise<void>): Promise<void> {
	try {
		await run();
		counts.passed++;
	} catch (error) {
		counts.failed++;
		process.stdout.write(`FAIL ${name}: ${errorMessage(error)}\n`);
	}
	for (const stop of stops.splice(0).reverse()) await stop();
}

async function standIn(name: "cloudflare" | "route53", mirror?: Mirror) {
	const api = await serve((name === "cloudflare" ? cloudflareStandIn : route53StandIn)(mirror));
	const env = {
		DISCO_DNS_PROVIDER: name,
		CLOUDFLARE_BASE_URL: `${api.url}/client/v4`,
		CF_DNS_API_TOKEN: "token-for-all",
		AWS_ENDPOINT_URL_ROUTE_53: api.url,
		AWS_EC2_METADATA_DISABLED: "true",
		AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
		...route53Keys,
	};
	const open = (more = {}, clock = nodeClock) =>
		openProvider(name, providerDependencies({ ...env, ...more }, new Resolver(), clock));
	return { ...api, env, open };
}

for (const name of ["cloudflare", "route53"] as const) {
	await check(`${name} has the four operations`, async () => checkProvider((await standIn(name)).open()));

	await check(`${name} finds the zone of 1,000 hosts with three requests`, async () => {
		const { open, requests } = await standIn(name);
		const provider = open();
		await Promise.all(Array.from({ length: 1_000 }, (_, at) => provider.findZone(`host${at}.example.org`)));
		deepStrictEqual(requests.length, 3);
	});

	await check(`${name} treats no empty or foreign answer as an empty list`, async () => {
		const { open, faults } = await standIn(name);
		for (const text of ["", "{}", "<html>", '{"success":true,"result":null}', "<ListHostedZonesByNameResponse>"]) {
			faults.push(undefined, [200, text]);
			await rejects(open().findZone("example.org"), /no result/);
		}
	});

	await check(`${name} changes the addresses of hosts`, async () => checkHosts((await standIn(name)).open()));

	if (!process.argv.includes("long")) continue;
	await check(`${name} takes a machine out of 1,000 hosts with few requests`, async () => {
		const { open, requests } = await standIn(name);
		const provider = open();
		const names = Array.from({ length: 1_000 }, (_, at) => `host${at}.example.org`);
		await setHosts(provider, names, threeMachines);
		requests.length = 0;
		const read = await setHosts(provider, names, threeMachines.slice(2));
		deepStrictEqual(
			requests.filter((each) => /dns_records|rrset\/|maxitems=300/.test(each)).length,
			name === "cloudflare" ? 28 : 35,
		);
		ok((await read()).every(({ records }) => records.length === 5));
	});

	await check(`a balancer orders a wildcard with ${name}, and nothing with wrong credentials`, async () => {
		const site = await startDnsSite((stop) => void stops.push(stop));
		const knot = openProvider("rfc2136", providerDependencies(site.primary.env, site.primary.resolver));
		const { env } = await standIn(name, (action, owner, text) =>
			knot[action](zone, { name: owner, type: "TXT", value: text.slice(1, -1) }),
		);
		const right = { ...env, DISCO_ACME_WILDCARDS: "example.org" };

		await site.route("photos.example.org");
		const refused = await site.balancer({
			...right,
			CF_DNS_API_TOKEN: "token-for-reading",
			AWS_SECRET_ACCESS_KEY: "wrong",
		});

		await problemOf(refused, "photos.example.org", /Authentication error|SignatureDoesNotMatch/);
		deepStrictEqual(site.pebble.counts().orders, 0);
		await refused.stop();
		await (await site.balancer(right)).until("https://photos.example.org/", "app");
		deepStrictEqual([site.pebble.counts().orders, await site.texts("_acme-challenge.example.org")], [1, ["foreign"]]);
	});
}

await check("a host that Cloudflare proxies stays proxied, also without a route", async () => {
	const { open, env } = await standIn("cloudflare");
	const name = "shop.example.org";
	await fetch(`${env.CLOUDFLARE_BASE_URL}/zones/${(await open().findZone(name))?.id}/dns_records`, {
		method: "POST",
		headers: { Authorization: `Bearer ${env.CF_DNS_API_TOKEN}` },
		body: JSON.stringify({ name, type: "A", content: "192.0.2.99", ttl: 1, proxied: true }),
	});
	await setHosts(open(), [name], ["192.0.2.1"]);
	const [host] = await (await setHosts(open(), [name], ["192.0.2.2"], "no-route"))();
	deepStrictEqual(
		host?.records.filter(({ isProxied }) => isProxied).map(({ value }) => value),
		["192.0.2.2"],
	);
});

await check(
	"hosts below a proxied wildcard are proxied, and replaced records keep their comment and tags",
	async () => {
		const { open, env } = await standIn("cloudflare");
		const notes = { comment: "ask Ann", tags: ["team:shop"] };
		for (const fields of [
			{ name: "*.example.org", proxied: true },
			{ name: "direct.example.org", ...notes },
		]) {
			await fetch(`${env.CLOUDFLARE_BASE_URL}/zones/${(await open().findZone(zone.name))?.id}/dns_records`, {
				method: "POST",
				headers: { Authorization: `Bearer ${env.CF_DNS_API_TOKEN}` },
				body: JSON.stringify({ type: "A", content: "192.0.2.99", ttl: 1, ...fields }),
			});
		}

		const read = await setHosts(open(), ["new.example.org", "a.b.example.org", "direct.example.org"], ["192.0.2.1"]);
		const addresses = (await read()).flatMap(({ records }) => records.filter(({ type }) => type === "A"));
		deepStrictEqual(
			addresses.map((each) => [each.isProxied, each.notes]),
			[
				[true, {}],
				[true, {}],
				[false, notes],
			],
		);
	},
);

await check("Route 53's XML may have comments and CDATA", async () => {
	const { open, faults } = await standIn("route53");
	faults.push([403, "<Error><!-- <Code>No</Code> --><Code>Denied</Code><Message><![CDATA[a <b>]]></Message></Error>"]);
	await rejects(open().findZone(zone.name), /Denied: a <b>$/);
});

await check("Cloudflare takes two tokens, or the global key", async () => {
	const { open } = await standIn("cloudflare");
	await checkProvider(
		open({ CLOUDFLARE_DNS_API_TOKEN: '"token-for-records"', CF_ZONE_API_TOKEN: "token-for-reading" }),
	);
	await checkProvider(open({ CF_DNS_API_TOKEN: "", CF_API_EMAIL: "me@example.org", CF_API_KEY: "global-key" }));
});

await check("Cloudflare's reasons are named without the token", async () => {
	const { open, faults } = await standIn("cloudflare");
	await rejects(open({ CF_DNS_API_TOKEN: "" }).findZone(zone.name), /set CF_DNS_API_TOKEN/);
	await rejects(open({ CF_DNS_API_TOKEN: "wrong" }).findZone(zone.name), /403: Invalid access token \(9109\)/);
	await rejects(open({ CF_DNS_API_TOKEN: "token-for-reading" }).add(zone, record), /Authentication error.*DNS:Edit/);
	await rejects(open().findZone("pending.example.net"), /is pending/);
	deepStrictEqual(await open().findZone("partial.example.net"), undefined);
	faults.push([
		400,
		JSON.stringify({
			errors: [{ code: 6_003, message: "headers", error_chain: [{ code: 6_111, message: "token-for-all" }] }],
		}),
	]);
	await rejects(open().findZone(zone.name), /headers \(6003\), <hidden> \(6111\); set CF_DNS_API_TOKEN to a token/);
});

await check("Cloudflare gets no request until Retry-After", async () => {
	const { open, faults, requests } = await standIn("cloudflare");
	const clock = new FakeClock();
	const provider = open({}, clock);
	faults.push(cloudflareError(429, 971, "slow down", { "retry-after": "120" }));
	for (const stepMs of [119_000, 1_000]) {
		await rejects(provider.add(zone, record), /429: slow down/);
		await clock.advanceAsync(stepMs);
	}
	await provider.add(zone, record);
	deepStrictEqual(requests.length, 2);
});

await check("Cloudflare's records are paged, and may vanish", async () => {
	const { open, faults } = await standIn("cloudflare");
	const provider = open();
	for (let at = 0; at < 51; at++) await provider.add(zone, { ...record, value: String(at) });
	deepStrictEqual((await provider.list(zone, record.name, "TXT")).length, 51);
	faults.push(undefined, undefined, cloudflareError(404, 81_044, "gone"));
	await provider.remove(zone, { ...record, value: "50" });
	deepStrictEqual(faults, []);
});

await check("Route 53 uses only AWS_HOSTED_ZONE_ID", async () => {
	const { open, requests } = await standIn("route53");
	const provider = open({ AWS_HOSTED_ZONE_ID: "/hostedzone/Z121" });
	deepStrictEqual(
		[(await provider.findZone("a.lab.example.org"))?.id, await provider.findZone("a.example.org")],
		["Z121", undefined],
	);
	ok(requests.every((line) => line.includes("/Z121/")));
});

await check("Route 53 loses no value of another writer, and is asked again when it is busy", async () => {
	const { open, faults } = await standIn("route53");
	await Promise.all(["a", "b"].map((value) => open().add(zone, { ...record, value })));
	faults.push(
		route53Error(400, "Throttling", "Rate exceeded"),
		undefined,
		route53Error(400, "PriorRequestNotComplete", ""),
	);
	const change = await open().add(zone, record);
	deepStrictEqual([await change.hasPropagated(), await change.hasPropagated()], [false, true]);
	deepStrictEqual((await open().list(zone, record.name, "TXT")).toSorted(), ["a", "b", "text"]);
});

await check("Route 53's reasons are named without the request", async () => {
	const { open } = await standIn("route53");
	await rejects(
		open({ AWS_SECRET_ACCESS_KEY: "other" }).findZone(zone.name),
		/SignatureDoesNotMatch: wrong signature$/,
	);
	await rejects(open({ AWS_SECRET_ACCESS_KEY: "" }).findZone(zone.name), /set both/);
	await rejects(open({ AWS_HOSTED_ZONE_ID: "OTHER" }).findZone(zone.name), /NoSuchHostedZone/);
	await rejects(open().add(zone, { name: "www.example.org", type: "A", value: "192.0.2.1" }), /have an alias/);
});

process.stdout.write(`${counts.passed} passed, ${counts.failed} failed\n`);
process.exit(counts.failed === 0 ? 0 : 1);
