import { createServer } from "node:http";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { useDir } from "./directory.ts";

const network = newNetwork();

/**
 * Tests how disco-template shows what it is waiting for (status, -http, -once -timeout) and what it would change
 * (plan).
 */
const host = `${network}.2`;
const { path, file, content, shows, run, daemon } = useDir();
const http = `${network}.12:9480`;

describe("what disco-template is waiting for", () => {
	let agent: DevAgent;
	let at: readonly string[];
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host);
		at = ["-consul-addr", agent.address];
	});
	afterAll(() => agent.stop());

	test("reports a missing key, a wrong datacenter, a dead agent and a missing right with their places, and -timeout ends with 3", async () => {
		const denying = createServer((_request, response) => {
			response.writeHead(403).end("Permission denied: token lacks key:read");
		});

		await new Promise<void>((resolve) => denying.listen(9_481, `${network}.12`, resolve));
		const render = async (name: string, text: string, address = agent.address) => {
			file(name, text);
			const template = `${path(name)}:${path("out")}`;
			const { exitCode, stderr } = await run("-consul-addr", address, "-once", "-timeout", "4s", "-template", template);
			expect(exitCode, stderr).toBe(3);
			return stderr;
		};

		// These run concurrently, so that the timeout can be long enough for a response on a busy machine.
		const [missing, datacenter, dead, denied] = await Promise.all([
			render("missing", 'first line\n{{ key "status/none" }}'),
			render("datacenter", 'first line\n{{ service "web@mars" }}'),
			render("dead", 'first line\n{{ key "a" }}', `${network}.12:1`),
			render("t.hbs", 'x {{key "status/denied"}}', `${network}.12:9481`),
		]).finally(() => denying.close());

		for (const [name, stderr] of Object.entries({ missing, datacenter, dead })) {
			expect(stderr).toContain(`${path(name)}:2:4 waits for `);
		}
		expect(missing).toContain("kv.block(status/none): does not exist");
		expect(datacenter).toContain("unknown datacenter");
		expect(dead).toContain(`cannot reach the agent at http://${network}.12:1`);
		expect(denied).toContain(`${path("t.hbs")}:1:3 waits for kv.block(status/denied): the token lacks permission`);
		expect(content("out")).toBeUndefined();
	});

	test("-http serves health, readiness, metrics and templates, and status prints them", async () => {
		await agent.client.kv.put("status/value", "secret value");
		file("t", '{{ key "status/value" }}');
		file("u", '{{ key "status/later" }}');

		const templates = ["t", "u"].flatMap((name) => ["-template", `${path(name)}:${path(`${name}.out`)}`]);
		daemon(...at, ...templates, "-http", http, "-check", "grep -qv bad {{.Src}}");
		await shows("t.out", "secret value");

		const get = (what: string) => fetch(`http://${http}${what}`);
		const waiting = await eventually("the missing key", async () => {
			const { exitCode, stdout } = await run("status", "-http", http);
			return stdout.includes("does not exist") ? { exitCode, stdout } : undefined;
		});
		expect(waiting.exitCode).toBe(1);
		expect(waiting.stdout).toContain(`${path("u")}:1:4 waits for kv.block(status/later): does not exist`);
		expect((await get("/health")).status).toBe(200);

		const ready = await get("/ready");
		expect(ready.status).toBe(503);
		expect(await ready.json()).toMatchObject({
			Ready: false,
			Open: [{ State: "waiting", WaitsFor: [{ Dependency: "kv.block(status/later)", Reason: "absent" }] }],
		});

		await agent.client.kv.put("status/later", "bad");
		await eventually("the refusal", async () =>
			(await (await get("/metrics")).text()).includes('refused_total{template="'),
		);
		await eventually("counted", async () =>
			/refused_total\{template="[^"]*\/u".*\} 1\n/.test(await (await get("/metrics")).text()),
		);
		await agent.client.kv.put("status/later", "good");
		await eventually("readiness", async () => (await get("/ready")).status === 200);

		expect((await run("status", "-http", http)).exitCode).toBe(0);
		const all = await (await get("/v1/templates")).text();
		expect(JSON.parse(all)).toMatchObject({
			Ready: true,
			Watches: 2,
			Templates: [{ Rendered: 1 }, { Rendered: 1, Refused: 1 }],
		});
		expect(all).not.toContain("secret value");
		expect((await get("/nothing")).status).toBe(404);
		expect((await fetch(`http://${http}/health`, { method: "POST" })).status).toBe(405);
	});

	test("while the agent is away, failing watches are reported, and on_stale runs after max_age", async () => {
		const own = await startDevAgent(discoWords, `${network}.6`);
		await own.client.kv.put("status/age", "value");
		const template = (name: string, more: string) =>
			`template { contents = "{{ key \\"status/age\\" }}" destination = "${path(name)}" max_age = "1s" ${more} }`;
		const options = ["-consul-addr", own.address, "-consul-retry-max-backoff", "500ms", "-config"];
		file(
			"c.hcl",
			`${template("kept", "")} ${template("emptied", `on_stale = "empty" command = "echo x >> ${path("ran")}"`)}`,
		);
		file("d.hcl", template("failed", 'on_stale = "fail"'));

		const started = daemon(...options, path("c.hcl"), "-http", `${network}.12:9483`);
		const failing = daemon(...options, path("d.hcl"));

		try {
			for (const name of ["kept", "emptied", "failed"]) {
				await shows(name, "value");
				// The file is visible before it is synced, and on_stale applies only after that.
				await eventually(name, () => (started.output() + failing.output()).includes(`rendered ${path(name)}`));
			}
		} finally {
			await own.stop();
		}

		await shows("emptied", "");
		await shows("ran", "x\nx\n");
		expect(await failing.exited).toMatchObject({ code: 14 });
		expect(failing.output()).toContain("its data is older than max_age");

		const status = (await (await fetch(`http://${network}.12:9483/v1/templates`)).json()) as object;
		expect(status).toMatchObject({
			Ready: false,
			Failing: [{ Dependency: "kv.block(status/age)", Reason: "unreachable" }],
			Templates: [{ State: "stale" }, { State: "stale" }],
		});
		expect([content("kept"), content("failed")]).toEqual(["value", "value"]);

		const shown = await run("status", "-http", `${network}.12:9483`);
		expect(shown).toMatchObject({ exitCode: 1 });
		expect(shown.stdout).toContain("failing   kv.block(status/age) since ");

		const metrics = await (await fetch(`http://${network}.12:9483/metrics`)).text();
		expect(metrics).toContain("disco_template_watches_failing 1\n");
		expect(metrics).toMatch(/disco_template_stale\{[^}]*kept"\} 1\n/);

		const back = await startDevAgent(discoWords, `${network}.6`);
		try {
			await back.client.kv.put("status/age", "again");
			await shows("emptied", "again");
			await shows("kept", "again");
			await eventually("ready", async () => (await fetch(`http://${network}.12:9483/ready`)).status === 200);
		} finally {
			await started.stop("SIGTERM");
			await back.stop();
		}
	});

	test("prints one line if an address is in use, and if status finds no program", async () => {
		file("t", "static");
		const { stderr, exitCode } = await run("-template", `${path("t")}:${path("out")}`, "-http", agent.address);
		expect({ exitCode, lines: stderr.trim().split("\n").length }).toEqual({ exitCode: 14, lines: 1 });
		expect(stderr).toContain(`cannot listen on ${network}.2:8500`);
		expect(await run("status", "-http", `${network}.12:9`)).toMatchObject({ exitCode: 14 });
	});

	test("plan shows the changes without making them, and the real rendering makes exactly these", async () => {
		await agent.client.kv.put("status/plan", "b");
		file("t", 'a\n{{ key "status/plan" }}\nc\n');
		file("out", "a\nold\nc\n");

		const args = [...at, "-template", `${path("t")}:${path("out")}:touch ${path("ran")}`];
		const planned = await run("plan", ...args);
		expect(planned).toMatchObject({
			exitCode: 2,
			stdout: `--- ${path("out")}\n+++ ${path("out")}\n@@ -1,3 +1,3 @@\n a\n-old\n+b\n c\n`,
		});
		expect(await run("-dry", "-diff", ...args)).toEqual(planned);
		expect([content("out"), content("ran")]).toEqual(["a\nold\nc\n", undefined]);
		expect(await run("-once", ...args)).toMatchObject({ exitCode: 0 });
		expect(content("out")).toBe("a\nb\nc\n");
		expect(await run("plan", ...args)).toMatchObject({ exitCode: 0, stdout: "" });

		file("t", "{{ nope }}");
		expect(await run("plan", ...args)).toMatchObject({ exitCode: 14 });
	});
});
