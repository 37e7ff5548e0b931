import { lstatSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { kvText } from "../../client/index.ts";
import { childrenOf } from "../support/balancer.ts";
import { zoneSecret } from "../support/name-servers.ts";
import { eventually, whileRunning } from "../support/programs.ts";
import { binding, problemOf, startDnsSite } from "./dns-site.ts";

test("a wrong secret costs no order, the right one brings certificates by DNS, and no secret leaks", async () => {
	const site = await startDnsSite(onTestFinished);
	const file = join(site.dir, "secret");
	writeFileSync(file, btoa("wrong"));
	const balancer = await site.balancer({
		RFC2136_TSIG_SECRET: "",
		RFC2136_TSIG_SECRET_FILE: file,
		DNSUPDATE_TSIG_SECRET: zoneSecret,
		DISCO_ACME_PROFILE: "shortlived",
	});
	await site.route("photos.example.org");
	await problemOf(balancer, "photos.example.org", /DNS provider rfc2136: .*BADSIG/);
	expect(site.pebble.counts().orders).toBe(0);

	writeFileSync(file, zoneSecret);
	const names = ["photos.example.org", "alias.example.org", "shop.example.net"];
	for (const name of [...names, "*.apps.example.net", "absent.example.net"]) await site.route(name);
	for (const name of names) await balancer.until(`https://${name}/`, "app");
	await problemOf(balancer, "photos.example.org", /^$/);
	await problemOf(balancer, "*.apps.example.net", /apps.example.net is not in any of the DNS provider's zones/);
	await problemOf(balancer, "absent.example.net", /has no address in DNS.*is not in any of the DNS provider's zones/);
	expect(site.pebble.counts()).toEqual({ orders: 3, certificates: 3 });
	for (const name of ["_acme-challenge.photos.example.org", "target.example.org"])
		expect(await site.texts(name)).toEqual([]);
	for (const name of names) {
		const { valid_from: from, valid_to: to } = await site.certificate(balancer, name);
		expect(Math.round((Date.parse(to) - Date.parse(from)) / 86_400_000)).toBe(6);
	}

	const read = (path: string) => readFileSync(path, "latin1");
	const ofChildren = await eventually("the child processes", () =>
		childrenOf(balancer.child.pid).flatMap((pid) => [`/proc/${pid}/environ`, `/proc/${pid}/cmdline`].map(read)),
	);
	await balancer.stop();
	const files = readdirSync(site.dataDir, { recursive: true, encoding: "utf8" }).map((each) =>
		join(site.dataDir, each),
	);
	const shown = [
		balancer.output(),
		...ofChildren,
		...(await site.agent.client.kv.list("")).value.map(kvText),
		...files.filter((path) => lstatSync(path).isFile()).map(read),
	].join();
	expect(["RFC2136_NAMESERVER=", zoneSecret, binding.DISCO_ACME_EAB_HMAC].map((text) => shown.includes(text))).toEqual([
		true,
		false,
		false,
	]);
});

test("one order serves a domain and its hosts, and keeps the other values of the record", async () => {
	const site = await startDnsSite(onTestFinished);
	const balancer = await site.balancer({ DISCO_ACME_WILDCARDS: "Example.org." });
	await whileRunning([balancer], "the certificate", () => site.pebble.counts().certificates > 0);

	for (const name of ["photos.example.org", "example.org", "notes.example.org"]) {
		await site.route(name);
		await balancer.until(`https://${name}/`, "app");
		expect((await site.certificate(balancer, name)).subjectaltname).toContain("*.example.org");
	}
	expect((await balancer.ask("https://other.example.org/")).status).toBe(404);
	expect(await site.texts("_acme-challenge.example.org")).toEqual(["foreign"]);
	await expect
		.poll(() => readdirSync(join(site.dataDir, "run/certificates")))
		.toEqual(["+.example.org.pem", "example.org.pem"]);

	await site.route("*.example.org");
	await balancer.until("https://other.example.org/", "app");
	expect(site.pebble.counts()).toEqual({ orders: 1, certificates: 1 });
});
