import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommandLine } from "../../cli/command-line.ts";
import { createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { secureMachines } from "./secure-machines.ts";

const marker = "Xq7horse";
const [first, second, imported] = [`${marker}-first`, `${marker}-second`, `${marker}-imported`];

/** Returns the text, and the three forms that it can have inside a longer text in base64. */
function formsOf(text: string): readonly string[] {
	const encode = (padding: string) => btoa(padding + text).slice(4, -4);
	return [text, ...["", "x", "xx"].map(encode)];
}

function containsSecret(content: Buffer | string): boolean {
	return [marker, ...[first, second, imported].flatMap(formsOf)].some((form) => content.includes(form));
}

const refusal = (reason: string) => ({ code: 1, output: expect.stringContaining(reason) });

/**
 * Defines tests that use every command with secret keys in a real cluster, one after the other, and then search all
 * files and all output for the values. With `rotatesKeys`, they take several seconds more.
 */
export function testSecretKeys({ rotatesKeys }: { readonly rotatesKeys: boolean }): void {
	const hosts = { s1: newHost(), c1: newHost(), s2: newHost(), s3: newHost() };
	const { dir, running, env, start, stop, joinToken, readProfile } = secureMachines(hosts);
	/** The files that were asked to hold a secret. Everything else is in `dir`, and is searched. */
	const wanted = temporaryDir();
	/** Everything that was printed, unless a secret was asked for. */
	let printed = "";

	/** Runs a command that may print a secret. It goes through the client agent, so that each request is forwarded. */
	async function reveal(line: string, input = "", at: keyof typeof hosts = "c1") {
		let output = "";
		const print = (text: string | Uint8Array) => {
			output += Buffer.from(text).toString();
		};
		const variables = { ...env(at), CONSUL_HTTP_TOKEN: (await readProfile()).token };
		const io = { stdout: print, stderr: print, stdin: async () => Buffer.from(input), env: variables };
		return { code: await runCommandLine(line.replaceAll("~", dir).split(" "), io), output };
	}

	async function attempt(...args: Parameters<typeof reveal>) {
		const result = await reveal(...args);
		printed += result.output;
		return result;
	}

	async function disco(...args: Parameters<typeof reveal>): Promise<string> {
		const { code, output } = await attempt(...args);
		expect(code, `${args[0]}: ${output}`).toBe(0);
		return output;
	}

	async function tool(name: string, ...args: readonly string[]) {
		const variables = { ...env("c1"), CONSUL_HTTP_TOKEN: (await readProfile()).token };
		const result = await outcome(process.execPath, [join(dirname(program), `${name}.js`), ...args], { env: variables });
		printed += result.stderr;
		return result;
	}

	async function stopMachines(...names: readonly (keyof typeof hosts)[]): Promise<void> {
		await stop(...names);
		for (const name of names) printed += running.get(name)?.output() ?? "";
	}

	const readValue = async (key: string, at?: keyof typeof hosts) => (await reveal(`kv get ${key}`, "", at)).output;

	beforeAll(async () => {
		start("s1", "init", `-hcl=audit { enabled = true sink "main" { path = "${join(dir, "audit.log")}" } }`);
		start("c1", "join", await eventually("a join token", () => joinToken("s1", "client")));
		await eventually("the client has a server", async () => (await reveal("kv put shop/CURRENCY USD")).code === 0);
	});
	afterAll(() => stop(...running.keys()));

	it("takes secrets from everywhere but the command line", async () => {
		expect(await attempt(`kv put -secret shop/PASSWORD ${first}`)).toEqual(refusal("shell's history"));
		expect(await attempt(`kv put -secret shop/PASSWORD=${first}`)).toEqual(refusal("leave the value out"));
		expect(await attempt("kv put -secret shop/PASSWORD")).toEqual(refusal("empty"));

		await disco("kv put shop/PASSWORD plain-before");
		expect(await disco("kv put shop/PASSWORD -secret", `${first}\n`)).toContain("Older backups");
		expect(await disco("kv put shop/PASSWORD -", `${second}\n`)).toBe("Written: shop/PASSWORD\n");
		await disco("kv import -secret -format env -prefix shop -", `API_KEY=${imported}\nEMPTY=\n`);
		await disco("kv import -secret -format env -prefix one -", `API_KEY=${imported}\n`);

		expect(await readValue("shop/PASSWORD")).toBe(`${second}\n`);
		expect(await readValue("one/API_KEY")).toBe(`${imported}\n`);
	});

	it("keeps the mark, and masks the value", async () => {
		await disco("kv rollback shop/PASSWORD");
		await disco("kv cp shop/PASSWORD copy/PASSWORD");
		await disco("kv cp -recurse shop/ staging/");
		await disco("kv mv copy/PASSWORD moved/PASSWORD");
		await disco("kv delete moved/PASSWORD");
		await disco("kv rollback moved/PASSWORD");
		await disco("kv put staging/PASSWORD -", second);
		expect(await readValue("moved/PASSWORD")).toBe(`${first}\n`);

		expect(await disco("kv get -recurse moved/")).toMatch(
			/^Warning: secrets are masked.*\nmoved.PASSWORD:\(secret\)\n$/,
		);
		expect(await disco("kv log shop/PASSWORD")).toMatch(/^Index.*\n(.*\(secret\)\n){3}$/);
		expect(await attempt("kv diff shop/ staging/")).toEqual({ code: 1, output: "~ PASSWORD: (secret) -> (secret)\n" });
		expect(await attempt("kv export shop/")).toEqual(refusal("-secrets=include"));
		expect(JSON.parse(await disco("kv export -secrets=omit shop/"))).toMatchObject([{ key: "shop/CURRENCY" }]);

		await disco("kv import -prefix again -", (await reveal("kv export -secrets=include shop/")).output);
		expect(await disco("kv get -recurse again/shop/P")).toContain("(secret)");
		const listing = (await disco("kv get -recurse -format=json shop/")).replace(/^Warning: .*\n/, "");
		expect(await attempt("kv import -", listing)).toEqual(refusal("masked"));
		writeFileSync(join(dir, "listing"), (await disco("kv get -recurse shop/")).replace(/^Warning: .*\n/, ""));
		expect(await attempt("kv diff @~/listing shop/")).toEqual(refusal("masked"));

		const others = [
			"kv get -recurse -detailed -base64",
			"kv log -format=json shop/",
			"kv diff -format=json shop/ staging/",
		];
		for (const line of [...others, "kv search -values horse", "status"]) await attempt(line);

		await disco("kv put -plain staging/PASSWORD harmless");
		expect(await disco("kv get -recurse staging/P")).toBe("staging/PASSWORD:harmless\n");
	});

	it("gives the value to the API's readers and the tools, and to nothing else of theirs", async () => {
		const client = createClient({ address: `${hosts.c1}:8500`, token: (await readProfile()).token });
		try {
			expect((await client.kv.raw("shop/PASSWORD")).value?.toString()).toBe(first);
			const pair = { Value: btoa(first), Secret: true };
			expect((await client.txn.get(["shop/PASSWORD"])).value).toMatchObject({ pairs: [pair] });
			expect((await client.kv.list("shop/P", { index: 1, consistency: "stale" })).value).toMatchObject([pair]);
			printed += JSON.stringify([await client.timeline.changes(), await client.kv.page("shop/")]);
		} finally {
			client.close();
		}

		const [file, cache, template, rendered] = ["env", "cache", "in", "out"].map((name) => join(wanted, name)) as [
			string,
			string,
			string,
			string,
		];
		await tool("disco-env", "-prefix=shop", "-once", "-log-level=trace", `-file=${file}`, `-cache=${cache}`);
		expect(readFileSync(file, "utf8")).toContain(first);

		const asName = '{{ key "shop/PASSWORD" | replaceAll "-" "_" | keyExists }}';
		for (const source of [asName, '{{ key "shop/PASSWORD" }}', '{{ range ls "shop" }}{{ .Value }} {{ end }}']) {
			writeFileSync(template, source);
			const args = ["-log-level=trace", `-template=${template}:${rendered}`];
			printed += (await tool("disco-template", "plan", ...args)).stdout;
			const recorded = await tool("disco-template", "record", ...args);
			expect(recorded.stdout).toContain("[redacted]");
			printed += recorded.stdout;
		}

		await tool("disco-template", "-once", `-template=${template}:${rendered}`);
		expect(readFileSync(rendered, "utf8")).toContain(first);
		expect([file, cache, rendered].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600, 0o640]);

		const config = join(wanted, "check.hcl");
		writeFileSync(
			config,
			`template { source = "${template}" destination = "${rendered}2" check = "cat {{.Src}}; cut -c 1-15 {{.Src}}; false" }`,
		);
		expect((await tool("disco-template", "-once", `-config=${config}`)).stderr).toContain("[redacted]");
		// The file still has the secret when its template no longer uses one.
		writeFileSync(template, "harmless");
		const plan = await tool("disco-template", "plan", `-template=${template}:${rendered}`);
		expect(plan.stdout).toContain("[redacted]");
		writeFileSync(template, '{{ key "shop/PASSWORD" | toUpper | parseInt }}');
		const failed = await tool("disco-template", "-once", `-template=${template}:${rendered}`);
		expect(failed.stderr).toContain("[redacted]");
		expect(failed.stderr).not.toContain(first.toUpperCase());
	});

	it("restores a backup on another machine, with a later copy of the identity", async () => {
		await disco("snapshot save ~/before.snap");
		await disco("snapshot decode ~/before.snap");
		await disco("snapshot inspect -kvdetails ~/before.snap");
		expect(await disco("snapshot save -format=consul ~/consul.snap")).toContain("secret-kv=");
		await disco("debug -duration=1s -interval=1s -output=~/debug");

		const identity = join(dir, "s1", "cluster", "identity.json");
		if (rotatesKeys) {
			await disco("cluster rotate gossip", "", "s1");
			await disco("cluster rotate ca", "", "s1");
			await eventually("the new signer is stored", () => readFileSync(identity, "utf8").includes("sealedValueKeys"));
		}
		expect(await readValue("shop/PASSWORD", "s1")).toBe(`${first}\n`);
		await disco("kv put -secret shop/PASSWORD", second, "s1");
		copyFileSync(identity, join(dir, "identity.json"));
		// The built program runs this command, because loading the agent's sources would take seconds.
		const verify = ["snapshot", "verify", `-identity=${join(dir, "identity.json")}`, join(dir, "before.snap")];
		expect(await tool("disco", ...verify)).toMatchObject({ exitCode: 0 });

		await stopMachines("s1", "c1");
		rmSync(join(dir, ".config"), { recursive: true });
		start("s2", "init", `-restore=${join(dir, "before.snap")}`, `-restore-identity=${join(dir, "identity.json")}`);
		await eventually("the secret is back", async () => (await readValue("shop/PASSWORD", "s2")) === `${first}\n`);
		await stopMachines("s2");
	});

	it("says what is wrong after a restore without the identity", async () => {
		rmSync(join(dir, ".config"), { recursive: true });
		start("s3", "init", `-restore=${join(dir, "before.snap")}`);
		await eventually("the other keys are back", async () => (await readValue("shop/CURRENCY", "s3")) === "USD\n");

		expect(await attempt("kv get shop/PASSWORD", "", "s3")).toEqual(refusal("without the identity.json"));
		expect((await attempt("status", "", "s3")).output).toMatch(/SECRET_UNREADABLE[\s\S]*shop\/PASSWORD/);
		await disco("kv export -secrets=omit", "", "s3");
		await disco("kv delete shop/PASSWORD", "", "s3");
		await stopMachines("s3");
	});

	it("has left the values in no file and no output", () => {
		mkdirSync(join(dir, "debug-files"));
		execFileSync("tar", ["-xzf", join(dir, "debug.tar.gz"), "-C", join(dir, "debug-files")]);

		const paths = readdirSync(dir, { recursive: true, encoding: "utf8" }).filter((path) =>
			statSync(join(dir, path)).isFile(),
		);
		const read = (path: string) => {
			const content = readFileSync(join(dir, path));
			return path.endsWith(".snap") && content[0] === 0x1f ? gunzipSync(content) : content;
		};

		// The search must be able to find an ordinary value in the log and in a snapshot.
		const withPlainValue = paths.filter((path) => read(path).includes("harmless"));
		expect(withPlainValue).toEqual(expect.arrayContaining(["before.snap", expect.stringMatching(/^s1\/raft\//)]));
		expect(paths.filter((path) => path.startsWith("audit") && read(path).includes("kv-secret"))).not.toEqual([]);

		expect(paths.filter((path) => containsSecret(read(path)))).toEqual([]);
		expect(printed.split("\n").filter(containsSecret)).toEqual([]);
	});
}
