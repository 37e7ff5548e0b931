import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { storeKeys } from "../../balancer/certificates/store-keys.ts";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { freezeTree } from "../support/balancer.ts";
import { startCrowd, withoutStreams } from "../support/crowd/index.ts";
import { eventually, whileRunning } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { problemOf, startDnsSite } from "./dns-site.ts";

const wildcard = { DISCO_ACME_WILDCARDS: "example.org" };
const photos = "photos.example.org";
const url = `https://${photos}/`;

test("1,000 hosts need one order, one file and one entry in HAProxy", async () => {
	const site = await startDnsSite(onTestFinished);
	const balancer = await site.balancer(wildcard);
	for (let at = 0; at < 1_000; at++) await site.route(`host${at}.example.org`);

	const hasOwners = async () => (await site.agent.client.kv.keys(routeKeys.owners)).value.length === 1_000;
	await whileRunning([balancer], "the owners of all routes", hasOwners, 400_000);
	for (let at = 0; at < 1_000; at += 111) await balancer.until(`https://host${at}.example.org/`, "app");

	const delaysMs: number[] = [];
	for (let at = 0; at < 10; at++) {
		const startMs = performance.now();
		await site.route(`new${at}.example.org`);
		await balancer.until(`https://new${at}.example.org/`, "app");
		delaysMs.push(Math.round(performance.now() - startMs));
	}

	process.stdout.write(`from the registration of a further host to its first answer: ${delaysMs.join(", ")} ms\n`);
	expect(site.pebble.counts()).toEqual({ orders: 1, certificates: 1 });
	const run = join(site.dataDir, "run");
	await expect.poll(() => readdirSync(join(run, "certificates"))).toEqual(["+.example.org.pem"]);

	const list = await nodeHaproxyClient.ask(
		{ path: join(run, "haproxy.sock") },
		`show ssl crt-list ${run}/certificates.txt`,
		30_000,
	);
	expect(new Set(list.match(/\.pem.*/g))).toEqual(new Set([".pem *.example.org"]));
});

test.each(["finishes the order", "no longer wants it"])(
	"after a crash, a balancer that %s removes only our values",
	async (kind) => {
		const site = await startDnsSite(onTestFinished);
		const texts = () => site.texts("_acme-challenge.example.org");
		const killed = await site.balancer({ ...wildcard, DISCO_DNS_WAIT: "3600" });
		await whileRunning([killed], "both values", async () => (await texts()).length === 3);
		freezeTree(killed.child.pid)("SIGKILL");
		const isWanted = kind === "finishes the order";
		const balancer = await site.balancer(isWanted ? wildcard : {});
		const isDone = async () =>
			site.pebble.counts().certificates === Number(isWanted) &&
			(await site.agent.client.kv.keys(storeKeys.challenges)).value.length === 0;
		await whileRunning([balancer], "the removal", isDone, 100_000);
		expect([await texts(), site.pebble.counts().orders]).toEqual([["foreign"], 1]);
	},
);

test.each(["haproxy", "haproxy-3.2"])(
	"%s moves to a wildcard without a failed request, and then to another authority",
	async (name) => {
		const site = await startDnsSite(onTestFinished);
		const program = { DISCO_BALANCER_PROGRAM: programPath(name) };
		await site.route(photos);
		const first = await site.balancer(program);
		await first.until(url, "app");
		await first.stop();

		const refused = await site.balancer({ ...program, ...wildcard, RFC2136_TSIG_KEY: "reader" });
		await problemOf(refused, photos, /key's permissions|key is allowed to update/);
		expect([(await refused.ask(url)).status, site.pebble.counts().orders]).toEqual([200, 1]);
		await refused.stop();

		const second = await site.balancer({ ...program, ...wildcard });
		const crowd = await startCrowd({ sites: [second.site(url)], kinds: withoutStreams, perSecond: 100, openMax: 8 });
		await eventually("the wildcard", async () =>
			(await site.certificate(second, photos)).subjectaltname?.includes("*"),
		).finally(crowd.stop);
		expect(crowd.report().failures).toEqual({});
		await second.stop();

		const third = await site.balancer({ ...program, ...wildcard }, await site.otherAuthority());
		await third.until(url, "app");
	},
);

test("nginx serves hosts with the wildcard", async () => {
	const site = await startDnsSite(onTestFinished);
	const balancer = await site.balancer({ ...wildcard, DISCO_BALANCER_KIND: "nginx" });
	for (const name of [photos, "notes.example.org", "deep.er.example.org"]) {
		await site.route(name);
		await balancer.until(`https://${name}/`, "app");
	}
	expect(site.pebble.counts().orders).toBe(2);
});

test("the provider command serves exact hosts, and gets its own secrets but not the account's", async () => {
	const site = await startDnsSite(onTestFinished);
	const command = join(site.dir, "command");
	const lines = [
		'#!/bin/sh\n[ -z "$DISCO_ACME_EAB_HMAC" ] || exit 1',
		'if [ "$1" = present ]; then verb=add; else verb=delete; fi',
		`printf 'server %s\\nzone example.org\\nupdate %s %s 60 TXT "%s"\\nsend\\n' "$(echo "$RFC2136_NAMESERVER" | tr : ' ')" $verb "$2" "$3" |`,
		'nsupdate -y "hmac-sha256:$RFC2136_TSIG_KEY:$RFC2136_TSIG_SECRET"\n',
	];
	writeFileSync(command, lines.join("\n"), { mode: 0o755 });
	const balancer = await site.balancer({ DISCO_DNS_PROVIDER: "command", DISCO_ACME_DNS_COMMAND: command });
	await site.route(photos);
	await balancer.until(url, "app");
	expect(await site.texts(`_acme-challenge.${photos}`)).toEqual([]);
});

test("a host outside of the zones gets its certificate while the provider is down", async () => {
	const site = await startDnsSite(onTestFinished);
	await site.primary.stop();
	const balancer = await site.balancer();
	for (const name of [photos, "shop.example.net"]) await site.route(name);
	await balancer.until("https://shop.example.net/", "app");
	await problemOf(balancer, photos, /cannot reach .* over TCP/);
	expect(site.pebble.counts().orders).toBe(1);
});

test.each([
	[{ DISCO_ACME_EAB_KID: "", DISCO_ACME_EAB_HMAC: "" }, /set DISCO_ACME_EAB_KID and DISCO_ACME_EAB_HMAC/],
	[{ DISCO_ACME_EAB_HMAC: btoa("wrong".repeat(9)) }, /external account binding/i],
	[{ DISCO_ACME_PROFILE: "short" }, /no profile "short"; it offers default, shortlived/],
])("names the reason for %j", async (variables, reason) => {
	const site = await startDnsSite(onTestFinished);
	await site.route(photos);
	await problemOf(await site.balancer(variables), photos, reason);
	expect(site.pebble.counts().orders).toBe(0);
});
