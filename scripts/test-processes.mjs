// Starts and ends the commands and agents of the test suite's steps.
import { spawn } from "node:child_process";
import { createWriteStream } from "node:fs";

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
export function run(command, log, environment = {}, { keepsGroup = false } = {}) {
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

/** Returns the body at `url`, or an empty text. Uses curl, so that it also works inside a network namespace. */
export function get(url, wrap, token = "") {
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
export async function startProgram(command, log, environment, ready) {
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
 * Starts a new agent and waits until it has a leader and its own node is in the catalog. Without a token, no client sees the node of an
 * agent with access control (`isHidden`).
 */
export function startAgent(agent, log, environment, wrap) {
	const base = `http://${agent.host}:8500/v1`;
	return startProgram(wrap(agent.command), log, environment, async () => {
		const leader = await get(`${base}/status/leader`, wrap);
		if (leader.length <= 4 || agent.isHidden) return leader.length > 4;
		return (await get(`${base}/health/service/consul?passing`, wrap, agent.token)).length > 10;
	});
}

/** Like `startAgent`, for the agent of the second datacenter. Waits until the first agent knows it. */
export function startSecondAgent({ agent, secondAgent }, log, environment, wrap) {
	return startProgram(wrap(secondAgent.command), log, environment, async () => {
		const leader = await get(`http://${secondAgent.host}:8500/v1/status/leader`, wrap);
		const services = await get(`http://${agent.host}:8500/v1/health/service/consul?passing&dc=dc2`, wrap);
		return leader.length > 4 && services.length > 10;
	});
}
