import { createPrivateKey, X509Certificate } from "node:crypto";
import { chmodSync, existsSync, statSync } from "node:fs";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { acquireLock } from "../../client/index.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually, outcome, whileRunning } from "../support/programs.ts";
import { useDir } from "../template/directory.ts";
import { type PrivateNetwork, privateNetwork, rootToken, startVault, type TestVault } from "./servers.ts";

const { path, content, file, shows, run, daemon } = useDir();
const envProgram = "dist/disco-env.js";
let network: PrivateNetwork;
let vault: TestVault;
let agent: DevAgent;
let access: string[];

beforeAll(async () => {
	network = await privateNetwork();
	[vault, agent] = await Promise.all([startVault(network), startDevAgent(discoWords, newHost())]);
	access = ["-vault-addr", vault.address, "-vault-token", rootToken];
	await vault.call("sys/mounts/pki", { type: "pki" });
	await vault.call("pki/root/generate/internal", { common_name: "root", key_type: "ec", ttl: "48h" });
	const role = { allow_any_name: true, key_type: "ec", ttl: "1h" };
	await vault.call("pki/roles/web", role);
	await vault.call("pki/roles/leased", { ...role, generate_lease: true });
}, 120_000);
afterAll(() => Promise.all([network.close(), agent?.stop()]));
beforeEach(() => {
	vault.traffic.requests.length = 0;
	vault.traffic.refuses = () => false;
});

function envDaemon(...args: string[]) {
	const started = background(process.execPath, [envProgram, ...args]);
	onTestFinished(() => started.stop("SIGINT"));
	return started;
}

const count = (part: string) => vault.traffic.requests.filter((target) => target.includes(part)).length;
const page = async (port: number, name: string) => (await fetch(`http://127.0.0.1:${port}/${name}`)).text();

it("reads twenty secrets with 21 requests and without an agent", async () => {
	const names = Array.from({ length: 20 }, (_, at) => `many/${at}`);
	await Promise.all(names.map((name) => vault.call(`secret/data/${name}`, { data: { name } })));
	file("in", names.map((name) => `{{ (secret "secret/${name}").Data.data.name }}`).join());
	expect(await run(...access, "-once", "-template", `${path("in")}:${path("out")}`)).toMatchObject({ exitCode: 0 });
	expect([content("out"), vault.traffic.requests.length]).toEqual([names.join(), 21]);
});

it("keeps a certificate and its key in two files together, until its names change", async () => {
	const render = async (name: string) => {
		for (const part of ["Cert", "Key"])
			file(`${part}.in`, `{{ (pkiCert "pki/issue/web" "common_name=${name}").${part} }}`);
		const templates = ["Cert", "Key"].flatMap((part) => ["-template", `${path(`${part}.in`)}:${path(part)}`]);
		expect(await run(...access, "-once", ...templates)).toMatchObject({ exitCode: 0 });
		const certificate = new X509Certificate(content("Cert") ?? "");
		return [certificate.subject, certificate.checkPrivateKey(createPrivateKey(content("Key") ?? "")), count("issue")];
	};
	expect(await render("a.test")).toEqual(["CN=a.test", true, 1]);
	expect(await render("a.test")).toEqual(["CN=a.test", true, 1]);
	expect(await render("b.test")).toEqual(["CN=b.test", true, 2]);
});

it("keeps leases across a reload, shows their end, and revokes them at the exit and after -dry", async () => {
	await vault.call("secret/data/reload", { data: { v: "one" } });
	file(
		"in",
		'{{ (secret "secret/reload").Data.data.v }} {{ (secret "pki/issue/leased" "common_name=a.test").LeaseID }}',
	);

	const port = await freePort("127.0.0.1");
	const template = ["-template", `${path("in")}:${path("out")}`];
	const program = daemon(...access, "-vault-revoke-on-exit", "-http", String(port), ...template);
	const lease = await whileRunning([program], "the lease", () => content("out")?.split(" ")[1]);
	await vault.call("secret/data/reload", { data: { v: "two" } });
	program.child.kill("SIGHUP");
	await shows("out", `two ${lease}`);

	expect(await page(port, "metrics")).toMatch(/disco_template_secret_expiry_seconds\{.*kind="lease".*\} \d/);
	await vault.call("sys/leases/lookup", { lease_id: lease });
	await program.stop("SIGINT");

	const dryLease = /pki\/issue\S+/.exec((await run(...access, "-once", "-dry", ...template)).stdout)?.[0];
	for (const lease_id of [lease, dryLease])
		await expect(vault.call("sys/leases/lookup", { lease_id })).rejects.toThrow("invalid lease");
});

