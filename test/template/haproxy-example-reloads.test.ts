import { statSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { startCrowd } from "../support/crowd/index.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually, succeed } from "../support/programs.ts";
import { prepareExampleSite } from "./example-site.ts";
import { type Site, startWithOneInstance, visit } from "./example-steps.ts";

// Tests the reloads of the README's second line, which depend on the version of HAProxy.

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

test.each(routeHaproxies())("%s gets instances without a reload, and loses no request in one", async (haproxy) => {
	const site = prepareExampleSite(agent, haproxy);
	let { first: current } = await startWithOneInstance(site);
	expect(statSync(site.path("haproxy.sock")).mode & 0o777).toBe(0o600);
	expect(statSync(site.path("successor.sock")).mode & 0o777).toBe(0o600);

	async function replace(id: string): Promise<void> {
		const next = await site.addInstance(id);
		await site.serves([current.instance, id]);
		await current.deregister();
		await site.serves([id]);
		await current.stop();
		current = next;
	}

	const crowd = await visit(site);
	for (const id of ["b", "c", "d"]) await replace(id);
	await site.fileLists(["d"]);
	expect([site.reloads(), site.processes().length]).toEqual([1, 1]);

	// The idle connections stay with the replaced process, whose only server then stops.
	await site.addInstance("w", { service: "web" });
	await site.serves(["w"], "web");
	await replace("e");
	await crowd.revisit();

	expect((await crowd.stop()).failures, site.output()).toEqual({});
	expect(site.reloads()).toBe(2);
	expect(site.output()).not.toMatch(/WARN|ERR/);
});

/** The settings with which a replaced HAProxy cannot forward requests. */
const settings: Readonly<Record<string, (text: string, site: Site) => string>> = {
	user: (text) => text.replace("global\n", "$&\tuser nobody\n"),
	chroot: (text, site) => text.replace("global\n", `$&\tchroot "${site.path("bin")}"\n`),
	ssl: (text) =>
		text
			.replace(/\tbind .*/, "$& ssl crt site.pem")
			.replace("\tuse_backend", "\tredirect scheme https unless { ssl_fc }\n$&"),
};

const settingCases = routeHaproxies().flatMap((haproxy) => Object.keys(settings).map((name) => [name, haproxy]));
test.each(settingCases)("with %s, a replaced %s does not use its old servers", async (name, haproxy) => {
	const site = prepareExampleSite(agent, haproxy);
	site.edit("haproxy.ctmpl", (text) => settings[name]?.(text, site) ?? "");
	const pem = site.path("site.pem");
	const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem];
	await succeed("openssl", ["req", "-x509", ...key, "-subj", "/CN=api.localhost", "-out", pem]);

	const first = await site.addInstance("a");
	site.start();
	await eventually("HAProxy", () => site.reloads() === 1);
	const sites = [{ url: `${name === "ssl" ? "https" : "http"}://api.localhost/`, address: `${site.host}:8080` }];
	// Without a limit, the handshakes of a slow machine pile up and starve the applications, which run in this process.
	const crowd = await startCrowd({ sites, kinds: ["idle", "fresh"], openMax: 8 });

	await site.addInstance("w", { service: "web" });
	await eventually("the reload", () => site.reloads() === 2);
	await site.addInstance("b");
	await first.deregister();
	await eventually("only the new instance", () => {
		const { instances } = crowd.report();
		return instances.includes("b") && !site.read("haproxy.cfg").includes("server a ");
	});
	await first.stop();

	await crowd.revisit();
	expect((await crowd.stop()).failures).toEqual({});
});

describe("when something fails", () => {
	test.each(routeHaproxies())("%s keeps serving and following while a new port is in use", async (haproxy) => {
		const site = prepareExampleSite(agent, haproxy);
		site.edit("haproxy.ctmpl", (text) => text.replace(/\tbind .*\n/, '$&{{ keyOrDefault "bind" "" }}\n'));
		const { first } = await startWithOneInstance(site);
		const crowd = await visit(site);

		onTestFinished(async () => void (await agent.client.kv.delete("bind")));
		// The quotes hide the port from disco-template, so that the script has to deal with it.
		await agent.client.kv.put("bind", `bind "${agent.address}"`);
		await eventually("the cause", () => site.output().includes("Address already in use"));
		await site.addInstance("b");
		await first.deregister();
		await site.serves(["b"]);

		expect((await crowd.stop()).failures).toEqual({});
		expect(site.reloads()).toBe(1);
	});
});
