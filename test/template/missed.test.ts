import { rmSync } from "node:fs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Background, background, eventually, outcome } from "../support/programs.ts";
import { useDir } from "./directory.ts";

// Tests that the agent learns of a tool that has vanished, of a file that lists no server, and of a
// tool that has refused its configuration.

const { path, file, daemon, content } = useDir();
let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

function render(name: string, text: string, ...more: readonly string[]): Background {
	file(`${name}.in`, text);
	return daemon("-consul-addr", agent.address, "-template", `${path(`${name}.in`)}:${path(name)}`, ...more);
}

const announced = async ({ child }: Background) =>
	(await agent.client.consumers.tools()).find(({ ID }) => ID === String(child.pid));

function startEnv(script = "exec sleep 120"): Background {
	const args = ["dist/disco-env.js", "-consul-addr", agent.address, "-prefix", "settings", "sh", "-c", script];
	const started = background(process.execPath, args);
	onTestFinished(() => void started.stop());
	return started;
}

test("only a tool that ends without a goodbye is missed, until its file has a new one", async () => {
	const start = (name: string, ...more: readonly string[]) => render(name, '{{ keyOrDefault "a" "" }}', ...more);
	const job = `until [ -e ${path("done")} ]; do sleep 0.1; done`;
	const [killed, reloaded] = [start("killed"), start("reloaded")];
	const [terminated, interrupted] = [start("terminated"), start("interrupted")];
	const [supervising, finished] = [start("supervising", "-exec", "sleep 60"), start("finished", "-exec", job)];
	await agent.client.kv.put("settings/A", "1");
	const [killedEnv, stoppedEnv] = [startEnv(), startEnv()];
	const slowEnv = startEnv(`trap '' TERM; until [ ! -e ${path("killed")} ]; do sleep 0.1; done`);
	const all = [killed, reloaded, terminated, interrupted, supervising, finished, killedEnv, stoppedEnv, slowEnv];

	for (const each of all) await eventually("the announcement", () => announced(each));
	// The agent misses only a tool that has run for five seconds.
	const endMs = Date.now() + 6_000;
	await eventually("a long run", () => Date.now() > endMs);
	slowEnv.child.kill("SIGTERM");
	const { StartedAt } = (await announced(reloaded)) ?? {};
	reloaded.child.kill("SIGHUP");
	await eventually("the reload", async () => (await announced(reloaded))?.StartedAt !== StartedAt);

	file("done", "");
	const stops = [terminated.stop("SIGTERM"), interrupted.stop("SIGINT"), supervising.stop("SIGTERM"), finished.exited];
	await Promise.all([
		...stops,
		stoppedEnv.stop("SIGTERM"),
		killedEnv.stop("SIGKILL"),
		killed.stop("SIGKILL"),
		reloaded.stop("SIGKILL"),
	]);
	await slowEnv.stop("SIGKILL");
	const states = async () => (await Promise.all(all.map(announced))).map((tool) => tool?.Ready);
	const gone = [undefined, undefined, undefined, undefined];
	await expect.poll(states, { timeout: 40_000 }).toEqual([false, false, ...gone, false, undefined, undefined]);
	expect((await announced(killed))?.Summary).toContain(path("killed"));

	start("killed");
	await expect.poll(() => announced(killed), { timeout: 20_000 }).toBeUndefined();
}, 120_000);

const upstream = (service: string) =>
	`{{ range service ${service} | entriesFor "nginx" }}server {{ .HostPort }};{{ end }}`;
const servers = (service: string) => `{{ nginxServers ${service} }}`;
const backend = (service: string) => `backend ${service}\n{{ haproxyServers "${service}" }}\n`;

