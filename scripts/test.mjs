// Runs the lanes of the test suite, three at a time because they often wait, and adds up the results. A lane is a list of steps,
// and a step is a command whose output contains the number of passed tests. A replay of recorded behaviour fails if fewer cases
// pass than test/floors.json requires. If more pass, this is printed, so that the number can be raised in the same commit.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { cpus } from "node:os";
import { join, resolve } from "node:path";
import { afterSecondAttempts, filesToRepeat } from "./second-attempts.mjs";
import { plainCounts, vitestCounts } from "./test-counts.mjs";
import { consul, first, lanes, logs, program, replay, vitest } from "./test-lanes.mjs";
import { get, run, startAgent, startProgram, startSecondAgent } from "./test-processes.mjs";

const ci = Boolean(process.env.CI);

/** CI has two cores, but no lane uses one all the time. */
const lanesAtOnce = Number(process.env.DISCO_LANES ?? 3);
const floors = JSON.parse(readFileSync("test/floors.json", "utf8"));
const started = Date.now();
/** Returns the processor time of this machine since its start, in milliseconds. */
const processorTime = () =>
	cpus().reduce(
		({ idleMs, usedMs }, { times: { idle, user, nice, sys, irq } }) => ({
			idleMs: idleMs + idle,
			usedMs: usedMs + user + nice + sys + irq,
		}),
		{ idleMs: 0, usedMs: 0 },
	);
const processorTimeBefore = processorTime();
const seconds = (sinceMs) => `${((Date.now() - sinceMs) / 1000).toFixed(0)} s`;
const say = (text) => console.log(text);

const longest = ["docker", "e2e"];

const results = [];
/** The results of failed steps, each with the functions that repeat it. */
const secondAttempts = new Map();
let open = 0;

const textOf = (log) => (existsSync(log) ? readFileSync(log, "utf8") : "");

function record(step, counts, log, code) {
	const result = { name: step.name, log, ...(counts ?? { passed: 0, failed: 1, skipped: 0 }) };
	if (step.floor !== undefined) {
		const floor = floors[step.floor] ?? 0;
		const below = Math.max(0, floor - result.passed);
		if (!step.isRepeated) open += Math.max(0, result.failed - below);
		result.note = `floor ${floor}${result.passed > floor ? ", can be raised" : ""}${result.failed > 0 ? `, ${result.failed} open` : ""}`;
		result.failed = counts === undefined ? 1 : below;
	} else if (code !== 0 && result.failed === 0) {
		result.failed = 1;
		result.note = `exit status ${code}`;
	}
	if (!step.isRepeated) results.push(result);
	return result;
}

async function runStep(step, wrap = (command) => command, environment = {}) {
	const startedMs = Date.now();
	const log = join(logs, `${step.name.replaceAll(/[^a-z0-9]+/gi, "-")}.log`);
	// A second attempt must not find the state of the first one.
	if (step.agent?.folder !== undefined) rmSync(step.agent.folder, { recursive: true, force: true });
	const stopAgent = step.agent && (await startAgent(step.agent, `${log}.agent`, environment, wrap));
	const stopSecond = step.secondAgent && (await startSecondAgent(step, `${log}.second`, environment, wrap));
	const compat = step.floor === undefined ? {} : { DISCO_COMPAT: "1" };
	const code = await run(wrap(step.command), log, { ...environment, ...step.environment, ...compat });
	await stopSecond?.();
	await stopAgent?.();
	const counts = step.vitest ? vitestCounts(textOf(log)) : plainCounts(textOf(log));
	const result = record(step, counts, log, code);
	// Print tests that needed a second attempt (vitest.config.ts).
	const retried = step.vitest
		? textOf(log)
				.split("\n")
				.filter((line) => /\(retry x\d+\)/.test(line))
		: [];
	for (const line of retried) say(`retried ${result.name}: ${line.trim()}`);
	const skipped = result.skipped > 0 ? `, ${result.skipped} skipped` : "";
	say(
		`${result.failed === 0 ? "ok  " : "FAIL"}  ${step.name}: ${result.passed} passed, ${result.failed} failed${skipped}${result.note ? ` (${result.note})` : ""}, ${seconds(startedMs)}`,
	);
	if (result.failed > 0) {
		const lines = textOf(log).split("\n");
		const telling = lines
			.filter((line) => /^(FAIL| FAIL|\s*[×✗]|not ok)|AssertionError|Error:/.test(line))
			.slice(0, 40);
		say([...telling, "  ...", ...lines.slice(-40)].map((line) => `      ${line}`).join("\n"));
	}
	return result;
}

