import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually, outcome } from "../support/programs.ts";

// Tests what disco-template and disco-env have in common about the files that they generate.

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

async function prepare(tool: string) {
	const root = mkdtempSync(join(tmpdir(), "disco-destinations-"));
	const cwd = join(root, "site");
	const host = newHost();
	const http = `${host}:${await freePort(host)}`;
	mkdirSync(cwd);
	writeFileSync(join(cwd, "in"), `{{ key "${host}/COLOUR" }}`);
	onTestFinished(() => rmSync(root, { recursive: true }));

	const words = tool === "disco-env" ? ["-prefix", host, "-file", "out"] : ["-template", "in:out"];
	const args = [resolve(`dist/${tool}.js`), ...words];
	const options = { cwd, env: { CONSUL_HTTP_ADDR: agent.address } };
	const read = (name: string) => (existsSync(resolve(cwd, name)) ? readFileSync(resolve(cwd, name), "utf8") : "");
	const put = (colour: string) => agent.client.kv.put(`${host}/COLOUR`, colour);
	await put("blue");

	return {
		cwd,
		read,
		put,
		http,
		readiness: async () => (await fetch(`http://${http}/ready`)).status,
		shows: (colour: string, name = "out") => eventually(`${name} has ${colour}`, () => read(name).includes(colour)),
		run: (...more: string[]) => outcome(process.execPath, [...args, ...more], options),

		start(...more: string[]) {
			const running = background(process.execPath, [...args, ...more], options);
			onTestFinished(async () => void (await running.stop()));
			return running;
		},

		/** Mounts the file in a new mount namespace, as a container does. */
		async mount() {
			const script = "touch inside && mount --bind out inside && echo && exec sleep 1000";
			const container = spawn("unshare", ["--mount", "sh", "-c", script], { cwd });
			onTestFinished(() => void container.kill());
			await once(container.stdout, "data");
			return { path: `/proc/${container.pid}/root${cwd}/inside`, stop: () => container.kill() };
		},
	};
}

describe.each(["disco-template", "disco-env"])("%s", (tool) => {
	test("refuses a second tool, but not -once, a reload, or the successor of a killed tool", async () => {
		const site = await prepare(tool);
		site.start("-pid-file", "pid");
		await site.shows("blue");
		const pid = Number(site.read("pid"));

		process.kill(pid, "SIGHUP");
		const stderr = expect.stringContaining(`(process ${pid}) already writes`);
		expect(await site.run("-pid-file", "pid")).toMatchObject({ exitCode: 14, stderr });
		expect(Number(site.read("pid"))).toBe(pid);
		expect(await site.run("-once")).toMatchObject({ exitCode: 0 });
		await site.put("green");
		await site.shows("green");

		process.kill(pid, "SIGKILL");
		site.start();
		await site.put("red");
		await site.shows("red");
	});

	test("writes into the directory that has replaced its working directory", async () => {
		const site = await prepare(tool);
		site.start();
		await site.shows("blue");

		renameSync(site.cwd, `${site.cwd}.old`);
		cpSync(`${site.cwd}.old`, site.cwd, { recursive: true });
		await site.put("green");
		await site.shows("green");
	});

	test("changes a file that a container has mounted, and is not ready while one has an older copy", async () => {
		const site = await prepare(tool);
		site.start("-http", site.http);
		await site.shows("blue");

		const container = await site.mount();
		await site.put("green");
		await site.shows("green", container.path);
		await expect.poll(site.readiness, { timeout: 30_000 }).toBe(200);

		cpSync(join(site.cwd, "out"), join(site.cwd, "copy"));
		renameSync(join(site.cwd, "copy"), join(site.cwd, "out"));
		await site.put("red");
		await site.shows("red");
		await expect.poll(site.readiness, { timeout: 30_000 }).toBe(503);

		container.stop();
		await expect.poll(site.readiness, { timeout: 30_000 }).toBe(200);
	});
});

test("the backup of a mounted file keeps the previous text, and -compat replaces the file", async () => {
	const site = await prepare("disco-template");
	await site.run("-once");
	const container = await site.mount();

	writeFileSync(join(site.cwd, "b.hcl"), 'template { contents = "new" destination = "out" backup = true }');
	const run = [resolve("dist/disco-template.js"), "-once", "-config", "b.hcl"];
	await outcome(process.execPath, run, { cwd: site.cwd, env: { CONSUL_HTTP_ADDR: agent.address } });
	expect([site.read(container.path), site.read("out.bak")]).toEqual(["new", "blue"]);

	await site.run("-once", "-compat");
	expect([site.read(container.path), site.read("out")]).toEqual(["new", "blue"]);
});
