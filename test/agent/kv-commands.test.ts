import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cleanKey } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const host = newHost();

describe("disco kv", () => {
	let agent: TestAgent;
	const dir = temporaryDir();
	beforeAll(async () => {
		agent = await startAgent(host, { args: ["-hcl", 'kv_history { "kept/" = "20" }'] });
	});
	afterAll(() => agent.kill("SIGKILL"));

	const kv = (args: readonly string[], env: Record<string, string> = {}) =>
		outcome(process.execPath, [program, "kv", ...args], { env: { CONSUL_HTTP_ADDR: agent.httpAddress, ...env } });
	const file = (name: string, content: string | Uint8Array): string => {
		const path = join(dir, name);
		writeFileSync(path, content);
		return `@${path}`;
	};
	const keys = async (prefix: string) => (await agent.client.kv.keys(prefix)).value;

	it("imports a .env file from Windows into a directory", async () => {
		const lines = ["\uFEFF# settings", "export A=1 # one", "B='x $y #z'", 'C="$A\\n2"'];
		const path = file(".env", Buffer.from(lines.join("\r\n"), "utf16le")).slice(1);
		const { stderr } = await kv(["import", "-format", "env", "-prefix", "dotenv", path]);

		const { stdout } = await kv(["get", "-recurse", "dotenv/"]);
		expect(stdout).toBe("dotenv/A:1\ndotenv/B:x $y #z\ndotenv/C:1\n2\n");
		expect(stderr).toMatch(/^Warning: \S+ line 4: .* value of C was replaced.*\n$/);
	});

	it("imports nothing if a dollar sign would shorten a value, and does not print it", async () => {
		const path = file("dollar.env", "A=1\nPASSWORD=ab$cd9\n");
		const { exitCode, stdout, stderr } = await kv(["import", "-format", "env", "-prefix", "dollar", path]);

		expect([exitCode, stdout, await keys("dollar/")]).toEqual([1, "", []]);
		expect(stderr).toMatch(/line 2: the value of PASSWORD .* single quotes; nothing was written/);
		expect(stderr).not.toContain("cd9");
	});

	it("refuses to delete a prefix that ends inside another name", async () => {
		const all = ["api/prod-eu/A", "api/prod/A"];
		for (const key of all) await agent.client.kv.put(key, "1");

		for (const prefix of ["api/prod", "/api//prod", "api/pro"]) {
			const refusal = { exitCode: 1, stdout: "", stderr: expect.stringContaining("also matches api/prod-eu/") };
			expect(await kv(["delete", "-recurse", prefix])).toMatchObject(refusal);
		}
		expect(await keys("api/")).toEqual(all);

		expect(await kv(["delete", "-recurse", "api/prod"], { DISCO_COMPAT: "1" })).toMatchObject({ exitCode: 0 });
		expect(await keys("api/")).toEqual([]);
	});

	it("deletes a directory, a name without neighbours, and a prefix that ends with punctuation", async () => {
		for (const key of ["a/1", "ab/1", "b", "b/1", "tmp-1", "tmp-2/1"]) await agent.client.kv.put(`gone/${key}`, "1");
		for (const prefix of ["a/", "b", "tmp-"])
			expect(await kv(["delete", "-recurse", `gone/${prefix}`])).toMatchObject({ exitCode: 0 });
		expect(await keys("gone/")).toEqual(["gone/ab/1"]);
	});

	it("imports nothing if a value is not base64, and names its key", async () => {
		const data = [
			{ key: "plain/a", flags: 0, value: "MQ==" },
			{ key: "plain/motd", flags: 0, value: "Welcome!" },
		];
		const refused = await kv(["import", file("plain.json", JSON.stringify(data))]);
		expect(refused).toMatchObject({ exitCode: 1, stdout: "" });
		expect(refused.stderr).toMatch(/key "plain\/motd" is not base64/);
		expect(await keys("plain/")).toEqual([]);
	});

	it.each([
		[
			"a value that is too large",
			{ key: "late/b", value: Buffer.alloc(600_000).toString("base64") },
			/413.*kv_max_value_size/,
		],
		["a key with a tab", { key: "late/\t", value: "MQ==" }, /key "late\/\\t".*control characters/],
	])("imports nothing when the agent refuses %s", async (_, refused, message) => {
		const data = JSON.stringify([{ key: "late/a", value: "MQ==" }, refused]);
		const { exitCode, stdout, stderr } = await kv(["import", file("late.json", data)]);
		expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: "" });
		expect(stderr).toMatch(message);
		expect(stderr).toMatch(/; nothing was written\n$/);
		expect(await keys("late/")).toEqual([]);
	});

	it("reports a forgotten @", async () => {
		const given = file("forgotten.json", "[]").slice(1);
		const imported = await kv(["import", given]);
		expect(imported).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`use @${given}`) });
		expect((await kv(["diff", given, "no/"])).stderr).toContain(`use @${given}`);
	});

	it("compares binary values", async () => {
		await agent.client.kv.put("binary/a", Buffer.from([0xff, 0, 0x41, 10]));
		await agent.client.kv.put("binary/ü", "läuft");
		for (const [args, options] of [
			[["-recurse"], []],
			[["-recurse", "-detailed"], []],
			[["-recurse", "-base64"], ["-base64"]],
		] as const) {
			const path = join(dir, "binary");
			await outcome("sh", ["-c", `"$@" > ${path}`, "sh", process.execPath, program, "kv", "get", ...args, "binary/"], {
				env: { CONSUL_HTTP_ADDR: agent.httpAddress },
			});
			expect(await kv(["diff", ...options, `@${path}`, "binary/"])).toEqual({ exitCode: 0, stdout: "", stderr: "" });
		}
	});

	it.each([
		["UTF-8 with a byte-order mark", (text: string) => `\uFEFF${text}`],
		["UTF-16", (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le")],
		["Windows line ends", (text: string) => text.replaceAll("\n", "\r\n")],
	])("imports and compares an export in %s", async (name, write) => {
		const prefix = `bom/${name}/`;
		await agent.client.kv.put(`${prefix}a`, "läuft");
		const { stdout } = await kv(["export", prefix]);
		await agent.client.kv.delete(prefix, { recurse: true });
		const saved = file("saved.json", write(stdout));
		expect(await kv(["import", saved])).toMatchObject({ exitCode: 0, stderr: "" });
		expect(await kv(["diff", saved, prefix])).toMatchObject({ exitCode: 0, stdout: "", stderr: "" });
	});

	it("compares with the output of every command that prints keys", async () => {
		await agent.client.kv.put("printed/a", "port: 80\nhost: x\n", { flags: 7 });
		await agent.client.kv.put("printed/b", "");
		const api = await fetch(`http://${agent.httpAddress}/v1/kv/printed/?recurse`);
		const printed = [
			await api.text(),
			(await kv(["export", "printed/"])).stdout,
			(await kv(["get", "-recurse", "printed/"])).stdout,
			(await kv(["get", "-recurse", "-detailed", "printed/"])).stdout,
			(await kv(["get", "-recurse", "-format=json", "printed/"])).stdout,
		];

		for (const text of printed) {
			const diff = await kv(["diff", file("printed", text), "printed/"]);
			expect(diff).toEqual({ exitCode: 0, stdout: "", stderr: "" });
		}
	});

	it.each(["odd//key", "odd/./key/../x", "odd/a b?c=d&e#1", "odd/100%/läuft", "odd/end/"])(
		"takes the key %j in every command",
		async (key) => {
			const done = { exitCode: 0, stderr: "" };
			expect(await kv(["put", key, "x"])).toMatchObject(done);
			expect(await kv(["get", key])).toMatchObject({ ...done, stdout: "x\n" });

			const { stdout } = await kv(["export", key]);
			// Agents normalise slashes and dots, so all commands must use the same key.
			const stored = cleanKey(key);
			expect(JSON.parse(stdout)).toMatchObject([{ key: stored }]);
			expect(await kv(["cp", key, `${key}-copy`])).toMatchObject(done);
			expect(await kv(["diff", file("odd.json", stdout), key])).toMatchObject({
				exitCode: 1,
				stdout: `+ ${stored}-copy: "x"\n`,
			});
			expect(await kv(["delete", `${key}-copy`])).toMatchObject(done);
			expect(await kv(["delete", "-recurse", key])).toMatchObject(done);
			expect(await kv(["get", key])).toMatchObject({ exitCode: 1 });
			expect(await kv(["import", stdout])).toMatchObject(done);
			expect(await kv(["edit", key], { EDITOR: "printf changed >" })).toMatchObject(done);
			expect((await agent.client.txn.kv([{ verb: "get", key: stored }])).committed).toBe(true);
			expect(await kv(["get", key])).toMatchObject({ stdout: "changed\n" });
			expect(await kv(["delete", key])).toMatchObject({ ...done, stdout: `Removed: ${key}\n` });
		},
	);

	it("restores a deleted value with its flags", async () => {
		await kv(["put", "-flags=42", "kept/a", "one"]);
		await kv(["delete", "kept/a"]);
		expect(await kv(["rollback", "kept/a"])).toMatchObject({ exitCode: 0 });
		expect((await agent.client.kv.get("kept/a")).value).toMatchObject({ Flags: 42, Value: "b25l" });
		// After a key was written, deleted and written again, the previous value is the one before the deletion.
		await kv(["delete", "kept/a"]);
		await kv(["put", "kept/a", "two"]);
		expect(await kv(["rollback", "kept/a"])).toMatchObject({ exitCode: 0 });
		expect((await agent.client.kv.get("kept/a")).value).toMatchObject({ Flags: 42, Value: "b25l" });
	});

	it("reports that no key was deleted, unless -compat is set", async () => {
		expect(await kv(["delete", "no/key"])).toMatchObject({
			exitCode: 0,
			stdout: "Nothing to remove: no key no/key exists\n",
		});
		const below = await kv(["delete", "-recurse", "no/"]);
		expect(below).toMatchObject({ exitCode: 0, stdout: "Nothing to remove: no key begins with no/\n" });
		expect(await kv(["delete", "no/key"], { DISCO_COMPAT: "1" })).toMatchObject({ stdout: "Removed: no/key\n" });
	});

	it("refuses a file that is much too large with one line", async () => {
		const given = file("big", "");
		truncateSync(given.slice(1), 900 * 1024 * 1024);
		for (const args of [
			["import", given],
			["put", "big", given],
			["diff", given, "a/"],
		]) {
			const { exitCode, stderr } = await kv(args, { NODE_OPTIONS: "--max-old-space-size=256" });
			expect(exitCode).toBe(1);
			expect(stderr).toMatch(/^Error: .*big is \d+ bytes; the limit is \d+\n$/);
		}
	});

	it("says how to change a value where no editor is installed, as in our images", async () => {
		const { exitCode, stderr } = await kv(["edit", "unedited"], { EDITOR: "no-such-editor" });
		expect(exitCode).toBe(1);
		expect(stderr).toMatch(/\(no-such-editor\) is not installed; set EDITOR, or use .*disco kv put KEY -/);
	});

	it("saves the user's text if another client was faster", async () => {
		await kv(["put", "race", "one"]);
		const faster = `"${process.execPath}" "${program}" kv put race two && printf mine >`;
		const lost = await kv(["edit", "race"], { EDITOR: faster });
		expect(lost.exitCode).toBe(1);
		expect(lost.stderr).toMatch(/Your changes are saved in .*\n.*another client changed race/);
		expect(await kv(["get", "race"])).toMatchObject({ stdout: "two\n" });
	});

	it("keeps the history of keys after a snapshot of Consul replaced the state", async () => {
		await agent.client.snapshot.restore(readFileSync("agent/snapshot/consul/testing/keys.snap"));
		let value = 0;
		await eventually("the history has a new value", async () => {
			await agent.client.kv.put("kept/later", `${++value}`);
			return (await agent.client.kv.history("kept/later")).value.length > 0;
		});
	});
});