it("logs in with auto_auth, and keeps its child while Vault is sealed", async () => {
	await vault.call("sys/auth/approle", { type: "approle" });
	await vault.call("sys/policies/acl/app", { policy: 'path "secret/*" { capabilities = ["read"] }' });
	await vault.call("auth/approle/role/app", { token_policies: ["app"], token_ttl: "1h" });
	await vault.call("secret/data/sealed", { data: { v: "one" } });
	file("role", (await vault.call("auth/approle/role/app/role-id")).data.role_id);
	file("id", (await vault.call("auth/approle/role/app/secret-id", {})).data.secret_id);
	file(
		"c.hcl",
		`vault { address = "${vault.address}", default_lease_duration = "1s", retry { max_backoff = "250ms" } }
		auto_auth {
			method "approle" { config = { role_id_file_path = "${path("role")}", secret_id_file_path = "${path("id")}" } }
			sink "file" { config = { path = "${path("token")}" } }
		}
		secret { path = "secret/sealed", no_prefix = true }
		secret { path = "secret/absent", optional = true }`,
	);

	const program = envDaemon("-config", path("c.hcl"), "sh", "-c", `echo $v >> ${path("starts")}; exec sleep 600`);
	await whileRunning([program], "the child", () => content("starts") === "one\n");
	vault.traffic.requests.length = 0;
	vault.traffic.refuses = () => true;
	await vault.call("secret/data/sealed", { data: { v: "two" } });
	await eventually("retries", () => count("data/sealed") > 2);
	vault.traffic.refuses = () => false;
	await shows("starts", "one\ntwo\n");

	expect(program.output().match(/\[(?:WARN|ERROR)\].*/g)).toEqual([expect.stringContaining("Vault is sealed")]);
	expect([existsSync(path("id")), content("token")]).toEqual([false, expect.stringMatching(/^hvs\./)]);
});

it("stays ready, but has a problem, while Vault refuses a secret that it has delivered before", async () => {
	const allow = (capability: string) =>
		vault.call("sys/policies/acl/lost", { policy: `path "secret/*" { capabilities = ["${capability}"] }` });
	await allow("read");
	await vault.call("secret/data/lost", { data: { v: "one" } });
	const token = (await vault.call("auth/token/create", { policies: ["lost"] })).auth.client_token;
	file(
		"c.hcl",
		`vault { address = "${vault.address}", token = "${token}", default_lease_duration = "1s", retry { max_backoff = "250ms" } }`,
	);
	file("t", '{{ (secret "secret/lost").Data.data.v }}');

	const ports = [await freePort("127.0.0.1"), await freePort("127.0.0.1")];
	daemon("-config", path("c.hcl"), "-http", String(ports[0]), "-template", `${path("t")}:${path("out")}`);
	envDaemon("-config", path("c.hcl"), "-http", String(ports[1]), "-secret", "secret/lost", "sleep", "600");
	const readiness = () =>
		Promise.all(ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/ready`)).status));
	await expect.poll(readiness, { timeout: 30_000 }).toEqual([200, 200]);

	const problem = async () => {
		const response = await fetch(`http://127.0.0.1:${ports[0]}/v1/templates`);
		return ((await response.json()) as { Problem?: string }).Problem;
	};
	vault.traffic.requests.length = 0;
	vault.traffic.refuses = () => true;
	await eventually("retries", () => count("data/lost") > 6);
	expect([await readiness(), await problem()]).toEqual([[200, 200], undefined]);
	vault.traffic.refuses = () => false;

	await allow("deny");
	await expect.poll(problem, { timeout: 30_000 }).toContain("a read is denied");
	expect(await readiness()).toEqual([200, 200]);
	await allow("read");
	await expect.poll(problem, { timeout: 30_000 }).toBeUndefined();
});

it("restarts without the lock of a rolling restart when the child's secret is about to end", async () => {
	const held = await acquireLock({
		client: agent.client,
		prefix: "restart",
		holders: 1,
		name: "another program",
		monitorRetries: 3,
		signal: new AbortController().signal,
		tell() {},
	});

	onTestFinished(() => held?.release());
	await vault.call("sys/mounts/short", { type: "consul" });
	await vault.call("short/config/access", { address: "127.0.0.1:8500", token: "unused" });

	const issuing = network.start([
		...discoWords,
		"agent",
		"-dev",
		"-hcl",
		'acl { enabled = true, tokens { initial_management = "unused" } }',
	]);

	await vault.call("short/roles/app", { service_identities: ["app"], ttl: "3s", max_ttl: "3s" });
	await whileRunning([issuing], "the agent that issues tokens", () => vault.call("short/creds/app"));
	const lock = ["-consul-addr", agent.address, "-restart-lock", "restart"];
	const program = envDaemon(
		...access,
		...lock,
		"-no-prefix",
		"-secret",
		"short/creds/app",
		"sh",
		"-c",
		`echo $token >> ${path("starts")}; exec sleep 600`,
	);

	await whileRunning([program], "a second secret", () => new Set(content("starts")?.trim().split("\n")).size > 1);
	await whileRunning([program], "the reason", () => program.output().includes("restarting without the lock"));
	await issuing.stop("SIGKILL");
});

