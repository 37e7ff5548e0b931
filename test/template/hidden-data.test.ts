import { mkdirSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually, outcome } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/** Tests the tools with an agent that denies by default: they use the profile, and never treat hidden data as empty. */
const management = "0b1c7f0e-5d0a-4c55-8f0c-3e1f7a9d2b64";
const { path, file, content, shows, daemon } = useDir();
let agent: DevAgent;
let admin: Client;

beforeAll(async () => {
	const acl = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${management}" agent = "${management}" } }`;
	agent = await startDevAgent(discoWords, newHost(), ["-node=n1", "-hcl", acl]);
	admin = createClient({ address: agent.address, token: management });
	await eventually("the first key", () => admin.kv.put("app/color", "green"));
	await admin.catalog.register({ Node: "n2", Address: "10.0.0.1", Service: { Service: "web", Port: 80 } });
});
afterAll(async () => {
	admin?.close();
	await agent?.stop();
});

let policies = 0;
async function tokenWith(Rules: string) {
	const policy = await admin.acl.createPolicy({ Name: `p${policies++}`, Rules });
	const { SecretID: secret } = await admin.acl.createToken({ Policies: [{ ID: policy.ID }] });
	return { secret, change: (rules: string) => admin.acl.updatePolicy(policy.ID, { Name: policy.Name, Rules: rules }) };
}

const home = () => ({ XDG_CONFIG_HOME: path("") });
const run = (tool: string, ...args: string[]) =>
	outcome(process.execPath, [`dist/disco-${tool}.js`, ...args], { env: home() });
const render = (name: string, ...args: string[]) =>
	run("template", "-once", "-template", `${path(name)}:${path("out")}`, ...args);

describe("without a token", () => {
	test("disco-template names each missing right, keeps the files, and does not start its program", async () => {
		const templates = {
			service: ['{{ service "web" }}', `'service:read' on "web" and 'node:read' on all nodes`],
			services: ["{{ services }}", "'service:read' on all services"],
			nodes: ["{{ nodes }}", "'node:read' on all nodes"],
			node: ['{{ node "n2" }}', `'node:read' on "n2"`],
			ls: ['{{ ls "app" }}', `'key:read' on "app/"`],
			"tree.hbs": ['{{#each (tree "a/")}}{{Key}}{{/each}}', `'key:read' on "a/"`],
			key: ['{{ keyOrDefault "app/color" "red" }}', `'key:read' on "app/color"`],
		} as const;

		const args = Object.entries(templates).flatMap(([name, [text]]) => {
			file(name, text);
			file(`${name}.out`, "old");
			return ["-template", `${path(name)}:${path(`${name}.out`)}`];
		});

		const started = daemon("-consul-addr", agent.address, "-exec", `touch ${path("started")}`, ...args);
		for (const [name, [, right]] of Object.entries(templates)) {
			await eventually(right, () => started.output().includes(right));
			expect(content(`${name}.out`)).toBe("old");
		}
		expect(content("started")).toBeUndefined();
	});

	test("-once fails, and -compat renders the empty list", async () => {
		file("t", '[{{ range service "web" }}{{ .Port }}{{ end }}]');
		expect(await render("t", "-consul-addr", agent.address)).toMatchObject({ exitCode: 14 });
		expect(content("out")).toBeUndefined();
		await render("t", "-consul-addr", agent.address, "-compat");
		expect(content("out")).toBe("[]");
	});

	test("disco-env starts its command only if the prefix is optional, or with -compat", async () => {
		const env = (...args: string[]) => run("env", "-once", "-consul-addr", agent.address, ...args, "echo", "started");
		const refused = await env("-prefix", "app", "-default", "color=red");
		expect(refused).toMatchObject({ exitCode: 14, stdout: "" });
		expect(refused.stderr).toContain(`'key:read' on "app/"`);
		const warned = { exitCode: 0, stdout: "started\n", stderr: expect.stringContaining("this program has no token") };
		expect(await env("-optional-prefix", "app")).toEqual(warned);
		expect(await env("-prefix", "app", "-compat")).toEqual(warned);
	});
});

