import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type AclToken, type Client, createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Background, background, eventually, outcome, whileRunning } from "../support/programs.ts";

// Runs the tools against an agent that denies by default. Each tool has only the permissions that its documentation
// lists.

const host = newHost();
const management = "6e0f2c1a-2f35-4b43-9d3c-6a1f0d1c9b7e";
const dir = mkdtempSync(join(tmpdir(), "disco-acl-tools-"));
const tokenFile = join(dir, "token");
const secrets = [management];
const programs: Background[] = [];
let agent: DevAgent;
let admin: Client;

beforeAll(async () => {
	const acl = `acl { enabled = true default_policy = "deny" tokens { initial_management = "${management}" agent = "${management}" } }`;
	agent = await startDevAgent(discoWords, host, ["-node=n1", "-hcl", `${acl} disable_remote_exec = false`]);
	admin = createClient({ address: agent.address, token: management });
	await admin.kv.put("app/color", "green");
	await admin.agent.registerService({ Name: "web", ID: "web-1", Address: "10.0.0.1", Port: 80 });
	await eventually("web is in the catalog", async () => (await admin.health.service("web")).value.length === 1);
});
afterEach(async () => {
	for (const program of programs.splice(0)) {
		await program.stop();
		for (const secret of secrets) expect(program.output()).not.toContain(secret);
	}
});
afterAll(async () => {
	admin?.close();
	await agent?.stop();
	rmSync(dir, { recursive: true, force: true });
});

async function createToken(...templates: readonly string[]): Promise<AclToken> {
	const token = await admin.acl.createToken({ TemplatedPolicies: policies(templates) });
	secrets.push(token.SecretID);
	return token;
}

const policies = (templates: readonly string[]) => templates.map((TemplateName) => ({ TemplateName }));

/** Gives a token exactly the permissions of these templates. */
const grant = ({ AccessorID }: AclToken, ...templates: readonly string[]) =>
	admin.acl.updateToken(AccessorID, { TemplatedPolicies: policies(templates) });

const environment = { CONSUL_HTTP_ADDR: `${host}:8500`, CONSUL_HTTP_TOKEN_FILE: tokenFile };

function start(program: string, ...args: readonly string[]): Background {
	const running = background(process.execPath, [`dist/${program}.js`, ...args], { env: environment });
	programs.push(running);
	return running;
}

/** Runs a program to completion with a new token that has only these permissions. */
async function runWith(templates: readonly string[], program: string, ...args: readonly string[]) {
	writeFileSync(tokenFile, (await createToken(...templates)).SecretID);
	return outcome(process.execPath, [`dist/${program}.js`, ...args], { env: environment });
}

const count = (text: string, part: string) => text.split(part).length - 1;

test("disco-registrator reports a missing right once, works when it is granted, and follows its token file", async () => {
	const services = mkdtempSync(join(dir, "services-"));
	const write = (name: string) =>
		writeFileSync(join(services, `${name}.json`), JSON.stringify({ network_mode: "host", expose: [5000] }));
	write("api");
	const first = await createToken();
	writeFileSync(tokenFile, first.SecretID);
	const options = ["-ip", "10.0.0.5", "-source", `dir=${services}`, "-token-file", tokenFile];
	const registrator = start("disco-registrator", ...options, `consul://${host}:8500`);
	const advice = `disco acl explain -accessor-id ${first.AccessorID} service:write api`;
	await eventually("the refusal is explained", () => registrator.output().includes(advice));
	await grant(first, "disco/registrator");
	const registered = (name: string) =>
		eventually(`${name} is registered`, async () => (await admin.health.service(name)).value.length === 1, 60_000);
	await registered("api");
	expect(count(registrator.output(), advice)).toBe(1);

	const second = await createToken("disco/registrator");
	writeFileSync(tokenFile, `${second.SecretID}\n`);
	await admin.acl.deleteToken(first.AccessorID);
	write("worker");
	await registered("worker");
	expect(readFileSync(`/proc/${registrator.child.pid}/cmdline`, "utf8")).not.toContain(second.SecretID);
});

const everything = `{{ range service "web" }}{{ .Address }}{{ end }} {{ key "app/color" }} {{ range ls "app" }}{{ .Key }}{{ end }}
{{- with node }} {{ .Node.Node }}{{ end }}{{ range nodes }} {{ .Node }}{{ end }}{{ range services }} {{ .Name }}{{ end }}`;