test("a file that lists no server for a healthy service is announced, but no list that is meant to be empty", async () => {
	const register = (ID: string, Name: string, Port: number, more = {}) =>
		agent.client.agent.registerService({ ID, Name, Address: "192.0.2.1", Port, ...more });
	await register("web", "web", 0);
	await register("private", "private", 80, { Meta: { route: "http://private.internal" } });
	await register("half-1", "half", 0);
	await register("half-2", "half", 80);
	await register("down", "down", 0, { Check: { TTL: "1h" } });

	const emptiedTexts = [upstream('"web"'), upstream('"private"'), backend("web"), servers('"web"')];
	const emptied = emptiedTexts.map((text, at) => render(`a${at}`, text));
	const healthy = [
		['"half"', '"canary.half"', '"absent"', '"down|any"']
			.map((name) => upstream(name) + servers(`${name} "optional"`))
			.join("\n"),
		`${backend("half")}backend down\n{{ haproxyServers "down" "optional" }}\n`,
		`{{ range services }}${upstream(".Name")}${servers(".Name")}\nbackend {{ .Name }}\n{{ haproxyServers .Name }}\n{{ end }}`,
	].map((text, at) => render(`b${at}`, text));

	const summary = async (tool: Background) => (await announced(tool))?.Summary;
	for (const each of emptied) await expect.poll(() => summary(each), { timeout: 30_000 }).toContain("lists no server");
	for (const each of healthy) await eventually("a ready tool", async () => (await announced(each))?.Ready);
	expect(content("b0")).toContain("192.0.2.1:80");

	await register("web", "web", 80);
	for (const each of emptied.filter((_, at) => at !== 1))
		await eventually("the end of the warning", async () => (await announced(each))?.Ready);
}, 120_000);

const pollTool = (tool: Background) => expect.poll(() => announced(tool), { timeout: 30_000 });
const notReady = (text: string) => ({ Ready: false, Summary: expect.stringContaining(text) });

test("a call that prints no server is announced while that lasts, unless it is optional", async () => {
	const handlebars = (name: string, text: string) => {
		file(`${name}.hbs`, text);
		return daemon("-consul-addr", agent.address, "-template", `${path(`${name}.hbs`)}:${path(name)}`);
	};
	const inLoop = `{{ range "shop" | split "," }}${servers(".")}{{ end }}{{ keyOrDefault "tick" "" }}`;
	const texts = [servers('"shop"'), backend("shop"), `{{ range services }}{{ end }}\n${backend("shop")}`, inLoop];
	const required = [...texts.map((text, at) => render(`c${at}`, text)), handlebars("c", '{{nginxServers "shop"}}')];
	const optional = handlebars(
		"d",
		'{{nginxServers "shop" "optional"}}\nbackend b\n{{haproxyServers "shop" "optional"}}\n',
	);

	const empty = notReady("shop: it has no healthy instance");
	for (const each of required) await pollTool(each).toMatchObject(empty);
	await pollTool(optional).toMatchObject({ Ready: true });

	await agent.client.agent.registerService({ Name: "shop", Address: "192.0.2.1", Port: 80 });
	for (const each of required) await pollTool(each).toMatchObject({ Ready: true });
	await agent.client.agent.deregisterService("shop");
	for (const each of required) await pollTool(each).toMatchObject(empty);
}, 120_000);

test.each(["SIGHUP", "-watch-templates"])(
	"an edit that is refused after %s is announced until it is corrected",
	async (way) => {
		const good = '{{ keyOrDefault "a" "" }}';
		const tool = render("edited", good, ...(way === "SIGHUP" ? [] : [way]));
		const edit = (text: string) => {
			file("edited.in", text);
			if (way === "SIGHUP") tool.child.kill("SIGHUP");
		};

		await pollTool(tool).toMatchObject({ Ready: true });
		edit("\n{{ hunter2 }");
		await pollTool(tool).toMatchObject(notReady(`TEMPLATE_PARSE at ${path("edited.in")}:2`));
		expect(JSON.stringify(await announced(tool))).not.toContain("hunter2");
		edit(good);
		await pollTool(tool).toMatchObject({ Ready: true });
	},
	120_000,
);

test("a change that -wait delays is announced while it waits, and the tool stays ready", async () => {
	await agent.client.kv.put("delayed", "old");
	const tool = render("delayed", '{{ key "delayed" }}', "-wait", "1h:2h");
	const read = async () => {
		const { Ready, Files = [] } = (await announced(tool)) ?? {};
		return [Ready, Files[0]?.State, Files[0]?.IsHeldBack];
	};
	await expect.poll(read).toEqual([true, "rendered", undefined]);

	await agent.client.kv.put("delayed", "new");
	await expect.poll(read).toEqual([true, "rendered", true]);
	await agent.client.kv.put("delayed", "old");
	await expect.poll(read).toEqual([true, "rendered", undefined]);
});