function repeated(step, what = "") {
	return { ...step, name: `second attempt of ${step.name} ${what}`.trim(), isRepeated: true };
}

/** Runs a step of a lane, and plans its second attempt if it has real programs and has failed. */
async function runLaneStep(step) {
	const result = await runStep(step);
	if (result.failed === 0) return;
	const again = step.floor === undefined ? [] : [repeated(step)];
	for (const file of step.repeatsFiles ? filesToRepeat(textOf(result.log)) : [])
		again.push({ ...repeated(step, file), command: [...step.command, file] });
	secondAttempts.set(
		result,
		again.map((each) => () => runStep(each)),
	);
}

/**
 * Starts a private Docker engine, calls `use`, and stops the engine. Engines that run at the same time have different numbers. `use` gets a
 * function that makes a command run in the engine's network namespace, the environment of such commands, and the engine's log file.
 */
async function withEngine(name, number, use) {
	const folder = join(logs, name);
	const log = join(logs, `${name}.log`);
	const start = ["nice", "-n", "-5", "bash", "scripts/docker-engine.sh", "start", folder, String(number)];
	if ((await run(start, log, {}, { keepsGroup: true })) !== 0) {
		if (!ci) {
			say(`SKIP  ${name}: no private Docker engine could be started (needs root and dockerd)`);
			return;
		}
		record({ name }, { passed: 0, failed: 1, skipped: 0 }, log, 1);
		say(`FAIL  ${name} does not start\n${textOf(log)}`);
		return;
	}
	const environment = { DOCKER_HOST: `unix://${folder}/docker.sock`, DISCO_ENGINE: folder };
	const inside = (command) => [...first, "bash", "scripts/docker-engine.sh", "run", folder, ...command];
	try {
		return await use(inside, environment, log);
	} finally {
		await run(["bash", "scripts/docker-engine.sh", "stop", folder], log);
	}
}

/** Creates the base images without a registry and our images. Returns whether this worked. */
async function createImages(environment, log) {
	const images = [
		["bash", "scripts/docker-images.sh"],
		["bash", "scripts/image.sh"],
	];
	for (const command of images) {
		const code = await run(command, log, { ...environment, SKIP_BUILD: "1", DOCKER_BUILDKIT: "0" });
		if (code !== 0) {
			record({ name: command[1] }, { passed: 0, failed: 1, skipped: 0 }, log, code);
			say(`FAIL  ${command[1]}\n${textOf(log)}`);
			return false;
		}
	}
	return true;
}

/** Runs the tests that need Docker. The second attempt of failed files gets a new engine. */
async function testWithDocker(inside, environment, log) {
	const startedMs = Date.now();
	if (!(await createImages(environment, log))) return;
	record({ name: "docker engine and images" }, { passed: 2, failed: 0, skipped: 0 }, log, 0);
	say(`ok    docker engine and images without a registry: 2 passed, 0 failed, ${seconds(startedMs)}`);
	const step = { name: "docker", command: vitest("docker"), vitest: true };
	const result = await runStep(step, inside, environment);
	const files = result.failed > 0 ? filesToRepeat(textOf(result.log)) : [];
	if (files.length === 0) return;
	const again = { ...repeated(step), command: [...step.command, ...files] };
	const attempt = async (wrap, variables, engineLog) =>
		(await createImages(variables, engineLog)) ? runStep(again, wrap, variables) : undefined;
	secondAttempts.set(result, [() => withEngine("engine-docker-again", 40, attempt)]);
}

/** Replays the recorded behaviour of disco-registrator with a registry of each kind. */
async function replayRegistrator(inside, environment, isRepeated) {
	const data = mkdtempSync(join(logs, "registries-"));
	const etcdLog = join(logs, "etcd.log");
	const etcd = inside(["etcd", "--enable-v2", "--data-dir", join(data, "etcd"), "--logger=zap"]);
	const stopEtcd = await startProgram(
		etcd,
		etcdLog,
		{},
		async () => (await get("http://127.0.0.1:2379/version", inside)) !== "",
	);
	const stopZooKeeper = await startProgram(
		inside(["bash", "scripts/zookeeper.sh", join(data, "zookeeper"), "127.0.0.1"]),
		join(logs, "zookeeper.log"),
		{},
		async () => (await run(inside(["bash", "scripts/zookeeper.sh", "ask", "127.0.0.1"]), "/dev/null")) === 0,
	);
	const step = {
		name: "replay registrator",
		floor: "registrator",
		agent: consul("127.0.0.1", ["-enable-script-checks"]),
		command: replay("registrator", "replay.mjs", [
			"--bin",
			`${program("-registrator")} -compat`,
			"--consul",
			"http://127.0.0.1:8500",
			"--etcd2",
			"http://127.0.0.1:2379",
			"--zk",
			"127.0.0.1:2181",
		]),
	};
	const result = await runStep(isRepeated ? repeated(step) : step, inside, environment);
	await stopEtcd();
	await stopZooKeeper();
	return result;
}