it("lets no secret leave by another way than its file and its child", async () => {
	const marker = "Marker-9f2c7e51";
	await vault.call("secret/data/marked", { data: { deep: { word: `${marker}-old` }, word: `${marker}-old` } });
	await agent.client.kv.put("marked/color", "blue");

	const word = '(secret "secret/marked").Data.data.deep.word';
	file(
		"good.in",
		`{{ key "marked/color" }} {{ ${word} }} {{ len (caLeaf "web").PrivateKeyPEM | lt 0 }} {{ len caRoots }}`,
	);
	file("bad.in", `{{ ${word} | parseInt }}`);
	file(
		"write.in",
		`{{ secret "pki/issue/web" "common_name=a.test" (print "format=" ${word}) (print "ttl2=" ${word}) }}`,
	);
	file("log.hbs", '{{#secret "secret/marked"}}{{log Data.data.word}}{{/secret}}');

	// This program replaces the system's `logger` and saves its input.
	file("logger", `#!/bin/sh\nexec cat >> ${path("syslog")}\n`);
	chmodSync(path("logger"), 0o755);

	const env = { PATH: `${path("")}:${process.env["PATH"]}` };
	const shared = [
		...access,
		"-consul-addr",
		agent.address,
		"-log-level=trace",
		"-syslog",
		"-vault-default-lease-duration=1s",
	];
	const good = ["-template", `${path("good.in")}:${path("good")}`];
	const [port, envPort] = [await freePort("127.0.0.1"), await freePort("127.0.0.1")];
	const templateArgs = [
		...["-announce=changes", "-http", String(port), ...good],
		...["bad.in", "write.in", "log.hbs"].flatMap((name) => ["-template", `${path(name)}:${path(`${name}.out`)}`]),
		...["-template", `${path("good.in")}:${path("refused")}`, "-check", "cat {{.Src}}; false"],
	];
	const envArgs = [
		"-prefix=marked",
		"-secret=secret/marked",
		"-cache",
		path("cache"),
		"-http",
		String(envPort),
		"-file",
		path("env"),
	];
	const programs = [
		background(process.execPath, ["dist/disco-template.js", ...shared, ...templateArgs], { env }),
		background(process.execPath, [envProgram, ...shared, ...envArgs], { env }),
	];

	onTestFinished(async () => void (await Promise.all(programs.map((one) => one.stop("SIGKILL")))));
	await whileRunning(
		programs,
		"the first secret",
		() => content("good") === `blue ${marker}-old true 1` && content("env")?.includes("-old"),
	);
	await vault.call("secret/data/marked", { data: { deep: { word: `${marker}-new` }, word: `${marker}-new` } });
	await whileRunning(
		programs,
		"the second secret",
		() => content("good")?.includes("-new") && content("env")?.includes("-new"),
	);

	const tools = await eventually("the announcement of the change", async () => {
		const announced = JSON.stringify(await agent.client.consumers.tools());
		return announced.includes('"Cause":"vault.read') && announced;
	});

	file("planned", `blue ${marker}-old`);
	const planned = ["-consul-addr", agent.address, "-template", `${path("good.in")}:${path("planned")}`];
	const plan = await run("plan", ...access, ...planned);
	const outputs = {
		templateLog: programs[0]?.output(),
		envLog: programs[1]?.output(),
		syslog: content("syslog"),
		status: await page(port, "v1/templates"),
		ready: await page(port, "ready"),
		metrics: (await page(port, "metrics")) + (await page(envPort, "metrics")),
		tools,
		cache: content("cache"),
		plan: plan.stdout + plan.stderr,
		record: (await run("record", ...access, ...planned)).stdout,
	};

	for (const [name, text] of Object.entries(outputs)) {
		expect(text, name).toMatch(/\w/);
		expect(text, name).not.toMatch(new RegExp(`${marker}|${rootToken}|PRIVATE KEY`));
	}
	expect(statSync(path("good")).mode & 0o777).toBe(0o640);
	expect(outputs.templateLog?.match(/good contains secrets, so only its owner and group can read it/g)).toHaveLength(1);
	expect(outputs.cache).toContain("blue");
	expect((await run("plan", "-show-secrets", ...access, ...planned)).stdout).toContain(`+blue ${marker}-new`);
});

it("starts from the cache without Vault only if the secrets were to be cached", async () => {
	await vault.call("secret/data/cached", { data: { v: "kept" } });
	const start = (...more: string[]) =>
		outcome(process.execPath, [
			envProgram,
			...access,
			"-vault-retry=false",
			"-once",
			"-cache",
			path(`cache${more.length}`),
			...more,
			"-secret=secret/cached",
			"printenv",
			"secret_cached_v",
		]);

	await Promise.all([start(), start("-cache-secrets")]);
	vault.traffic.refuses = () => true;
	expect(await Promise.all([start(), start("-cache-secrets")])).toMatchObject([
		{ exitCode: 14, stdout: "" },
		{ exitCode: 0, stdout: "kept\n" },
	]);
});
