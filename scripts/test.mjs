// Runs the lanes of the test suite, three at a time because they often wait, and adds up the results. A lane is a list of steps,
// and a step is a command whose output contains the number of passed tests. A replay of recorded behaviour fails if fewer cases
// pass than test/floors.json requires. If more pass, this is printed, so that the number can be raised in the same commit.
import { spawn } from "node:child_process";
import { createWriteStream, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { cpus, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterSecondAttempts, filesToRepeat } from "./second-attempts.mjs";

const ci = Boolean(process.env.CI);

/**
 * Node parses these certificates at every start, which takes two to three times as long as the rest of its start. The tests start
 * thousands of programs, and only npm needs the certificates (lane `package`).
 */
const certificatesOfNpm = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS };
delete process.env.NODE_EXTRA_CA_CERTS;

/** CI has two cores, but no lane uses one all the time. */
const lanesAtOnce = Number(process.env.DISCO_LANES ?? 3);
const floors = JSON.parse(readFileSync("test/floors.json", "utf8"));
const logs = mkdtempSync(join(tmpdir(), "disco-test-"));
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

const recorded = "test/conformance";
const scenarios = (suite) =>
	readdirSync(`${recorded}/${suite}/scenarios`)
		.sort()
		.map((name) => `${recorded}/${suite}/scenarios/${name}`);
// Only the reporter `verbose` prints second attempts.
const vitest = (project) => [
	"node_modules/.bin/vitest",
	"run",
	"--project",
	project,
	"--reporter",
	project === "sim" ? "default" : "verbose",
];
const program = (name) => `node dist/disco${name}.js`;

/**
 * Gives a command processor time before the others: the lane with Docker, which takes longest and whose containers inherit this from their
 * engine, recorded cases that wait for a fixed time, and the soak, whose servers would otherwise lose their leader all the time.
 */
const first = ["nice", "-n", "-5"];

/** Starts a new agent for one replay on its own loopback address, so that it can use the usual ports. */
const disco = (host, extra = []) => ({
	host,
	command: [
		process.execPath,
		"dist/disco.js",
		"agent",
		"-dev",
		"-bind",
		host,
		"-client",
		host,
		"-log-level=warn",
		...extra,
	],
});
const consul = (host, extra = []) => ({
	host,
	command: ["consul", "agent", "-dev", "-bind", host, "-client", host, "-log-level=warn", ...extra],
});

/** The management token of the replay with access control. */
const token = "2b778dd9-f5f1-6f29-b4b4-9a5fa948757a";

/** An agent with access control that denies by default. Unlike the agents above, it is not in dev mode, and has front threads. */
const guarded = (host, name, tokens) => ({
	host,
	folder: join(logs, name),
	command: [
		process.execPath,
		"dist/disco.js",
		"agent",
		"-server",
		"-bootstrap",
		"-datacenter=dc1",
		`-data-dir=${join(logs, name)}`,
		"-bind",
		host,
		"-client",
		host,
		"-log-level=warn",
		"-compat",
		"-enable-script-checks",
		"-encrypt=pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=",
		"-hcl",
		`acl { enabled = true, default_policy = "deny", enable_token_persistence = true, tokens { ${tokens} } }`,
		"-hcl",
		"performance { front_threads = 2 }",
	],
});

const replay = (suite, name, args) => ["node", `${recorded}/${suite}/${name}`, ...args];

/** Replays the recorded HTTP API in dev mode. */
const replayHttp = (host, name, frontThreads) => ({
	name: `replay http (${name})`,
	floor: "http",
	agent: disco(host, [
		"-compat",
		"-enable-script-checks",
		"-hcl",
		`telemetry { prometheus_retention_time = "60s" } performance { front_threads = ${frontThreads} }`,
	]),
	command: replay("http", "replay.mjs", [
		"--base",
		`http://${host}:8500`,
		// Run one scenario at a time, because `block-kv-missing` fails in parallel with other writes, also with the real Consul.
		"--no-slow",
		...scenarios("http"),
	]),
});