/** Runs that replay in an engine of its own, because it observes all containers. */
async function testRegistrator() {
	const attempt = (name, isRepeated) =>
		withEngine(name, 41, (inside, environment) => replayRegistrator(inside, environment, isRepeated));
	const result = await attempt("engine-registrator", false);
	if (result?.failed > 0) secondAttempts.set(result, [() => attempt("engine-again", true)]);
}

/** Compares copies with the originals, if these are next to the project. */
async function compareWithShared() {
	if (!existsSync("../shared/conformance")) return;
	for (const [copy, original] of [
		["test/conformance", "../shared/conformance"],
		["test/vectors", "../shared/design/wire"],
	]) {
		const log = join(logs, "copies.log");
		const filter = copy === "test/vectors" ? ["--exclude=*.md"] : [];
		if ((await run(["diff", "-rq", ...filter, copy, original], log)) !== 0)
			say(`note  ${copy} differs from ${original}:\n${textOf(log)}`);
	}
}

async function main() {
	const wanted = process.argv.slice(2);
	for (const name of wanted) {
		if (!(name in lanes)) {
			console.error(`test: no lane "${name}"; there are ${Object.keys(lanes).join(", ")}`);
			process.exit(2);
		}
	}
	const chosen = Object.keys(lanes).filter((name) => wanted.length === 0 || wanted.includes(name));
	mkdirSync(logs, { recursive: true });
	await compareWithShared();
	// Run lint first and alone: knip must not read an incomplete dist, and other results are useless if the code does not
	// compile.
	if (chosen.includes("lint")) {
		rmSync("dist", { recursive: true, force: true });
		await runStep(lanes.lint[0]);
	}
	const buildLog = join(logs, "build.log");
	if ((await run(["node", "scripts/build.mjs"], buildLog)) !== 0) {
		say(`FAIL  build\n${textOf(buildLog)}`);
		say("0 passed, 1 failed");
		process.exit(1);
	}
	const queue = chosen.filter((name) => name !== "lint");
	// Start with the longest lanes, so that all workers end at about the same time.
	queue.sort((a, b) => Number(longest.includes(b)) - Number(longest.includes(a)));
	// These mostly wait, so they run next to the lanes.
	const beside = queue.includes("soak") ? [runStep(lanes.soak[0])] : [];
	if (queue.includes("docker")) beside.push(testRegistrator());
	const worker = async () => {
		for (let lane = queue.shift(); lane !== undefined; lane = queue.shift()) {
			if (lane === "docker") await withEngine("engine", 40, testWithDocker);
			else if (lane !== "soak") for (const step of lanes[lane]) await runLaneStep(step);
		}
	};
	await Promise.all([...beside, ...Array.from({ length: lanesAtOnce }, worker)]);
	for (const [result, attempts] of secondAttempts) Object.assign(result, await afterSecondAttempts(result, attempts));
	const total = results.reduce(
		(sum, { passed, failed, skipped }) => ({
			passed: sum.passed + passed,
			failed: sum.failed + failed,
			skipped: sum.skipped + skipped,
		}),
		{ passed: 0, failed: 0, skipped: 0 },
	);
	const { idleMs, usedMs } = processorTime();
	const [idleS, usedS] = [idleMs - processorTimeBefore.idleMs, usedMs - processorTimeBefore.usedMs].map((ms) =>
		Math.round(ms / 1000),
	);
	say(`\nprocessors of this machine: ${usedS} s in use, ${idleS} s idle`);
	say(
		`${seconds(started)}; logs in ${resolve(logs)}${open > 0 ? `; ${open} recorded cases above the floors are still open` : ""}`,
	);
	say(`${total.passed} passed, ${total.failed} failed${total.skipped > 0 ? `, ${total.skipped} skipped` : ""}`);
	process.exitCode = total.failed === 0 && total.passed > 0 ? 0 : 1;
}

await main();
