import { rmSync, statSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { startCrowd } from "../support/crowd/index.ts";
import { consulProgram, type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually, succeed } from "../support/programs.ts";
import { prepareExampleSite, readmeWords } from "./example-site.ts";

/** Tests the README's second line, in which `haproxyServers` works without a `haproxy` block. */
let agent: DevAgent;
let consul: DevAgent;
beforeAll(async () => {
	[agent, consul] = await Promise.all([
		startDevAgent(discoWords, newHost()),
		startDevAgent([consulProgram()], newHost()),
	]);
});
afterAll(() => Promise.all([agent.stop(), consul.stop()]));

type Site = ReturnType<typeof prepareExampleSite>;

const visit = ({ host }: Site) =>
	startCrowd({ sites: [{ url: "http://api.localhost/", address: `${host}:8080`, service: "api" }], perSecond: 100 });
const count = (text: string, part: string) => text.split(part).length - 1;
const fallbackWarning = "so each change needs a reload";

/** Starts the line with the instance `a`, and waits until the first reload is over. */
async function startWithOneInstance(site: Site, words = readmeWords) {
	const first = await site.addInstance("a");
	const tool = site.start(words);
	await site.serves(["a"]);
	await eventually("the end of the first reload", () => site.reloads() > 0);
	return { first, tool };
}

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

	expect((await crowd.stop()).failures).toEqual({});
	expect(site.reloads()).toBe(2);
	expect(site.output()).not.toMatch(/WARN|ERR/);
});

