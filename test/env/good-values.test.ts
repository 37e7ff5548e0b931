import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Background, background, eventually, outcome } from "../support/programs.ts";
import { bundleDiscoEnv } from "./program.ts";

/** Tests that disco-env keeps or restores good values, when a command fails and when keys are missing. */

const network = newNetwork();
const host = `${network}.2`;
const noAgent = ["-consul-addr", `${network}.9:8500`, "-consul-retry=false"];
const root = mkdtempSync(join(tmpdir(), "disco-env-good-values-"));
const discoEnv = join(root, "disco-env.mjs");
const running: Background[] = [];
let agent: DevAgent;
let dir: string;

const options = () => ({ cwd: dir, env: { CONSUL_HTTP_ADDR: agent.address, CONSUL_HTTP_TOKEN: "", DISCO_COMPAT: "" } });
const once = (...args: string[]) => outcome(process.execPath, [discoEnv, "-once", ...args], options());
const read = (name: string) => (existsSync(join(dir, name)) ? readFileSync(join(dir, name), "utf8") : undefined);
const put = (key: string, value: string) => agent.client.kv.put(key, value);
const logged = (program: Background, text: string) => eventually(text, () => program.output().includes(text));
const fileHas = (content: string) => eventually(`a file with ${content}`, () => read("app.env") === content);

function start(...args: string[]): Background {
	const program = background(process.execPath, [discoEnv, ...args], options());
	running.push(program);
	return program;
}

beforeAll(async () => {
	await bundleDiscoEnv(discoEnv);
	agent = await startDevAgent(discoWords, host);
});
beforeEach(async () => {
	dir = mkdtempSync(join(root, "test-"));
	await agent.client.kv.delete("", { recurse: true });
	await put("app/A", "good");
});
afterEach(async () => {
	for (const program of running.splice(0)) await program.stop("SIGINT");
});
afterAll(async () => {
	await agent?.stop();
	rmSync(root, { recursive: true, force: true });
});

const toFile = ["-prefix", "app", "-file", "app.env"];

describe("a failed -on-change command", () => {
	/** Records the value in the environment and the file of each run. */
	const apply = [...toFile, "-on-change", 'exec=echo "$A" $(cat app.env) >>runs; test "$A" != bad'];
	const [goodRun, badRun] = ["good A=good\n", "bad A=bad\n"];

	test("runs again with the previous values, and tries the bad value three times", async () => {
		const program = start(...apply);
		await eventually("the first run", () => read("runs") === goodRun);

		await put("app/A", "bad");
		await logged(program, "waiting for the next change");
		expect(read("runs")).toBe(goodRun + (badRun + goodRun).repeat(3));

		await put("app/A", "better");
		await eventually("the next change", () => read("runs")?.endsWith(`${goodRun}better A=better\n`));
	});

	test("finishes its run with the previous values when disco-env is stopped", async () => {
		// The run after the failure takes a second, unless it is stopped.
		const command =
			'if [ "$A" = bad ]; then touch failed; exit 1; fi; [ ! -e failed ] || { touch began; sleep 1; }; echo "$A" >>runs';
		const program = start(...toFile, "-on-change", `exec=${command}`);
		await eventually("the first run", () => read("runs") === "good\n");

		await put("app/A", "bad");
		await eventually("the rollback", () => read("began") === "");
		await program.stop("SIGTERM");
		expect(read("runs")).toBe("good\ngood\n");
	});

	test("gets the values of an earlier run from the restored file", async () => {
		await once(...apply);
		await put("app/A", "bad");

		expect(await once(...apply)).toMatchObject({ exitCode: 14 });
		expect(read("runs")).toBe(goodRun + badRun + goodRun);
	});

	test("runs once at each start if there is nothing to restore, also without retries", async () => {
		await put("app/A", "bad");
		for (const _ of [1, 2, 3]) await once(...apply, "-command-retry=false");
		expect(read("runs")).toBe(badRun.repeat(3));
	});
});

