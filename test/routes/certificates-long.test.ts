import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freezeTree } from "../support/balancer.ts";
import { eventually, whileRunning } from "../support/programs.ts";
import { Site } from "./acme-site.ts";

// These tests wait for real certificate and session lifetimes.

test("short-lived certificates are renewed in time", async ({ onTestFinished }) => {
	const site = new Site();
	onTestFinished(() => site.stop());
	await site.start(36);
	const balancer = await site.balancer(0);
	for (const name of ["shop.example.com", "*.apps.example.com"]) await site.route(name);
	for (let round = 0; round < 2; round++)
		await site.expectRenewal(balancer, ["shop.example.com", "x.apps.example.com"], async () => {});
});

test("killing the lock's holder during an order only delays it", async ({ onTestFinished }) => {
	const site = new Site();
	onTestFinished(() => site.stop());
	await site.start();

	const [command, holderFile] = [join(site.dir.path, "stalling"), join(site.dir.path, "holder")];
	const stall = `[ -e ${holderFile} ] || { echo $PPID > ${holderFile}; exec sleep 120; }`;
	writeFileSync(command, `#!/bin/sh\n${stall}\nexec ${site.pebble.dnsCommand} "$@"\n`, { mode: 0o755 });
	for (const index of [0, 1, 2]) await site.balancer(index, { args: [`-acme-dns-command=${command}`] });
	await site.route("*.apps.example.com");

	const holder = await eventually("the order", () =>
		site.balancers.find(({ child }) => child.pid === Number(readFileSync(holderFile, "utf8"))),
	);
	freezeTree(holder.child.pid)("SIGKILL");

	for (const balancer of site.balancers.filter((each) => each !== holder)) {
		await whileRunning([balancer], "the certificate", () => site.serial(balancer, "x.apps.example.com"), 120_000);
	}
	expect(site.pebble.counts()).toEqual({ orders: 1, certificates: 1 });
});
