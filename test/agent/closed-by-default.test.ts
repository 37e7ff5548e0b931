import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { testCa } from "../../lib/x509/testing/test-ca.ts";
import { newHost } from "../support/addresses.ts";
import { background, eventually, outcome } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const dir = temporaryDir();
const caCerts = join(dir, "authorities");
let agent: TestAgent;

function file(name: string, text: string): string {
	const path = join(dir, name);
	writeFileSync(path, text, { mode: 0o600 });
	return path;
}

const ca = testCa("ours");
const pair = ca.issue(["localhost"]);
const settings = `
	ports { https = 8501 }
	tls { https {
		ca_path = "${caCerts}" cert_file = "${file("cert.pem", pair.cert)}" key_file = "${file("key.pem", pair.key)}" verify_incoming = true
	} }
	acl { enabled = true default_policy = "deny" tokens { initial_management = "root" default = "root" } }`;

beforeAll(async () => {
	mkdirSync(caCerts);
	file("authorities/ca.pem", ca.cert);
	agent = await startAgent(newHost(), { args: ["-hcl", settings] });
	await eventually("the first token", () => agent.client.kv.put("app/color", "first"));
});

afterAll(async () => {
	await agent.kill("SIGKILL");
	rmSync(dir, { recursive: true });
});

/** Starts a program whose debugger, if enabled, would listen on its own address. */
function run(args: readonly string[]) {
	const debuggerHost = newHost();
	const started = background(process.execPath, [`--inspect-port=${debuggerHost}:9229`, ...args], {
		env: { CONSUL_HTTP_ADDR: agent.httpAddress },
	});
	onTestFinished(() => started.stop());
	const prints = (text: string) => eventually(`${text} in the output`, () => started.output().includes(text));
	const hasDebugger = () =>
		fetch(`http://${debuggerHost}:9229/json`).then(
			() => true,
			() => false,
		);
	return { ...started, prints, hasDebugger };
}

it("the agent writes its metrics on SIGUSR1", async () => {
	agent.child.kill("SIGUSR1");
	await eventually("the metrics", () => /^\[.*UTC\]\[G\] 'consul\..*raft\.peers': 1\.000$/m.test(agent.output()));
	expect(agent.output()).not.toContain("Debugger");
});

it.each([
	["disco watch", [program, "watch", "-type=key", "-key=app/color", "grep -o ModifyIndex...[0-9]*"]],
	[
		"disco-template",
		[
			resolve("dist/disco-template.js"),
			"-dry",
			"-template",
			`${file("a.ctmpl", 'ModifyIndex {{ key "app/color" }}')}:a`,
		],
	],
	[
		"disco-env",
		[resolve("dist/disco-env.js"), "-prefix", "app", "sh", "-c", "trap '' USR1; echo ModifyIndex; exec sleep 600"],
	],
])("%s continues after SIGUSR1, without a debugger", async (name, args) => {
	const started = run(args);
	await started.prints("ModifyIndex");
	started.child.kill("SIGUSR1");
	await agent.client.kv.put("app/color", name);
	await eventually("the change", () => started.output().split("ModifyIndex").length > 2);
	expect(await started.hasDebugger()).toBe(false);
});

it("disco-registrator closes a debugger that a signal opened while Node was starting", async () => {
	const early = file(
		"early.cjs",
		'process.kill(process.pid, "SIGUSR1"); while (require("node:inspector").url() === undefined);',
	);
	const services = join(dir, "services");
	mkdirSync(services);

	const declare = (name: string) =>
		file(`services/${name}.json`, JSON.stringify({ image: name, network_mode: "host", expose: [80] }));
	const isRegistered = (name: string) => async () => (await agent.client.catalog.service(name)).value.length > 0;
	declare("before");

	const source = ["-ip", agent.host, "-source", `dir=${services}`, `consul://${agent.httpAddress}`];
	const started = run(["-r", early, resolve("dist/disco-registrator.js"), ...source]);
	await eventually("the first service", isRegistered("before"));
	await eventually("the debugger is closed", async () => !(await started.hasDebugger()));
	started.child.kill("SIGUSR1");
	declare("after");
	await eventually("the second service", isRegistered("after"));

	expect(await started.hasDebugger()).toBe(false);
});

it("a debugger that the user asked for stays open", async () => {
	const started = run(["--inspect", program, "watch", "-type=key", "-key=app/color", "echo changed"]);
	await started.prints("changed");
	expect(await started.hasDebugger()).toBe(true);
});

it("an empty ca_path is refused at a reload and at the start", async () => {
	const path = join(caCerts, "ca.pem");
	const text = readFileSync(path);
	rmSync(path);
	onTestFinished(() => writeFileSync(path, text));

	const refusal = `ca_path ${caCerts} has no certificate`;
	await expect(agent.client.agent.reload()).rejects.toThrow(refusal);
	const host = newHost();
	const second = await outcome(process.execPath, [
		program,
		"agent",
		"-dev",
		`-bind=${host}`,
		`-client=${host}`,
		"-hcl",
		settings,
	]);

	expect(second).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(refusal) });
});

it("a server does not leave if the other servers cannot be counted", async () => {
	const { acl } = agent.client;
	const { ID: id } = await acl.createPolicy({ Name: "agent-only", Rules: 'agent_prefix "" { policy = "write" }' });
	const { SecretID: token } = await acl.createToken({ Policies: [{ ID: id }] });
	const refused = await outcome(process.execPath, [
		program,
		"leave",
		`-http-addr=${agent.httpAddress}`,
		`-token=${token}`,
	]);
	expect(refused.exitCode).toBe(1);
	expect(refused.stderr).toMatch(/failed to check whether enough servers would be left.*operator:read.*-force/s);
	expect(await agent.client.status.leader()).not.toBe("");
});