describe("a source without keys", () => {
	test.each(["-prefix typo", "-prefix shared -prefix typo", "-prefix typo -default A=default", "-map A=typo"])(
		"replaces neither a file nor a cache: %s",
		async (line) => {
			const sources = line.split(" ");
			await put("shared/A", "shared");
			await once(...toFile, "-cache", "cache");
			const cache = read("cache");

			const refused = { exitCode: 14, stderr: expect.stringContaining("not replacing the values in") };
			expect(await once(...sources, "-file", "app.env")).toMatchObject(refused);
			await once(...sources, "-cache", "cache", "true");
			expect([read("app.env"), read("cache")]).toEqual(["A=good\n", cache]);
		},
	);

	test("is accepted if no value is lost, or if it is optional", async () => {
		for (const _ of ["new file", "same file"])
			expect(await once("-prefix", "none", ...toFile)).toMatchObject({ exitCode: 0 });

		expect(await once("-optional-prefix", "none", "-file", "app.env")).toMatchObject({ exitCode: 0 });
		expect(read("app.env")).toBe("");
	});

	test.each([
		"-prefix none -prefix app -cache saved",
		"-prefix app -prefix none -cache saved",
		"-prefix app -prefix none -file saved",
	])("does not hold back the other sources until it has had keys: %s", async (line) => {
		const run = () => once(...line.split(" "), "sh", "-c", "echo $A $B");
		await put("app/B", "obsolete");
		await run();

		await put("app/A", "new");
		await agent.client.kv.delete("app/B");
		expect(await run()).toMatchObject({ exitCode: 0, stdout: "new\n" });

		await put("none/B", "first");
		await run();
		expect(readdirSync(dir)).toEqual(["saved"]);
		await agent.client.kv.delete("none/B");
		expect((await run()).stderr).toContain("not replacing the values in saved");
	});

	test("is not blamed for a change in a source that overrides it", async () => {
		writeFileSync(join(dir, "app.env"), "A=old\n");
		await once("-prefix", "none", ...toFile);
		expect(read("app.env")).toBe("A=good\n");

		await agent.client.kv.delete("app/A");
		expect((await once("-prefix", "none", ...toFile)).stderr).toContain("the agent has no keys under app/");
	});

	test("does not empty a file that was filled after its last run", async () => {
		await once(...toFile, "-prefix", "typo");
		writeFileSync(join(dir, "app.env"), "A=restored\n");
		expect(await once(...toFile, "-prefix", "typo")).toMatchObject({ exitCode: 14 });
	});

	test("keeps the command from starting until it has a key, and is a warning next to another source", async () => {
		const reported = (Summary: string) =>
			eventually(Summary, async () => {
				const tools = await (await fetch(`http://${agent.address}/v1/disco/tools`)).text();
				return tools.includes(Summary);
			});
		const program = start("-prefix", "first", "-prefix", "second", "sh", "-c", 'echo "$A" >>runs; exec sleep 600');
		await logged(program, "disco kv put first/NAME VALUE");
		await reported("waiting for settings");

		await put("first/A", "1");
		await eventually("the only start", () => read("runs") === "1\n");
		await reported("the agent has no keys under second/");
	});

	test("does not let the command start with a cache that a deletion has emptied", async () => {
		const cached = ["-prefix", "app", "-cache", "cache"];
		const program = start(...cached, "sh", "-c", 'echo "$A" >>runs; exec sleep 600');
		await eventually("the first start", () => read("runs") === "good\n");
		await agent.client.kv.delete("app/A");
		await eventually("the restart", () => read("runs") === "good\n\n");
		await program.stop("SIGINT");

		for (const words of [cached, [...noAgent, ...cached]])
			expect(await once(...words, "echo", "started")).toMatchObject({ exitCode: 14, stdout: "" });
	});

	test("lets the command start with the cache", async () => {
		const words = ["-prefix", "app", "-cache", "cache", "printenv", "A"];
		await once(...words);
		await agent.client.kv.delete("app/A");
		for (const _ of [1, 2]) expect(await once(...words)).toMatchObject({ exitCode: 0, stdout: "good\n" });
	});

	test("makes a running disco-env wait for the keys, whose deletion it then follows", async () => {
		writeFileSync(join(dir, "app.env"), "# by hand\nA=old\n");
		const program = start("-prefix", "later", "-file", "app.env");
		await logged(program, "not replacing the values in app.env");
		expect(read("app.env")).toBe("# by hand\nA=old\n");

		await put("later/A", "new");
		await fileHas("A=new\n");
		await agent.client.kv.delete("later/A");
		await fileHas("");
	});

	test("keeps its last values if the agent loses its data, while other sources still change", async () => {
		await put("mapped", "kept");
		const program = start(...toFile, "-optional-prefix", "more", "-map", "M=mapped");
		await fileHas("A=good\nM=kept\n");

		await agent.stop();
		agent = await startDevAgent(discoWords, host);
		await logged(program, "no longer has the keys under app/");
		await logged(program, "no longer has the key mapped");
		await put("more/B", "1");
		await fileHas("A=good\nB=1\nM=kept\n");

		await put("app/A", "restored");
		await fileHas("A=restored\nB=1\nM=kept\n");
	});
});

test("without the agent, defaults fill a new file but do not replace the values in an existing one", async () => {
	const words = [...toFile, "-default", "A=default", "printenv", "A"];
	expect(await once(...noAgent, ...words)).toMatchObject({ stdout: "default\n" });

	await once(...words);
	expect(await once(...noAgent, ...words)).toMatchObject({ stdout: "good\n" });
	expect(read("app.env")).toBe("A=good\n");
});

test("neither the cache nor the defaults hide that the agent refuses the token", async () => {
	const [cached, withDefault] = [
		["-prefix", "app", "-cache", "cache", "printenv", "A"],
		["-prefix", "app", "-default", "A=default", "printenv", "A"],
	];
	await once(...cached);

	const refusing = createServer((_, response) => response.writeHead(403).end("ACL not found"));
	onTestFinished(() => void refusing.close());
	await new Promise<void>((resolve) => refusing.listen(8500, `${network}.8`, resolve));

	for (const words of [cached, withDefault]) {
		const result = await once("-consul-addr", `${network}.8:8500`, ...words);
		expect(result).toMatchObject({ exitCode: 14, stdout: "", stderr: expect.stringContaining("ACL not found") });
	}
	expect(await once(...noAgent, ...cached)).toMatchObject({ stdout: "good\n" });
});