/** Replays the recorded DNS answers. */
const replayDns = (frontThreads) => ({
	name: `replay dns (front threads: ${frontThreads})`,
	floor: "dns",
	command: replay("dns", "replay.mjs", [
		"--agent",
		`${program("")} agent -dev -config-file {config} -hcl performance{front_threads=${frontThreads}}`,
		...scenarios("dns"),
	]),
});

/**
 * The steps of each lane: name, command, and maybe its environment. A replay has a `floor` (its key in floors.json) and the `agent`
 * that it needs, and maybe a `secondAgent`, which joins the first one from the datacenter dc2.
 */
const lanes = {
	lint: [{ name: "lint", command: ["bash", "scripts/lint.sh"] }],
	package: [{ name: "package", command: ["bash", "scripts/package-check.sh"], environment: certificatesOfNpm }],
	unit: [{ name: "unit", command: vitest("unit"), vitest: true }],
	sim: [{ name: "sim", command: vitest("sim"), vitest: true }],
	e2e: [{ name: "e2e", command: [...vitest("e2e"), "--retry=0"], vitest: true, repeatsFiles: true }],
	http: [
		replayHttp("127.21.0.1", "dev", 0),
		// The answers have to be the same with front threads.
		...(process.env.DISCO_LONG === undefined
			? []
			: [replayHttp("127.21.0.4", "dev, 1 front thread", 1), replayHttp("127.21.0.5", "dev, 4 front threads", 4)]),
		{
			name: "replay http (acl)",
			floor: "http, acl",
			agent: { ...guarded("127.21.0.2", "acl", `initial_management = "${token}", agent = "${token}"`), token },
			command: replay("http", "replay.mjs", [
				"--base",
				"http://127.21.0.2:8500",
				"--token",
				token,
				...scenarios("http"),
			]),
		},
		{
			name: "replay http (bootstrap)",
			floor: "http, bootstrap",
			agent: { ...guarded("127.21.0.3", "bootstrap", ""), isHidden: true },
			command: replay("http", "replay.mjs", [
				"--base",
				"http://127.21.0.3:8500",
				"--profile",
				"bootstrap",
				...scenarios("http"),
			]),
		},
	],
	dns: [replayDns(0), ...(process.env.DISCO_LONG === undefined ? [] : [replayDns(1), replayDns(4)])],
	cli: [
		{
			name: "replay cli",
			floor: "cli",
			command: [
				...first,
				...replay("cli", "run.mjs", [
					"--bin",
					"node dist/disco.js",
					...readdirSync(`${recorded}/cli/cases`)
						.sort()
						.map((name) => `${recorded}/cli/cases/${name}`),
				]),
			],
		},
	],
	"go-client": [
		{
			name: "tests of Consul's Go client",
			floor: "go-client",
			command: ["node", "test/go-client/run.mjs", "1.34.5"],
		},
	],
	template: [
		{
			name: "replay template/gotext",
			floor: "template/gotext",
			command: replay("template", "replay.mjs", [
				"gotext",
				"--engine",
				"node dist/gotext-engine.js",
				"--errors",
				"full",
			]),
		},
		...["functions", "runner", "handlebars"].map((part, number) => ({
			name: `replay template/${part}`,
			floor: `template/${part}`,
			agent: consul(`127.22.0.${number + 1}`),
			command: replay("template", "replay.mjs", [
				part,
				"--bin",
				`${program("-template")} -compat`,
				"--http",
				`http://127.22.0.${number + 1}:8500`,
			]),
		})),
		...["functions", "handlebars"].map((part, number) => {
			const [host, otherHost] = [`127.22.0.${2 * number + 4}`, `127.22.0.${2 * number + 5}`];
			return {
				name: `replay template/${part}, two datacenters of disco`,
				floor: `template/${part}, two datacenters`,
				agent: disco(host),
				secondAgent: disco(otherHost, ["-datacenter", "dc2", "-retry-join-wan", host]),
				command: replay("template", "replay.mjs", [
					part,
					"--dc2",
					"--bin",
					`${program("-template")} -compat`,
					"--http",
					`http://${host}:8500`,
				]),
			};
		}),
	],
	env: [
		{
			name: "replay envconsul",
			floor: "envconsul",
			agent: consul("127.23.0.1"),
			command: replay("envconsul", "replay.mjs", [
				"--bin",
				`${program("-env")} -compat`,
				"--http",
				"http://127.23.0.1:8500",
			]),
		},
		{
			name: "replay envconsul on disco",
			floor: "envconsul on disco",
			agent: disco("127.23.0.2"),
			command: replay("envconsul", "replay.mjs", [
				"--bin",
				`${program("-env")} -compat`,
				"--http",
				"http://127.23.0.2:8500",
			]),
		},
	],
	docker: [{ name: "docker", docker: true }],
	soak: [{ name: "soak", command: [...first, "bash", "scripts/soak.sh", "2m", "--load", "0.3", "--seed", "24"] }],
};