test("disco-template needs disco/template, reports a missing right once, and works when it is granted", async () => {
	const [source, destination] = [join(dir, "a.ctmpl"), join(dir, "a")];
	writeFileSync(source, everything);
	const token = await createToken("builtin/dns");
	writeFileSync(tokenFile, token.SecretID);
	const template = start("disco-template", "-template", `${source}:${destination}`);
	const advice = `disco acl explain -accessor-id ${token.AccessorID} key:read app/color`;
	await eventually("the refusal is explained", () => template.output().includes(advice));
	await grant(token, "disco/template");
	const read = () => readFileSync(destination, "utf8");
	await eventually("the file is written", () => read().startsWith("10.0.0.1 green color n1 n1 "));
	expect(count(template.output(), advice)).toBe(1);
});

test("disco-template explains an empty list", async () => {
	const source = join(dir, "b.ctmpl");
	writeFileSync(source, `[{{ range service "web" }}{{ .Address }}{{ end }}]`);
	const { stderr } = await runWith(
		["disco/metrics"],
		"disco-template",
		"-once",
		"-template",
		`${source}:${source}.out`,
	);
	expect(existsSync(`${source}.out`)).toBe(false);
	expect(stderr).toContain(`lacks permission 'service:read' on "web"`);
	expect(count(stderr, "disco acl explain GET /v1/health/service/web")).toBe(1);
});

test("disco-env needs key:read, and explains an empty prefix", async () => {
	const command = ["-once", "-prefix", "app", "sh", "-c", "echo color=$color"];
	expect(await runWith(["disco/template"], "disco-env", ...command)).toMatchObject({ stdout: "color=green\n" });
	const refused = await runWith(["builtin/dns"], "disco-env", ...command);
	expect(refused.stderr).toContain("disco acl explain GET /v1/kv/app/");
});

test("disco connect and disco watch need service:read and node:read, and disco exec needs disco/exec", async () => {
	writeFileSync(tokenFile, (await createToken("builtin/dns")).SecretID);
	const connect = start("disco", "connect", "-listen", `${host}:0`, "-service", "web");
	await eventually("it listens", () => connect.output().includes("-> web"));
	expect(connect.output()).not.toContain("acl explain");

	writeFileSync(tokenFile, (await createToken()).SecretID);
	const blind = start("disco", "connect", "-listen", `${host}:0`, "-service", "web");
	await eventually("the empty list is explained", () => blind.output().includes("disco acl explain GET"));

	const watched = await runWith(["builtin/dns"], "disco", "watch", "-type=service", "-service=web");
	expect(watched.stdout).toContain("10.0.0.1");
	writeFileSync(tokenFile, (await createToken("disco/exec")).SecretID);

	const exec = start("disco", "exec", "-node=n1", "-wait=1m", "echo", "hello");
	await whileRunning([exec], "the command's output", () => exec.output().includes("n1: hello"));
	await exec.stop();
	expect(await runWith(["disco/metrics"], "disco", "info")).toMatchObject({ exitCode: 0 });
});

test("disco acl removes an agent's token with an empty one, and a role's permissions with -no-merge", async () => {
	const env = { CONSUL_HTTP_ADDR: `${host}:8500`, CONSUL_HTTP_TOKEN: management };
	const acl = (...args: readonly string[]) => outcome(process.execPath, ["dist/disco.js", "acl", ...args], { env });
	const read = async () => (await fetch(`http://${agent.address}/v1/kv/app/color`)).status;
	await admin.agent.setToken("default", management);
	expect(await read()).toBe(200);
	expect(await acl("set-agent-token", "default", "")).toMatchObject({ exitCode: 0 });
	expect(await read()).toBe(403);

	const role = await admin.acl.createRole({ Name: "cleared", ServiceIdentities: [{ ServiceName: "web" }] });
	expect(await acl("role", "update", "-id", role.ID, "-no-merge")).toMatchObject({ exitCode: 0 });
	expect((await admin.acl.role(role.ID)).value).not.toHaveProperty("ServiceIdentities");
});

test("disco maint does not report that nothing is in maintenance if its token sees no checks", async () => {
	const refused = await runWith(["disco/registrator"], "disco", "maint");
	expect(refused.exitCode).toBe(1);
	expect(refused.stderr).toContain("agent:read");
});