test("a template that fails before it reads any data is announced", async () => {
	await pollTool(render("early", "{{ }", "-watch-templates")).toMatchObject({ Ready: false });
}, 60_000);

const listExited = async () =>
	(await agent.client.consumers.tools()).flatMap(({ Summary }) => (Summary.startsWith("it has exited") ? Summary : []));

test("a start that a template prevents is announced, unless the file has never existed", async () => {
	await render("refused", "{{ }").exited;
	file("refused", "from the last run");
	for (let attempt = 0; attempt < 2; attempt++) await render("refused", "{{ }").exited;
	await expect.poll(listExited, { timeout: 30_000 }).toEqual([expect.stringContaining(path("refused.in"))]);

	render("refused", '{{ keyOrDefault "a" "" }}');
	await expect.poll(listExited, { timeout: 30_000 }).toEqual([]);
}, 120_000);

test.each([
	["disco-template", () => `template { contents = "{{ keyOrDefault \`a\` \`\` }}" destination = "${path("made")}" }`],
	["disco-env", () => 'prefix { path = "app" optional = true }\nexec { command = "sleep 100" }'],
])(
	"%s announces a configuration that it refuses, at a start and at a reload",
	async (name, good) => {
		const args = [`dist/${name}.js`, "-consul-addr", agent.address, "-config", path("tool.hcl")];
		await outcome(process.execPath, [...args.slice(0, -1), path("mistyped.hcl")]);
		file("tool.hcl", "mistake = 1");
		await outcome(process.execPath, args);
		await expect.poll(listExited, { timeout: 30_000 }).toEqual([expect.stringContaining(`${path("tool.hcl")}:1`)]);

		file("tool.hcl", good());
		const tool = background(process.execPath, args);
		onTestFinished(async () => void (await tool.stop("SIGINT")));
		await pollTool(tool).toMatchObject({ Ready: true });
		expect(await listExited()).toEqual([]);

		rmSync(path("tool.hcl"));
		tool.child.kill("SIGHUP");
		await pollTool(tool).toMatchObject(notReady("refused to reload"));
		file("tool.hcl", good());
		tool.child.kill("SIGHUP");
		await pollTool(tool).toMatchObject({ Ready: true });
	},
	120_000,
);

test.each([
	["a program that fails at once", ["sh", "-c", "exit 3"], "its program has ended with status 3"],
	["a program that is missing", ["gone"], "it has exited"],
	["a token file that is missing", ["-consul-token-file", "missing.token", "true"], "TOKEN_FILE_UNREADABLE"],
	["no program that succeeds", ["true"], undefined],
	["no failure with -once", ["-once", "false"], undefined],
])("disco-env announces %s", async (_, words, summary) => {
	await agent.client.kv.put("settings/A", "1");
	const args = ["dist/disco-env.js", "-consul-addr", agent.address, "-prefix", "settings", ...words];
	const tool = background(process.execPath, args);
	await tool.exited;

	const findWarning = async () => (await announced(tool).then((each) => (each?.StartedAt ? undefined : each)))?.Summary;
	await expect.poll(findWarning, { timeout: 30_000 }).toEqual(summary && expect.stringContaining(summary));
});

test("disco-template announces a program that fails at once, and a token file that is missing", async () => {
	await render("crashing", "text", "-exec", "false").exited;
	await expect.poll(listExited, { timeout: 30_000 }).toContainEqual(expect.stringContaining("(status 1)"));

	file("locked", "from the last run");
	await render("locked", "text", "-consul-token-file", path("missing.token")).exited;
	await expect.poll(listExited, { timeout: 30_000 }).toContainEqual(expect.stringContaining("TOKEN_FILE_UNREADABLE"));
});

test.each(["disco-template", "disco-env"])("a systemd unit of %s announces a wrong flag once", async (name) => {
	const run = () =>
		outcome("sh", ["-c", 'SYSTEMD_EXEC_PID=$$ exec "$@"', "sh", process.execPath, `dist/${name}.js`, "-prefx", "a"], {
			env: { CONSUL_HTTP_ADDR: agent.address },
		});
	const listRefused = async () =>
		(await agent.client.consumers.tools()).filter((each) => each.Name === name && each.ID === "0");

	for (let attempt = 0; attempt < 2; attempt++) await run();
	await expect.poll(listRefused, { timeout: 30_000 }).toMatchObject([notReady("it has exited")]);
});