const longest = ["docker", "e2e"];

const results = [];
/** The results of failed steps, each with the functions that repeat it. */
const secondAttempts = new Map();
let open = 0;

/** Leaders of the process groups of running steps. The processes that a step leaves behind end together with it. */
const groups = new Set();
function endGroup(pid) {
	groups.delete(pid);
	try {
		process.kill(-pid, "SIGKILL");
	} catch (error) {
		if (error.code !== "ESRCH") throw error;
	}
}
for (const signal of ["SIGINT", "SIGTERM"]) {
	process.on(signal, () => {
		for (const pid of groups) endGroup(pid);
		process.exit(130);
	});
}

/** Runs a command with its output in a log file, and resolves with its exit code. */
function run(command, log, environment = {}, { keepsGroup = false } = {}) {
	return new Promise((done) => {
		const child = spawn(command[0], command.slice(1), {
			stdio: ["ignore", "pipe", "pipe"],
			env: { ...process.env, DISCO_COMPAT: undefined, NO_COLOR: "1", ...environment },
			detached: true,
		});
		if (child.pid !== undefined) groups.add(child.pid);
		const file = createWriteStream(log, { flags: "a" });
		child.stdout.pipe(file, { end: false });
		child.stderr.pipe(file, { end: false });
		child.on("error", (error) => {
			file.end(`cannot start ${command[0]}: ${error.message}\n`, () => done(127));
		});
		// Wait for the end of the process, not of its output, because processes that it left behind can keep the output open.
		child.on("exit", (code, signal) => {
			if (keepsGroup) groups.delete(child.pid);
			else endGroup(child.pid);
			const how = signal === null ? `exit status ${code}` : `ended by ${signal}`;
			child.on("close", () => file.end(code === 0 ? "" : `${command[0]}: ${how}\n`, () => done(code ?? 1)));
		});
	});
}

const textOf = (log) => (existsSync(log) ? readFileSync(log, "utf8") : "");

/** Reads `N passed, N failed[, N skipped]`, the last line of the replays and of lint.sh. */
function plainCounts(text) {
	const lines = [...text.matchAll(/(\d+) passed, (\d+) failed(?:, (\d+) skipped)?/g)];
	const last = lines.at(-1);
	return last && { passed: Number(last[1]), failed: Number(last[2]), skipped: Number(last[3] ?? 0) };
}

/** Reads vitest's `Tests  1 failed | 41 passed | 2 skipped (44)`. A file that cannot be loaded counts as one failure. */
function vitestCounts(text) {
	const count = (line, word) => Number(new RegExp(`(\\d+) ${word}`).exec(line)?.[1] ?? 0);
	const tests = /^\s*Tests\s+(.*)$/m.exec(text)?.[1];
	const files = /^\s*Test Files\s+(.*)$/m.exec(text)?.[1] ?? "";
	if (tests === undefined) return undefined;
	const failed = count(tests, "failed");
	return {
		passed: count(tests, "passed"),
		failed: failed === 0 ? count(files, "failed") : failed,
		skipped: count(tests, "skipped"),
	};
}