test("the plain template reloads for each change, and loses no request", async () => {
	const site = prepareExampleSite(agent);
	const { first } = await startWithOneInstance(site, ["-template", "plain.ctmpl:haproxy.cfg", "-exec", "reload"]);
	const crowd = await visit(site);

	await site.addInstance("b");
	await site.serves(["a", "b"]);
	await first.deregister();
	await site.serves(["b"]);
	await first.stop();
	await crowd.revisit();

	expect((await crowd.stop()).failures).toEqual({});
	await eventually("three reloads", () => site.reloads() === 3);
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
	const crowd = await startCrowd({ sites, kinds: ["idle", "fresh"] });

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

test("it works with Consul and with a template's own command, which a restart does not run", async () => {
	const site = prepareExampleSite(consul);
	const words = ["-template", "haproxy.ctmpl:haproxy.cfg:reload"];
	const { first, tool } = await startWithOneInstance(site, words);
	await site.addInstance("b");
	await site.serves(["a", "b"]);

	await tool.stop("SIGINT");
	await first.deregister();
	site.start(words);
	await site.serves(["b"]);
	await site.fileLists(["b"]);
	expect(site.reloads()).toBe(1);
});

test("an instance leaves the file and the process when its route becomes protected", async () => {
	const site = prepareExampleSite(agent);
	const route = "api.example.com";
	await startWithOneInstance(site);
	const routed = await site.addInstance("b", { Meta: { route } });
	await site.serves(["a", "b"]);

	await routed.register({ Meta: { route, route_allow: "192.0.2.7" } });
	await site.serves(["a"]);
	await site.fileLists(["a"]);
	await routed.register();
	await site.serves(["a", "b"]);

	const defaultSet = "disco/routes/options/default";
	onTestFinished(async () => void (await agent.client.kv.delete(defaultSet)));
	await agent.client.kv.put(defaultSet, "ALLOW=192.0.2.7");
	await site.serves(["a"]);
	await site.fileLists(["a"]);

	expect(site.reloads()).toBe(1);
	expect(site.output()).toContain("its route requires protection (ROUTE_ALLOW)");
	expect(site.output()).toContain("the default option set protects its route");
});

test("an instance with a host name is served after a reload", async () => {
	const site = prepareExampleSite(agent);
	await startWithOneInstance(site);

	const named = await site.addInstance("b", { listen: "localhost", Address: "localhost" });
	await site.addInstance("c", { Address: "not a host" });
	await site.serves(["a", "b"]);
	await site.addInstance("d");
	await site.serves(["a", "b", "d"]);
	expect(site.reloads()).toBe(2);

	await named.deregister();
	await site.serves(["a", "d"]);
});

test("default-server applies to instances that come later", async () => {
	const site = prepareExampleSite(agent);
	site.edit("haproxy.ctmpl", (text) =>
		text.replace("\toption httplog", "\tdefault-server check inter 50ms fall 1\n$&"),
	);
	// Only the check keeps requests from a dead instance.
	site.edit("haproxy.ctmpl", (text) => text.replace("retries 3", "retries 0"));
	await startWithOneInstance(site);
	await eventually("slots", () => site.reloads() === 2);

	const second = await site.addInstance("b");
	await site.serves(["a", "b"]);
	second.kill();
	await site.serves(["a"]);
	expect(site.reloads()).toBe(2);
});

describe("when something fails", () => {
	test.each([
		["no socket", /\tstats socket.*\n/, "", 'it has no "stats socket" line'],
		["a socket that only reads", " level admin", "", 'lacks "level admin"'],
		[
			"lines in another backend",
			'(print .SafeName "_backend=" .Name)',
			".Name",
			'write haproxyServers "api_backend=SERVICE"',
		],
	])("%s makes each change reload, and is reported once", async (_name, from, to, cause) => {
		const site = prepareExampleSite(agent);
		site.edit("haproxy.ctmpl", (text) => text.replace(from, to));
		const { first } = await startWithOneInstance(site);

		await site.addInstance("b");
		await site.serves(["a", "b"]);
		await first.deregister();
		await site.serves(["b"]);

		expect(count(site.output(), fallbackWarning)).toBe(1);
		expect(site.output()).toContain(cause);
	});

	test.each([
		["a removed socket", "does not exist", (site: Site) => rmSync(site.path("haproxy.sock"))],
		[
			"a killed HAProxy",
			"connection refused",
			(site: Site) => process.kill(Number(site.read("haproxy.pid")), "SIGKILL"),
		],
	])("%s is repaired by one reload, without any change", async (_name, cause, damage) => {
		const site = prepareExampleSite(agent);
		await startWithOneInstance(site);
		await site.addInstance("b");
		await site.serves(["a", "b"]);

		damage(site);
		await eventually("the recovery", () => site.output().includes("without reloads"));
		await site.addInstance("c");
		await site.serves(["a", "b", "c"]);

		expect(site.reloads()).toBe(2);
		expect(count(site.output(), fallbackWarning)).toBe(1);
		expect(site.output()).toContain(cause);
	});

	test.each(routeHaproxies())("%s keeps serving and following while a new port is in use", async (haproxy) => {
		const site = prepareExampleSite(agent, haproxy);
		site.edit("haproxy.ctmpl", (text) => text.replace(/\tbind .*\n/, '$&{{ keyOrDefault "bind" "" }}\n'));
		const { first } = await startWithOneInstance(site);
		const crowd = await visit(site);

		onTestFinished(async () => void (await agent.client.kv.delete("bind")));
		await agent.client.kv.put("bind", `bind ${agent.address}`);
		await eventually("the cause", () => site.output().includes("Address already in use"));
		await site.addInstance("b");
		await first.deregister();
		await site.serves(["b"]);

		expect((await crowd.stop()).failures).toEqual({});
		expect(site.reloads()).toBe(1);
	});

	test("a service that does not exist is reported", async () => {
		const site = prepareExampleSite(agent);
		site.edit("haproxy.ctmpl", (text) => `${text}backend blue\n{{ haproxyServers "blue=blue.api" }}\n`);
		await startWithOneInstance(site);
		expect(site.output().match(/no service is named \S+/g)).toEqual(['no service is named "blue.api"']);
	});

	test("the servers follow the catalog while HAProxy rejects the file", async () => {
		const site = prepareExampleSite(agent);
		site.edit("haproxy.ctmpl", (text) => `${text}{{ keyOrDefault "extra" "" }}\n`);
		const web = await site.addInstance("w", { service: "web" });
		const { first } = await startWithOneInstance(site);

		await agent.client.kv.put("extra", "nonsense");
		await eventually("the cause", () => site.output().includes("unknown keyword 'nonsense'"));
		await site.addInstance("b");
		await first.deregister();
		await web.deregister();
		await site.serves(["b"]);
		await site.serves([503], "web");
		expect(site.reloads()).toBe(1);

		await agent.client.kv.delete("extra");
		await site.serves([404], "web");
		await site.serves(["b"]);
	});
});

test("-once, -dry and plan leave the running HAProxy alone", async () => {
	const site = prepareExampleSite(agent);
	const { tool } = await startWithOneInstance(site);
	await tool.stop("SIGINT");
	expect(await site.run("plan", ...readmeWords)).toMatchObject({ exitCode: 0, stdout: "" });
	await site.addInstance("b");

	const added = /server b \S+ weight 1/;
	expect(await site.run("plan", ...readmeWords)).toMatchObject({ exitCode: 2, stdout: expect.stringMatching(added) });
	expect((await site.run("-once", "-dry", ...readmeWords)).stdout).toMatch(added);
	expect(await site.run("-once", "-template", "haproxy.ctmpl:preview.cfg")).toMatchObject({ exitCode: 0 });
	expect(site.read("preview.cfg")).toMatch(added);
	expect([await site.ask(), await site.ask()]).toEqual(["a", "a"]);

	expect(await site.run("-once", "-template", "haproxy.ctmpl:haproxy.cfg:reload")).toMatchObject({ exitCode: 0 });
	await eventually("the second instance", async () => (await site.ask()) === "b");
});
