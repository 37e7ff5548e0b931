import { expect, onTestFinished, test } from "vitest";
import type { Clock } from "../../lib/env/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { parseCommandLine } from "../config/command-line.ts";
import { buildConfig } from "../config/config.ts";
import { readCache, writeCache } from "../files/cache.ts";
import { Outputs } from "./outputs.ts";
import { startRunner } from "./runner.ts";
import { nodeSystem } from "./system.ts";

/** Shortens the pauses between retries, and leaves the timeouts as they are. */
const hurriedClock: Clock = { ...nodeClock, after: (ms, run) => nodeClock.after(ms < 3_000 ? ms / 20 : ms, run) };

/** Starts an agent with the key `app/A`. In the arguments of `start`, `~` is a temporary directory. */
async function setUp(agentArgs: readonly string[] = []) {
	const [agent, dir] = [await startEmbeddedAgent({}, { args: agentArgs }), scratchDir()];
	const set = (value: string) => agent.direct.kv.put("app/A", value);
	if (agentArgs.length === 0) await set("old");

	function configOf(args: readonly string[]) {
		const { layer } = parseCommandLine(["-prefix=app", ...args.map((each) => each.replaceAll("~", dir.path()))], false);
		return buildConfig(layer, { environment: {}, client: { address: agent.address }, once: false, compat: false });
	}

	function start(...args: string[]) {
		const config = configOf(args);
		const path = process.env["PATH"] ?? "";
		const shared = { clock: hurriedClock, random: { next: () => 0 } };
		const secrets = new ProcessSecrets(config.secrets, { ...shared, log: silentLogger, variables: {} });
		const output = { logger: silentLogger, print() {}, onError() {} };
		const runner = startRunner(config, {
			...shared,
			...output,
			secrets,
			system: nodeSystem,
			path,
			inheritedVariables: new Map([["PATH", path]]),
		});
		onTestFinished(async () => {
			runner.signal("SIGINT");
			await runner.finished;
		});
		return runner;
	}

	return { ...agent, dir, set, configOf, start, cached: () => readCache(dir.path("cache"))?.get("A") };
}

test("a change with which the command cannot start leaves the running one and the cache alone", async () => {
	const { dir, set, start, cached } = await setUp();
	const runner = start("-cache=~/cache", "sh", "-c", "echo $A >>~/starts; exec sleep 600");
	await expect.poll(() => dir.read("starts")).toBe("old\n");

	await set("a\0b");
	await expect.poll(runner.status.bind(runner)).toMatchObject({ isReady: false, counts: { refused: 1 } });
	expect([runner.status().isRunning, cached()]).toEqual([true, "old"]);

	await set("new");
	await expect.poll(() => dir.read("starts")).toBe("old\nnew\n");
	expect(cached()).toBe("new");
});

test("a change that the -on-change command refuses is rolled back, and is not cached", async () => {
	const { dir, set, start, cached } = await setUp();
	const runner = start("-cache=~/cache", "-file=~/env", "-on-change=exec=grep -q old ~/env");
	await expect.poll(cached).toBe("old");

	await set("bad");
	await expect.poll(() => runner.status().counts.refused).toBe(1);
	expect([dir.read("env"), cached()]).toEqual([expect.stringContaining("old"), "old"]);
});

test("a program that fails after a change gets back the cache with which it has started", async () => {
	const { dir, set, start, cached, configOf, replies } = await setUp();
	const args = [
		"-cache=~/cache",
		"-command-retry=false",
		"sh",
		"-c",
		"echo $A >>~/starts; test $A != bad && exec sleep 600",
	];
	const sourceIds = configOf(args).sources.map(({ id }) => id);
	await writeCache(dir.path("cache"), sourceIds, new Map([["A", "cached"]]));
	await set("bad");

	const paths = ["GET /v1/kv/app", "GET /v1/kv/app/"];
	for (const path of paths) replies[path] = 500;
	const runner = start(...args);
	// It serves, so the outage does not fail its /ready.
	await expect.poll(() => [dir.read("starts"), runner.status().isReady]).toEqual(["cached\n", true]);

	for (const path of paths) delete replies[path];
	await expect.poll(() => dir.read("starts")).toBe("cached\nbad\ncached\n");
	expect(cached()).toBe("cached");
});

test("with a lock but no probe, a program that fails after a change gets its previous variables", async () => {
	const { dir, set, start } = await setUp();
	const runner = start("-restart-lock=lock", "sh", "-c", "echo $A >>~/starts; test $A != bad && exec sleep 600");
	await expect.poll(() => dir.read("starts")).toBe("old\n");

	await set("bad");
	await expect.poll(() => runner.status().counts.refused).toBe(1);
	await expect.poll(() => dir.read("starts")).toMatch(/bad\nold\n$/);
	expect(runner.status()).toMatchObject({ isReady: true, isRunning: true, counts: { starts: 7 } });
});

test("a foreign text is kept beside the file when a change replaces it", async () => {
	const { dir, set, start } = await setUp();
	const runner = start("-file=~/env", "-on-change=none");
	await expect.poll(() => runner.status().isReady).toBe(true);

	dir.write("env", "by hand");
	await set("new");
	await expect.poll(() => dir.read("env")).toBe("A=new\n");
	expect([dir.read(".env.foreign"), dir.isPrivate(".env.foreign")]).toEqual(["by hand", true]);
});

/** Starts a command that has a cache from an earlier run. */
async function startWithCache({ dir, configOf, start }: Awaited<ReturnType<typeof setUp>>) {
	const args = ["-cache=~/cache", "sh", "-c", "echo $A >>~/starts"];
	const sourceIds = configOf(args).sources.map(({ id }) => id);
	await writeCache(dir.path("cache"), sourceIds, new Map([["A", "cached"]]));
	return start(...args);
}

test("the cache stands in for an agent that fails", async () => {
	const world = await setUp();
	Object.assign(world.replies, { "GET /v1/kv/app": 500, "GET /v1/kv/app/": 500 });
	expect(await (await startWithCache(world)).finished).toBe(0);
	expect(world.dir.read("starts")).toBe("cached\n");
});

test("the cache does not hide a missing permission", async () => {
	const world = await setUp(['-hcl=acl { enabled = true, default_policy = "deny" }']);
	const runner = await startWithCache(world);
	await expect.poll(() => world.writes.filter((each) => each.endsWith("/authorize")).length).toBeGreaterThan(1);
	expect(runner.status().counts.starts).toBe(0);
});

test("fallback values and secrets do not reach the cache, which only its owner can read", async () => {
	const { dir, configOf, cached } = await setUp();
	const config = configOf(["-cache=~/cache", "true"]);
	const outputs = new Outputs({ logger: silentLogger, system: nodeSystem, print() {} }, () => true);
	const write = (forCache?: Map<string, string>) =>
		outputs.commit({ forFile: new Map([["A", "secret"]]), forCache, config } as never);

	await write(new Map([["A", "read"]]));
	await write(undefined);
	expect([cached(), dir.isPrivate("cache")]).toEqual(["read", true]);
});
