import {
	chmodSync,
	existsSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { freePort } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { createGate } from "../support/gate.ts";
import { type Background, background, eventually, outcome } from "../support/programs.ts";
import { bundleDiscoEnv } from "./program.ts";

const network = newNetwork();

/** Tests the features that disco-env adds to envconsul, with the real Consul. */

const dir = mkdtempSync(join(tmpdir(), "disco-env-beyond-"));
const discoEnv = join(dir, "disco-env.mjs");
const host = `${network}.2`;
let agent: DevAgent;
const running: Background[] = [];

/**
 * A child that appends a line with the current content of `file` to `report` at startup and after each signal. If PORT
 * is set, it responds on that port with the status in HEALTH.
 */
const child = join(dir, "child.mjs");
const report = join(dir, "report");
writeFileSync(
	child,
	`import { appendFileSync, existsSync, readFileSync } from "node:fs";
	import { createServer } from "node:http";
	const [report, file] = process.argv.slice(2);
	const { A, HEALTH, PORT, WHO } = process.env;
	const say = (what) => appendFileSync(report, JSON.stringify({ what, pid: process.pid, A, WHO,
		file: file && existsSync(file) ? readFileSync(file, "utf8") : undefined }) + "\\n");
	process.on("SIGHUP", () => say("SIGHUP"));
	for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => { say("end"); process.exit(0); });
	if (PORT) createServer((_, answer) => { answer.statusCode = Number(HEALTH ?? 200); answer.end(); }).listen(PORT, "${network}.3", () => say("start"));
	else say("start");
	setInterval(() => {}, 1000);`,
);

interface Event {
	readonly what: string;
	readonly pid: number;
	readonly A?: string;
	readonly WHO?: string;
	readonly file?: string;
}
const events = (): Event[] =>
	existsSync(report)
		? readFileSync(report, "utf8")
				.split("\n")
				.filter((line) => line !== "")
				.map((line) => JSON.parse(line) as Event)
		: [];
const seen = (what: string, count: number) =>
	eventually(`${what} ${count}`, () => {
		const found = events().filter((event) => event.what === what);
		return found.length >= count ? (found[count - 1] as Event) : undefined;
	});

const env = (address: string) => ({ CONSUL_HTTP_ADDR: address, CONSUL_HTTP_TOKEN: "", DISCO_COMPAT: "" });
function start(args: readonly string[], options: { address?: string; env?: Record<string, string> } = {}): Background {
	const started = background(process.execPath, [discoEnv, ...args], {
		env: { ...env(options.address ?? agent.address), ...options.env },
	});
	running.push(started);
	return started;
}
const once = (args: readonly string[], address = agent.address) =>
	outcome(process.execPath, [discoEnv, ...args], { env: env(address) });
const childWords = (...words: string[]) => [process.execPath, child, report, ...words];

describe("functions that only disco-env has", () => {
	beforeAll(async () => {
		await bundleDiscoEnv(discoEnv);
		agent = await startDevAgent(discoWords, host);
	});
	afterAll(async () => {
		await agent?.stop();
		rmSync(dir, { recursive: true, force: true });
	});
	afterEach(async () => {
		for (const one of running.splice(0)) await one.stop("SIGINT");
		rmSync(report, { force: true });
		await agent.client.kv.delete("", { recurse: true });
	});

	test("a signal instead of a restart: the file already has the new values", async () => {
		const file = join(dir, "app.env");
		await agent.client.kv.put("app/A", "it's\n1");
		start(["-prefix", "app", "-file", file, "-format", "shell", "-on-change", "signal=HUP", ...childWords(file)]);
		const { pid } = await seen("start", 1);
		expect(await seen("start", 1)).toMatchObject({ A: "it's\n1", file: "export A='it'\\''s\n1'\n" });
		expect(statSync(file).mode & 0o777).toBe(0o600);
		await agent.client.kv.put("app/A", "2");
		expect(await seen("SIGHUP", 1)).toMatchObject({ pid, A: "it's\n1", file: "export A='2'\n" });
	});

	test("a command instead of a restart; if it fails, nothing changes", async () => {
		const out = join(dir, "out");
		const script = join(dir, "changed.sh");
		writeFileSync(script, `#!/bin/sh\nprintf '%s,' "$A" >> ${out}\n[ "$A" != bad ]\n`);
		chmodSync(script, 0o755);
		await agent.client.kv.put("app/A", "1");

		const program = start(["-prefix", "app", "-on-change", `exec=${script}`, ...childWords()]);
		const { pid } = await seen("start", 1);

		for (const [value, expected] of [
			["bad", /^(bad,)+$/],
			["3", /^(bad,)+3,$/],
		] as const) {
			await agent.client.kv.put("app/A", value);
			await eventually(value, () => existsSync(out) && expected.test(readFileSync(out, "utf8")));
		}

		await eventually("the report", () => program.output().includes("on-change command exited with 1"));
		expect(events().map((event) => [event.what, event.pid])).toEqual([["start", pid]]);
	});

	test("without a command the file is updated; it stays unchanged if the format cannot represent a value", async () => {
		const file = join(dir, "kept.env");
		await agent.client.kv.put("app/A", "1");
		const program = start(["-prefix", "app", "-file", file, "-format", "docker", "-on-change", "none"]);
		const content = (text: string) => eventually(text, () => existsSync(file) && readFileSync(file, "utf8") === text);
		await content("A=1\n");
		await agent.client.kv.put("app/A", "a\nb");
		await eventually("the error", () => /variable "A" cannot be written as docker/.test(program.output()));
		await content("A=1\n");
		await agent.client.kv.put("app/A", "2");
		await content("A=2\n");
		program.child.kill("SIGTERM");
		expect(await program.exited).toEqual({ code: 12, signal: null });
	});

	test("the command runs at the start if the file changes, and again after a failure", async () => {
		const file = join(dir, "once.env");
		const apply = (command: string) =>
			once(["-once", "-prefix", "app", "-file", file, "-on-change", `exec=${command}`]);
		writeFileSync(file, "A=good\n");

		await agent.client.kv.put("app/A", "bad");
		expect(await apply("false")).toMatchObject({ exitCode: 14 });
		expect(readFileSync(file, "utf8")).toBe("A=good\n");

		await agent.client.kv.put("app/A", "good");
		expect(await apply("echo $A")).toMatchObject({ exitCode: 0, stdout: "good\n" });
		expect(await apply("echo $A")).toMatchObject({ exitCode: 0, stdout: "" });
	});

	test("rolling: a value with which the command fails is tried on only one machine", async () => {
		const files = ["1.env", "2.env"].map((name) => join(dir, name));
		await agent.client.kv.put("app/A", "bad");
		const fleet = files.map((file) => {
			writeFileSync(file, "A=good\n");
			const command = `exec=echo $A >>${report}; test $A = good`;
			const options = ["-restart-lock", "svc/app", "-command-retry=false", "-on-change", command];
			return start(["-prefix", "app", "-file", file, ...options]);
		});

		await eventually("the refusal", () => fleet.some((one) => one.output().includes("not restarted")));
		expect(files.map((file) => readFileSync(file, "utf8"))).toEqual(["A=good\n", "A=good\n"]);

		await agent.client.kv.put("app/A", "good");
		await expect.poll(() => readFileSync(report, "utf8")).toBe("bad\ngood\ngood\n");
	});

	test("a stop lets the command undo its work, and the next start runs it only once more", async () => {
		const file = join(dir, "stopped.env");
		writeFileSync(file, "A=old\n");
		await agent.client.kv.put("app/A", "new");

		const command = "exec=trap 'echo undone; exit 1' TERM; echo working; sleep 1000 & wait";
		const words = ["-prefix", "app", "-file", file, "-on-change", command];
		for (const attempt of ["first", "second"]) {
			const program = start(words);
			await eventually(`the ${attempt} attempt`, () => program.output().includes("working"));

			await program.stop();
			expect(program.output()).toContain("undone");
			expect(readFileSync(file, "utf8")).toBe("A=new\n");
		}

		const third = start(words);
		await eventually("the refusal", () => third.output().includes("no attempts are left for this change"));
		expect(third.output()).not.toContain("working");

		await agent.client.kv.put("app/A", "newer");
		await eventually("the next change", () => third.output().includes("working"));
	});

	test.each([
		["a NUL byte", { BLOB: Buffer.from("PK\0") }, /"BLOB" has a NUL byte/],
		["too many bytes", { TEXT: "x".repeat(140_000) }, /"TEXT" is 140005 bytes/],
		["too many bytes that are not UTF-8", { RAW: Buffer.alloc(40_000, 0xff) }, /"RAW" is not UTF-8/],
	])("a value with %s does not stop the program", async (_, values, message) => {
		await agent.client.kv.put("app/A", "1");
		const program = start(["-prefix", "app", ...childWords()]);
		await seen("start", 1);

		for (const [name, value] of Object.entries(values)) await agent.client.kv.put(`app/${name}`, value);
		await eventually("the report", () => message.test(program.output()));
		expect(events().map(({ what }) => what)).toEqual(["start"]);

		await agent.client.kv.put("app/A", "2");
		for (const name of Object.keys(values)) await agent.client.kv.delete(`app/${name}`);
		await seen("start", 2);
	});

	test.each(["", " argument"])("a restart waits for a program that is missing%s", async (rest) => {
		const script = join(dir, "deleted.sh");
		writeFileSync(script, "#!/bin/sh\necho running\nexec sleep 1000\n", { mode: 0o755 });
		await agent.client.kv.put("app/A", "1");
		const status = `127.0.0.1:${await freePort("127.0.0.1")}`;
		const program = start(["-prefix", "app", "-http", status, "-exec", script + rest]);
		await eventually("the start", () => program.output().includes("running"));

		rmSync(script);
		await agent.client.kv.put("app/A", "2");
		await eventually("the report", () => /deleted.sh: no such.*nothing was changed/.test(program.output()));
		expect(program.output()).not.toContain("restarting");
		expect((await fetch(`http://${status}/ready`)).status).toBe(503);

		writeFileSync(script, "#!/bin/sh\necho back with $A\nexec sleep 1000\n", { mode: 0o755 });
		await eventually("the retry", () => program.output().includes("back with 2"));
		expect((await fetch(`http://${status}/ready`)).status).toBe(200);
	});

	test("names settings that have no effect", async () => {
		const config = join(dir, "unused.hcl");
		writeFileSync(config, 'exec { reload_signal = "SIGHUP" }\nprefix { format = "x" }');

		const { stderr } = await once(["-once", "-config", config, "-prefix", "app", "-exec", "true", "lost"]);
		expect(stderr).toMatch(/quote the whole command.*exec.reload_signal has no effect.*without a path/s);
	});

	test("prints the variables once in one format, without a command", async () => {
		await agent.client.kv.put("app/A", "x y");
		expect(await once(["-prefix", "app", "-format", "json"])).toEqual({
			exitCode: 0,
			stdout: '{\n\t"A": "x y"\n}\n',
			stderr: "",
		});
		await agent.client.kv.put("app/B", Buffer.from("a\0b"));
		expect(await once(["-prefix", "app", "-format", "systemd"])).toMatchObject({
			exitCode: 14,
			stdout: "",
			stderr: expect.stringContaining('variable "B" has a NUL byte'),
		});
	});

	test("single keys get names, and defaults have the lowest priority", async () => {
		await agent.client.kv.put("app/A", "prefix");
		await agent.client.kv.put("other/db/url", "mapped");
		const args = ["-prefix", "app", "-map", "DB_URL=other/db/url", "-map", "A=other/a", "-format", "dotenv"];
		const defaults = ["-default", "A=default", "-default", "C=default=2"];
		expect((await once([...args, ...defaults])).stdout).toBe("A=prefix\nC=default=2\nDB_URL=mapped\n");
		await agent.client.kv.put("other/a", "key");
		expect((await once([...args, ...defaults])).stdout).toBe("A=key\nC=default=2\nDB_URL=mapped\n");
	});

	test("keeps existing variables if configured, also in the file; nested keys get a separator", async () => {
		await agent.client.kv.put("app/A", "read");
		await agent.client.kv.put("app/db/host", "h");
		const args = ["-prefix", "app", "-separator", "__", "-format", "dotenv"];
		expect((await once(args)).stdout).toBe("A=read\ndb__host=h\n");
		const kept = { env: { ...env(agent.address), A: "own" } };
		const words = [discoEnv, "-once", "-prefix", "app", "sh", "-c", 'echo "$A"'];
		expect((await outcome(process.execPath, words, kept)).stdout).toBe("read\n");
		words.splice(1, 0, "-keep-existing");
		expect((await outcome(process.execPath, words, kept)).stdout).toBe("own\n");
		expect((await outcome(process.execPath, [discoEnv, "-keep-existing", ...args], kept)).stdout).toBe("db__host=h\n");
	});

	test("without the agent: uses defaults or the last values, and the current ones when it returns", async () => {
		const gate = createGate(agent.address);
		const cache = join(dir, "cache");
		const args = ["-prefix", "app", "-cache", cache, "-default", "A=default", "-consul-retry-max-backoff", "200ms"];
		const words = ["/bin/sh", "-c", 'echo "$A"'];
		expect((await once(["-once", ...args, ...words], gate.address)).stdout).toBe("default\n");

		await agent.client.kv.put("app/A", "kept");
		expect((await once(["-once", ...args, ...words])).stdout).toBe("kept\n");
		expect(statSync(cache).mode & 0o777).toBe(0o600);

		await agent.client.kv.put("app/A", "new");
		start([...args, ...childWords()], { address: gate.address });
		expect(await seen("start", 1)).toMatchObject({ A: "kept" });

		await gate.up();
		expect(await seen("start", 2)).toMatchObject({ A: "new" });
		await gate.down();
	});

	test("the seven variables of a service follow its instances", async () => {
		const { agent: local } = agent.client;
		const register = (id: string, port: number) =>
			local.registerService({
				ID: id,
				Name: "redis-master",
				Address: "10.0.0.11",
				Port: port,
				Check: { TTL: "1h", Status: "passing", CheckID: id },
			});
		const print = ["/bin/sh", "-c", `env | grep REDIS_MASTER | sort > ${report}.env; exec sleep 1000`];
		const file = () => (existsSync(`${report}.env`) ? readFileSync(`${report}.env`, "utf8") : "");
		const program = start(["-service", "redis-master", ...print]);

		await eventually("the warning", () => /no instance is healthy/.test(program.output()));
		await register("r1", 6379);
		await eventually("seven", () => file().split("\n").length === 8);
		expect(file()).toContain("REDIS_MASTER_PORT_6379_TCP_ADDR=10.0.0.11\n");

		await register("r0", 6380);
		await local.failCheck("r1");
		await eventually("the other one", () => file().includes("REDIS_MASTER_PORT=tcp://10.0.0.11:6380\n"));
		for (const id of ["r0", "r1"]) await local.deregisterService(id);
	});

	/**
	 * Starts `count` programs with the options in `rolling`, each with a child that has its own port. Resolves when all
	 * have started.
	 */
	async function startFleet(count: number, ...rolling: string[]): Promise<readonly Background[]> {
		const fleet: Background[] = [];
		for (let who = 0; who < count; who++) {
			const port = await freePort(`${network}.3`);
			const ready = ["-ready", `http://${network}.3:${port}/`, "-ready-timeout", "5s"];
			const args = ["-prefix", "app", "-restart-lock", "svc/app", ...rolling, ...ready, ...childWords()];
			fleet.push(start(args, { env: { WHO: String(who), PORT: String(port) } }));
		}
		await seen("start", count);
		return fleet;
	}

	/** Returns the highest number of children that were stopped at the same time. */
	function peakStoppedCount(these: readonly Event[]): number {
		let down = 0;
		return Math.max(0, ...these.map(({ what }) => (what === "end" ? ++down : --down)));
	}

	const script = join(dir, "start.sh");
	writeFileSync(script, '#!/bin/sh\n"$@"\nexit\n', { mode: 0o755 });

	test.for([[], [script]])("the program stops if disco-env is killed (start script: %j)", async (words) => {
		await agent.client.kv.put("app/A", "1");
		const program = start(["-prefix", "app", ...words, ...childWords()]);
		await seen("start", 1);
		await eventually("the log line", () => program.output().includes("started"));

		program.child.kill("SIGKILL");
		expect(await seen("end", 1)).toMatchObject({ A: "1" });
	});

	test("rolling: a typo stays on one program, and its fix reaches the others after that one is gone", async () => {
		await agent.client.kv.put("app/A", "1");
		const fleet = await startFleet(3);
		const count = (text: string) => fleet.map((one) => one.output().split(text).length - 1);
		const refusals = () => count("not restarted because").reduce((sum, each) => sum + each);

		await agent.client.kv.put("app/HEALTH", "500");
		await eventually("two refusals", () => refusals() === 2);
		await agent.client.kv.put("app/A", "2");
		await eventually("two more refusals", () => refusals() === 4);
		await eventually("the second failure", () => count("not ready after the restart").includes(2));
		const restarted = events().filter(({ what }) => what === "end");
		expect(new Set(restarted.map(({ WHO }) => WHO)).size).toBe(1);

		await fleet[Number(restarted[0]?.WHO)]?.stop();
		const before = events().length;
		await agent.client.kv.put("app/HEALTH", "200");
		await seen("start", 3 + 2 + 2);
		expect(events().slice(before)).toMatchObject([{ what: "end" }, { A: "2" }, { what: "end" }, { A: "2" }]);
	});

	test("rolling: after a command has failed, a restart of disco-env lets the next change through", async () => {
		const broken = join(dir, "broken");
		const files = [join(dir, "first.env"), join(dir, "second.env")];
		const options = ["-restart-lock", "svc/app", "-command-retry=false", "-on-change", `exec=test ! -e ${broken}`];
		const startAll = () => files.map((file) => start(["-prefix", "app", "-file", file, ...options]));
		const have = (text: string) => eventually(text, () => files.every((file) => readFileSync(file, "utf8") === text));
		const countOf = (fleet: readonly Background[], text: string) =>
			fleet.filter((one) => one.output().includes(text)).length;

		await agent.client.kv.put("app/A", "1");
		const first = startAll();
		await have("A=1\n");
		await eventually("the commands", () => !readdirSync(dir).some((name) => /(first|second).*pending/.test(name)));
		writeFileSync(broken, "");
		await agent.client.kv.put("app/A", "2");
		await eventually("the halt", () => countOf(first, "not restarted because") === 1);

		rmSync(broken);
		await Promise.all(first.map((one) => one.stop()));
		const second = startAll();
		await eventually("the halt", () => countOf(second, "not restarted because") === 2);

		// A single run cannot wait for the next change.
		writeFileSync(join(dir, "third.env"), "A=1\n");
		const single = start(["-once", "-prefix", "app", "-file", join(dir, "third.env"), ...options]);
		await eventually("the end of -once", () => single.child.exitCode === 14);

		second[0]?.child.kill("SIGHUP");
		await eventually("the forced change", () => readFileSync(files[0] as string, "utf8") === "A=2\n");
		await agent.client.kv.put("app/B", "1");
		await have("A=2\nB=1\n");
	});

	test("rolling: a failed run at the start does not halt the others", async () => {
		const [first, second] = [join(dir, "one.env"), join(dir, "two.env")] as const;
		const options = ["-prefix", "app", "-restart-lock", "svc/app", "-command-retry=false"];
		await agent.client.kv.put("app/A", "1");
		writeFileSync(first, "A=1\n");
		writeFileSync(second, "A=0\n");

		const failing = start([...options, "-file", first, "-on-change", "exec=false"]);
		await eventually("the failure", () => failing.output().includes("waiting for the next change"));
		start([...options, "-file", second, "-on-change", "exec=true"]);
		await eventually("the change", () => readFileSync(second, "utf8") === "A=1\n");
	});

	test("rolling: programs restart one after the other, and the first failure stops the others", async () => {
		const count = 10;
		await agent.client.kv.put("app/A", "1");
		const fleet = await startFleet(count);
		await agent.client.kv.put("app/A", "2");
		await seen("start", 2 * count);

		// Each child was running again before the next one was stopped.
		const order = events().slice(count);
		expect(peakStoppedCount(order)).toBe(1);
		expect(order.filter(({ what }) => what === "end").every(({ A }) => A === "1")).toBe(true);
		expect(order.filter(({ what }) => what === "start").every(({ A }) => A === "2")).toBe(true);
		expect(new Set(order.map(({ WHO }) => WHO)).size).toBe(count);

		const before = events().length;
		await agent.client.kv.put("app/HEALTH", "500");

		await eventually("all others refuse", () => {
			const refusing = fleet.filter((one) => /not restarted because other programs/.test(one.output()));
			return refusing.length === count - 1;
		});
		expect(fleet.filter((one) => /not ready after the restart/.test(one.output()))).toHaveLength(1);
		expect(
			events()
				.slice(before)
				.map(({ what }) => what),
		).toEqual(["end", "start"]);

		await agent.client.kv.put("app/HEALTH", "200");
		// The first child becomes healthy again, and all follow after the next change.
		await agent.client.kv.put("app/A", "3");

		await eventually("all have the new value", () => {
			const last = new Map(events().map((event) => [event.WHO, event]));
			return [...last.values()].every(({ what, A }) => what === "start" && A === "3") && last.size === count;
		});
	});

	test("rolling: with a limit of two, at most two are restarting at the same time", async () => {
		const count = 6;
		await agent.client.kv.put("app/A", "1");
		await startFleet(count, "-restart-limit", "2");
		for (const round of [2, 3]) {
			await agent.client.kv.put("app/A", String(round));
			await seen("start", round * count);
		}
		expect(peakStoppedCount(events().slice(count))).toBeLessThanOrEqual(2);
	});
});