describe("with a token", () => {
	test("lists that are really empty are rendered, even with narrow permissions", async () => {
		const { secret } = await tokenWith(`service "new" { policy = "read" } key_prefix "none/" { policy = "read" }
			key "one/a" { policy = "read" }`);
		await admin.kv.put("one/a", "1");
		file("t", '{{ len (service "new") }} {{ len (ls "none") }} {{ len (ls "one") }}');
		daemon("-consul-addr", agent.address, "-consul-token", secret, "-template", `${path("t")}:${path("out")}`);
		await shows("out", "0 0 1");
		await admin.kv.delete("one/a");
		await shows("out", "0 0 0");
	});

	test("the file stays while a right is lost, and follows again when it returns", async () => {
		const rules = 'service "web" { policy = "read" } node_prefix "" { policy = "read" }';
		const { secret, change } = await tokenWith(rules);
		file("t", '{{ range service "web" }}{{ .Port }}{{ end }}');
		const template = `${path("t")}:${path("out")}`;
		const started = daemon("-consul-addr", agent.address, "-consul-token", secret, "-template", template);
		await shows("out", "80");
		await change('service "web" { policy = "read" }');
		await admin.catalog.register({ Node: "n2", Address: "10.0.0.1", Service: { Service: "web", Port: 81 } });
		await eventually("the error", () => /ERR.*the token lacks permission 'node:read'/.test(started.output()));
		expect(content("out")).toBe("80");
		await change(rules);
		await shows("out", "81");
	});

	test("a tool that loses a permission reports that until it returns, unless its prefix is optional", async () => {
		const nodes = 'node_prefix "" { policy = "read" }';
		const rules = `${nodes} service "web" { policy = "read" } key_prefix "app/" { policy = "read" }`;
		const { secret, change } = await tokenWith(rules);
		file("key", '{{ key "app/color" }}');
		file("servers", 'backend web\n{{ haproxyServers "web" }}\n');

		const start = (tool: string, ...args: string[]) => {
			const http = `${newHost()}:8480`;
			const access = ["-consul-addr", agent.address, "-consul-token", secret, "-http", http];
			const program = background(process.execPath, [`dist/disco-${tool}.js`, ...access, ...args]);
			onTestFinished(() => program.stop());
			return { program, http };
		};
		const tools = [
			start("template", "-template", `${path("key")}:${path("key.out")}`),
			start("template", "-template", `${path("servers")}:${path("servers.out")}`),
			start("env", "-prefix", "app", "sleep", "600"),
			start("env", "-optional-prefix", "app", "sleep", "600"),
		];
		const readiness = () => Promise.all(tools.map(async ({ http }) => (await fetch(`http://${http}/ready`)).status));
		const announced = async () => {
			const all = await admin.consumers.tools();
			return tools.map(({ program }) => all.find(({ ID }) => ID === String(program.child.pid))?.Ready);
		};
		const patience = { timeout: 60_000 };
		await expect.poll(readiness, patience).toEqual([200, 200, 200, 200]);

		await change(nodes);
		await eventually("the optional prefix's denial", () => tools[3]?.program.output().includes("key:read"));
		await expect.poll(announced, patience).toEqual([false, false, false, true]);
		expect(await readiness()).toEqual([200, 200, 200, 200]);
		expect(content("key.out")).toBe("green");

		await change(rules);
		await expect.poll(announced, patience).toEqual([true, true, true, true]);
	}, 180_000);
});

describe("with a profile", () => {
	const writeProfile = () => {
		mkdirSync(path("disco"));
		file("disco/profile.json", JSON.stringify({ address: agent.address, token: management }));
	};

	test("disco-template gets its data, and its children do not get the token", async () => {
		writeProfile();
		file("t", '{{ key "app/color" }}{{ env "CONSUL_HTTP_TOKEN" }}');
		const { stdout } = await run("template", "-once", "-template", `${path("t")}:${path("out")}:env`, "-exec", "env");
		expect(content("out")).toBe("green");
		expect(stdout).toContain(`CONSUL_HTTP_ADDR=${agent.address}`);
		expect(stdout).not.toContain(management);
	});

	test("disco-env gets its data, warns about a prefix without keys, and its child does not get the token", async () => {
		writeProfile();
		const { stdout, stderr } = await run("env", "-once", "-prefix=app", "-prefix=ap", "-optional-prefix=b", "env");
		expect(stdout).toContain("color=green");
		expect(stdout).not.toContain(management);
		expect(stderr.trim().split("\n")).toEqual([expect.stringContaining('the prefix "ap/" has no keys')]);
	});

	test("disco-registrator registers services", async () => {
		writeProfile();
		mkdirSync(path("services"));
		file("services/api.json", JSON.stringify({ network_mode: "host", expose: [5000] }));
		const args = ["dist/disco-registrator.js", "-ip", "10.0.0.5", "-source", `dir=${path("services")}`, "consul://"];
		const registrator = background(process.execPath, args, { env: home() });
		try {
			await expect(eventually("api", async () => (await admin.health.service("api")).value[0])).resolves.toMatchObject({
				Service: { Port: 5000 },
			});
		} finally {
			await registrator.stop("SIGKILL");
		}
	});
});
