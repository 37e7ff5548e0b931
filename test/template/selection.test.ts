import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findFileUses } from "../../protocol/api/file-uses.ts";
import type { DevAgent } from "../support/dev-agents.ts";
import { eventually, outcome } from "../support/programs.ts";
import { agentKinds } from "./agents.ts";
import { useDir } from "./directory.ts";

/** Tests the selection of instances by tags, by a filter and by a prepared query. */
const { path, file, content, shows, run, daemon } = useDir();
const filter = 'where Service.Meta.version == "2"';
const ports = (call: string) => `{{ range ${call} }}{{ .Port }} {{ end }}`;

describe.each(agentKinds)("with %s", (kind, start) => {
	let agent: DevAgent;
	const register = (Port: number, Tags: string[], version: string) =>
		agent.client.agent.registerService({
			Name: "web",
			ID: `w${Port}`,
			Address: "10.0.0.1",
			Port,
			Tags,
			Meta: { version },
		});

	function toArguments(templates: Readonly<Record<string, string>>): string[] {
		for (const [name, text] of Object.entries(templates)) file(name, text);
		const flags = Object.keys(templates).flatMap((name) => ["-template", `${path(name)}:${path(`${name}.out`)}`]);
		return ["-consul-addr", agent.address, ...flags];
	}

	beforeAll(async () => {
		agent = await start();
		await register(1, ["blue", "eu"], "1");
		await register(2, ["blue"], "2");
		await register(3, ["eu"], "1");
		await agent.client.preparedQuery.create({ Name: "blue", Service: { Service: "web", Tags: ["blue"] } });
		await eventually("all instances", async () => (await agent.client.health.service("web")).value.length === 3);
	});
	afterAll(() => agent.stop());

	test("every function selects the same instances, and so does disco-env", async () => {
		const templates = {
			nginx: `{{ nginxServers \`web ${filter}\` }}`,
			"nginx.hbs": '{{nginxServers "blue,eu.web"}}',
			haproxy: '{{ "backend web" }}\n{{ haproxyServers "blue,eu.web" }}',
			"haproxy.hbs": `backend web\n{{haproxyServers 'blue.web ${filter}'}}`,
		};
		expect(await run("-once", ...toArguments(templates))).toMatchObject({ exitCode: 0 });
		const servers = Object.keys(templates).map((name) => content(`${name}.out`)?.match(/(?<=10\.0\.0\.1:)\d/g));
		expect(servers).toEqual([["2"], ["1"], ["1"], ["2"]]);

		const args = [
			"-consul-addr",
			agent.address,
			"-once",
			"-service",
			`blue.web ${filter}`,
			"printenv",
			"WEB_SERVICE_PORT",
		];
		expect(await outcome(process.execPath, ["dist/disco-env.js", ...args])).toMatchObject({ stdout: "2\n" });
	});

	test("a prepared query can return an instance without checks, or none", async () => {
		await agent.client.catalog.register({ Node: "outside", Address: "10.0.0.9", Service: { Service: "db", Port: 5 } });
		for (const Name of ["db", "none"]) await agent.client.preparedQuery.create({ Name, Service: { Service: Name } });

		const t = ports('preparedQuery "db"') + ports('preparedQuery "none"');
		expect(await run("-once", ...toArguments({ t }))).toMatchObject({ exitCode: 0 });
		expect(content("t.out")).toBe("5 ");
	});

	test.each(["service", "haproxyServers"])("an invalid filter fails its call of %s", async (name) => {
		const call = `{{ if ${name} "web where ServiceMeta.version == 2" }}{{ end }}`;
		const { exitCode, stderr } = await run("-once", ...toArguments({ t: call }));

		expect(exitCode).toBe(14);
		expect(stderr).toMatch(/the agent rejects the filter: .*ServiceMeta/);
		expect(stderr).toContain(`1 | ${call}`);
	});

	test("a filter over two lines fails, instead of emptying the backend", async () => {
		const { exitCode, stderr } = await run(
			"-once",
			...toArguments({ "t.hbs": "{{haproxyServers 'web where a\nand b'}}" }),
		);
		expect([exitCode, stderr]).toEqual([14, expect.stringContaining("must be on one line")]);
	});

	test("the files follow the catalog, and say why they leave an instance out", async () => {
		const both = ports(`service \`web ${filter}\``) + ports('service "web where Service.Port == 3" "any"');
		const backend = `backend web\n{{ haproxyServers \`web ${filter}\` }}`;
		daemon(
			...toArguments({ tags: ports('service "blue,eu.web"'), both, query: ports('preparedQuery "blue"'), backend }),
		);
		await shows("tags.out", "1 ");
		await shows("both.out", "2 3 ");
		await shows("query.out", "1 2 ");

		await register(4, ["blue", "eu"], "2");
		await shows("tags.out", "1 4 ");
		await shows("both.out", "2 4 3 ");
		await shows("query.out", "1 2 4 ");
		if (kind !== "disco") return;

		const unmatched = `it does not match the filter ${filter.slice("where ".length)}`;
		const explain = async () => {
			const [tools, { value }] = [await agent.client.consumers.tools(), await agent.client.health.service("web")];
			return value.map((entry) => findFileUses(tools, entry).map(({ State, Reason }) => Reason || State));
		};
		await expect.poll(explain, { timeout: 30_000 }).toEqual([
			["used", unmatched, "used", unmatched],
			["it lacks the tag eu", "used", "used", "used"],
			["it lacks the tag blue", "used", "the prepared query blue does not return it", unmatched],
			["used", "used", "used", "used"],
		]);
	});
});
