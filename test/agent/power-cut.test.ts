import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { program, startAgent, temporaryDir } from "./support.ts";

const host = newHost();
const key = Buffer.alloc(32, 7).toString("base64");
const args = [`-encrypt=${key}`];

/** Returns every file in the directory except the log, because other tests cover damage to the end of the log. */
function smallFiles(dir: string): readonly string[] {
	return readdirSync(dir, { recursive: true, encoding: "utf8" })
		.map((name) => join(dir, name))
		.filter((path) => statSync(path).isFile() && !/\/raft\/log-/.test(path));
}

it.each([
	["empty", (_sizeBytes: number) => 0],
	["full of zero bytes", (sizeBytes: number) => sizeBytes],
])("a server starts with its state after a power cut left every small file %s", async (_, sizeAfter) => {
	const dir = temporaryDir();
	const first = await startAgent(host, { dir, args });
	await first.client.kv.put("k", "v");
	await first.client.agent.registerService({ Name: "web", Check: { TTL: "1h" } });
	const id = readFileSync(join(dir, "node-id"), "utf8");
	await first.kill("SIGKILL");
	const files = smallFiles(dir);
	expect(files.length).toBeGreaterThan(8);
	for (const path of files) writeFileSync(path, Buffer.alloc(sizeAfter(statSync(path).size)));

	const second = await startAgent(host, { dir, args });
	try {
		await eventually("the state", async () => (await second.client.kv.get("k")).value !== undefined);
		expect(readFileSync(join(dir, "node-id"), "utf8")).toBe(id);
		for (const name of ["node-id", "services/", "checks/", "local.keyring", "vote"])
			expect(second.output()).toContain(join(dir, name.includes(".") ? "serf" : name === "vote" ? "raft" : "", name));
		await second.client.agent.registerService({ Name: "web" });
	} finally {
		await second.kill("SIGKILL");
	}
});

it("refuses to use gossip without encryption if the keys are lost", async () => {
	const dir = temporaryDir();
	await (await startAgent(host, { dir, args })).kill("SIGTERM");
	const file = join(dir, "serf/local.keyring");
	writeFileSync(file, "");

	const { exitCode, stderr } = await outcome(process.execPath, [
		program,
		"agent",
		"-server",
		"-bootstrap",
		`-data-dir=${dir}`,
		`-bind=${host}`,
		`-client=${host}`,
	]);

	expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`${file} is empty`)]);
});
