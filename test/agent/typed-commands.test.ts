import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

/**
 * Runs command lines with typos. A line that cannot be what the user meant is rejected with an error that says what to
 * do.
 */
describe("disco with mistyped words", () => {
	const host = newHost();
	let agent: TestAgent;
	const dir = temporaryDir();
	beforeAll(async () => {
		agent = await startAgent(host);
		await agent.client.agent.registerService({ Name: "web", ID: "web-1", Port: 80 });
		writeFileSync(join(dir, "api.json"), '{"Name": "api", "Port": 81}');
		writeFileSync(join(dir, "empty.json"), "{}");
		writeFileSync(join(dir, "notepad.hcl"), '\uFEFFservice {\r\n  name = "saved"\r\n  port = 82\r\n}\r\n');
		writeFileSync(join(dir, "-old.json"), "{}");
		writeFileSync(join(dir, "text"), "hello");
		writeFileSync(join(dir, "blank.hcl"), "\n");
		mkdirSync(join(dir, "folder"));
	});
	afterAll(() => agent.kill("SIGKILL"));

	it.each<[string, number, RegExp]>([
		["services register -name=web -port=99999", 1, /-port must be between 0 and 65535 \(got 99999\)/],
		["services register -name=web -address=http://10.0.0.1", 1, /not an IP address or host name/],
		["services register -name=", 1, /the service has no name/],
		["services register web", 1, /use -name web/],
		["services register api.json", 1, /Wrap the definition in service \{/],
		["services register empty.json", 1, /no service is defined in empty\.json/],
		["services register notepad.hcl", 0, /^Registered: saved\n$/],
		[
			"services register notepad.hcl -old.json",
			0,
			/^Registered: saved\nWarning: no service is defined in -old\.json\n$/,
		],
		["services deregister -id=web", 1, /service web is registered here as web-1/],
		["services deregister web-1", 1, /use -id web-1/],
		[
			"services list",
			0,
			new RegExp(String.raw`^ID +Service +Address +Status +Tags\n(?:.*\n)*web-1 +web +${host}:80 +passing\n$`),
		],
		["maint -enable -service=web", 1, /service web is registered here as web-1/],
		["maint -reason=disk", 1, /-reason needs -enable/],
		["maint", 0, /is in maintenance/],
		["maint -node=n9", 1, /-node needs -enable or -disable/],
		["maint -enable -node=n9", 1, /no node is named "n9"/],
		["services deregister -id=web -node=n9", 1, /node "n9" has no service with ID "web"/],
		["force-leave n9", 1, /run disco members to list all/],
		["members -status=failed", 2, /No member matches/],
		["catalog nodes -datacenter=dc9", 1, /500.*; run disco catalog datacenters to list the known datacenters/],
		["keyring -list", 1, /gossip is not encrypted/],
		["kv put app/PASSWORD=hush", 1, /^(?!.*hush).*disco kv put app\/PASSWORD VALUE/],
		["acl policy update -name=web -rules=@blank.hcl", 1, /blank\.hcl is empty/],
		["kv cp app/ new/", 1, /no key app\/ exists/],
		["kv get -recurse nothing/", 0, /^No key begins with nothing\/\n$/],
		["kv rollback app/a", 1, /kv_history/],
		["snapshot inspect text", 1, /text is not a snapshot.*not a gzip archive/],
		["snapshot inspect folder", 1, /folder cannot be read: it is a directory/],
		["snapshot save no/folder", 1, /no\/folder cannot be written: no such file or directory/],
		["exec uptime", 0, /disable_remote_exec = false/],
	])("%s", async (line, exitCode, text) => {
		const found = await outcome(process.execPath, [program, ...line.split(" ")], {
			cwd: dir,
			env: { CONSUL_HTTP_ADDR: agent.httpAddress },
		});
		expect({ exitCode: found.exitCode, output: found.stdout + found.stderr }).toEqual({
			exitCode,
			output: expect.stringMatching(text),
		});
	});

	it("shows a container with port 0 without a port, and a template sees the 0", async () => {
		await agent.client.agent.registerService({
			Name: "api",
			ID: "m1:api:5000",
			Address: host,
			Meta: { disco_container: "m1:api" },
		});
		await eventually("the catalog has it", async () => (await agent.client.health.service("api")).value.length > 0);

		const { stdout, stderr } = await outcome(process.execPath, [program, "services", "api"], {
			env: { CONSUL_HTTP_ADDR: agent.httpAddress },
		});
		expect(stdout).toContain(` ${host} `);
		expect(stderr).toBe("");

		const source = join(dir, "port.hbs");
		writeFileSync(source, '{{#service "api"}}port {{Port}}{{/service}}');
		const template = program.replace(/disco\.js$/, "disco-template.js");
		const rendered = await outcome(process.execPath, [template, "-once", "-dry", "-template", source], {
			env: { CONSUL_HTTP_ADDR: agent.httpAddress },
		});
		expect(rendered.stdout).toContain("port 0");
	});

	it("registers the checks next to a service, and follows a changed file", async () => {
		const register = (text: string) => {
			const file = join(dir, "shop.hcl");
			writeFileSync(file, text);
			return outcome(process.execPath, [program, "services", "register", file], {
				env: { CONSUL_HTTP_ADDR: agent.httpAddress },
			});
		};
		const checkIds = async () => Object.keys(await agent.client.agent.checks()).sort();

		await register(
			'service { name = "shop", checks = [{ ttl = "1m" }, { ttl = "2m" }] }\ncheck { name = "next", service_id = "shop", ttl = "1m" }',
		);
		expect(await checkIds()).toEqual(["next", "service:shop:1", "service:shop:2"]);

		const { stderr } = await register('service { name = "shop", check { ttl = "1m" } }\ndatacenter = "east"');
		expect(await checkIds()).toEqual(["next", "service:shop"]);
		expect(stderr).toMatch(/ignored datacenter,.*keeps its check "next"/s);
	});
});
