import { rmSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { consulProgram, type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { prepareExampleSite, readmeWords } from "./example-site.ts";
import { type Site, startWithOneInstance, visit } from "./example-steps.ts";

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

const count = (text: string, part: string) => text.split(part).length - 1;
const fallbackWarning = "so each change needs a reload";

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

	const second = await site.addInstance("b");
	await site.serves(["a", "b"]);
	second.kill();
	await site.serves(["a"]);
	expect(site.reloads()).toBe(1);
});

describe("when something fails", () => {
	test.each([
		["no socket", /\tstats socket.*\n/, "", 'it has no "stats socket" line'],
		["a socket that only reads", " level admin", "", 'lacks "level admin"'],
		["a changed result", '"_backend=" .Name)', '$& | replaceAll "weight 1" "weight 2"', "changes the result"],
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

	test("a rejected edit stays off the disk, so HAProxy starts after a reboot, and works once its file exists", async () => {
		const site = prepareExampleSite(agent);
		const { first, tool } = await startWithOneInstance(site);
		site.edit("haproxy.ctmpl", (text) => `${text}backend late\n\tacl listed src -f late.acl\n`);
		tool.child.kill("SIGHUP");
		await eventually("the cause", () => site.output().includes("late.acl"));
		expect(site.read("haproxy.cfg")).not.toContain("late.acl");

		await tool.stop("SIGINT");
		for (const pid of site.processes()) process.kill(pid, "SIGKILL");
		await site.addInstance("b");
		await first.deregister();
		site.start();
		await site.serves(["b"]);

		site.edit("late.acl", () => "192.0.2.1\n");
		await eventually("the edit", () => site.read("haproxy.cfg").includes("late.acl"));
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
