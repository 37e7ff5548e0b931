import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { prepareExampleSite } from "./example-site.ts";
import { startWithOneInstance, visit } from "./example-steps.ts";

// Tests the usual edits of the templates in examples/haproxy, and their Handlebars version.

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

const wordsFor = (template: string) => ["-template", `${template}:haproxy.cfg`, "-exec", "reload"];
const curl = (...words: string[]) => succeed("curl", ["-fsSik", "--noproxy", "*", ...words]);

test.each([
	["haproxy.ctmpl", "haproxy"],
	["haproxy.hbs", "haproxy-3.2"],
	["plain.ctmpl", "haproxy-3.2"],
])("%s works on %s with a check in its defaults, HTTPS and an appended section", async (template, haproxy) => {
	const site = prepareExampleSite(agent, programPath(haproxy));
	const pem = site.path("site.pem");
	const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem];
	await succeed("openssl", ["req", "-x509", ...key, "-subj", "/CN=api.localhost", "-out", pem]);

	// The statistics page works only if its section inherits `mode http` and `stats uri`.
	site.edit(template, (text) =>
		text
			.replace(/^defaults\n/m, "$&\toption httpchk GET /health\n\tdefault-server check\n\tstats uri /stats\n")
			.replace(/# bind \S+ ssl crt .*/, `bind ${site.host}:8443 ssl crt site.pem`)
			.concat(`listen statistics\n\tbind ${site.host}:8404\n`),
	);
	await startWithOneInstance(site, wordsFor(template));
	expect(await curl("-H", "Host: api.localhost", `https://${site.host}:8443/`)).toContain("x-instance: a");

	await eventually("an HTTP check of the instance, and none of the successor", async () => {
		const statistics = await curl(`http://${site.host}:8404/stats;csv`);
		return /^api_backend,.*,L7OK,/m.test(statistics) && /^successor,next,.*,L4OK,/m.test(statistics);
	});
	expect(site.read("haproxy.log")).not.toMatch(/WARNING|ALERT/);
});

test.each([
	{},
	{
		HAPROXY_DOMAIN: "example.com",
		HAPROXY_BALANCE: "leastconn",
		HAPROXY_DEFAULT_SERVICE: "web",
		HAPROXY_SOCKET_DIR: "/run/my proxy",
	},
])("Handlebars and Go write the same configuration with the variables %j", async (variables) => {
	for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
	const site = prepareExampleSite(agent);
	for (const service of ["web", "bad name", "HAProxy"]) await site.addInstance(service, { service });

	async function render(template: string): Promise<string> {
		expect(await site.run("-once", "-template", `${template}:haproxy.cfg`)).toMatchObject({ exitCode: 0 });
		return site.read("haproxy.cfg").replaceAll(/\n+/g, "\n").replaceAll("unix@./", "unix@");
	}

	const text = await render("haproxy.hbs");
	expect(text).toBe(await render("haproxy.ctmpl"));
	for (const value of Object.values(variables)) expect(text).toContain(value);
});

test("the Handlebars version reloads only for a new service, and loses no request", async () => {
	const site = prepareExampleSite(agent);
	const { first } = await startWithOneInstance(site, wordsFor("haproxy.hbs"));
	const crowd = await visit(site);

	await site.addInstance("w", { service: "web" });
	await site.serves(["w"], "web");
	await site.addInstance("b");
	await site.serves(["a", "b"]);
	await first.deregister();
	await site.serves(["b"]);
	await first.stop();
	await crowd.revisit();

	expect((await crowd.stop()).failures).toEqual({});
	expect(site.reloads()).toBe(2);
});