/** Returns the body at `url`, or an empty text. Uses curl, so that it also works inside a network namespace. */
function get(url, wrap, token = "") {
	return new Promise((done) => {
		const [program, ...args] = wrap(["curl", "-sf", "--max-time", "2", "-H", `X-Consul-Token: ${token}`, url]);
		const child = spawn(program, args, { stdio: ["ignore", "pipe", "ignore"] });
		let text = "";
		child.stdout.on("data", (chunk) => {
			text += chunk;
		});
		child.on("error", () => done(""));
		child.on("close", () => done(text));
	});
}

/** Starts a program for the duration of a step and waits up to 30 s until `ready` returns true. Returns a function that stops it. */
async function startProgram(command, log, environment, ready) {
	const file = createWriteStream(log, { flags: "a" });
	const child = spawn(command[0], command.slice(1), {
		stdio: ["ignore", "pipe", "pipe"],
		env: { ...process.env, ...environment },
	});
	child.stdout.pipe(file, { end: false });
	child.stderr.pipe(file, { end: false });
	let over = false;
	const ended = new Promise((done) => {
		child.on("close", done);
		child.on("error", done);
	}).then(() => {
		over = true;
	});
	const deadline = Date.now() + 30_000;
	while (!over && Date.now() < deadline && !(await ready())) await new Promise((tick) => setTimeout(tick, 100));
	return async () => {
		const killer = setTimeout(() => child.kill("SIGKILL"), 10_000);
		child.kill("SIGINT");
		if (!over) await ended;
		clearTimeout(killer);
	};
}

/**
 * Starts a new agent and waits until it has a leader and its own node is in the catalog. Without a token, nobody can see the node of an
 * agent with access control (`isHidden`).
 */
function startAgent(agent, log, environment, wrap) {
	const base = `http://${agent.host}:8500/v1`;
	return startProgram(wrap(agent.command), log, environment, async () => {
		const leader = await get(`${base}/status/leader`, wrap);
		if (leader.length <= 4 || agent.isHidden) return leader.length > 4;
		return (await get(`${base}/health/service/consul?passing`, wrap, agent.token)).length > 10;
	});
}

/** Like `startAgent`, for the agent of the second datacenter. Waits until the first agent knows it. */
function startSecondAgent({ agent, secondAgent }, log, environment, wrap) {
	return startProgram(wrap(secondAgent.command), log, environment, async () => {
		const leader = await get(`http://${secondAgent.host}:8500/v1/status/leader`, wrap);
		const services = await get(`http://${agent.host}:8500/v1/health/service/consul?passing&dc=dc2`, wrap);
		return leader.length > 4 && services.length > 10;
	});
}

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
	const start = [...first, "bash", "scripts/docker-engine.sh", "start", folder, String(number)];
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

/** Creates the base images without a registry and our images, and runs the tests that need Docker. */
async function testWithDocker(inside, environment, log) {
	const startedMs = Date.now();
	const images = [
		["bash", "scripts/docker-images.sh"],
		["bash", "scripts/image.sh"],
	];
	for (const command of images) {
		const code = await run([...first, ...command], log, { ...environment, SKIP_BUILD: "1", DOCKER_BUILDKIT: "0" });
		if (code !== 0) {
			record({ name: command[1] }, { passed: 0, failed: 1, skipped: 0 }, log, code);
			say(`FAIL  ${command[1]}\n${textOf(log)}`);
			return;
		}
	}
	record({ name: "docker engine and images" }, { passed: 2, failed: 0, skipped: 0 }, log, 0);
	say(`ok    docker engine and images without a registry: 2 passed, 0 failed, ${seconds(startedMs)}`);
	await runStep({ name: "docker", command: vitest("docker"), vitest: true }, inside, environment);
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
