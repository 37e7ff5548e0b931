// Process 1 of the image disco-all: runs the agent, the registrator, and disco-template with HAProxy. A program that ends is started
// again. Arguments go to the agent: `docker run ... disco-all -datacenter=home`.
//
// Only the registrator runs as root, because Docker's socket belongs to root.
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout } from "node:timers/promises";

// Without a listener, SIGUSR1 would open Node's debugger.
process.on("SIGUSR1", () => {});

const idOf = (user) => {
	const line = readFileSync("/etc/passwd", "utf8")
		.split("\n")
		.find((each) => each.startsWith(`${user}:`));
	if (line === undefined) throw new Error(`user ${user} is not in /etc/passwd`);
	const [uid, gid] = line.split(":").slice(2, 4).map(Number);
	return { uid, gid };
};
const agentAddress = "127.0.0.1:8500";
const programs = {
	agent: {
		args: [
			...[
				"disco.js",
				"agent",
				"-server",
				"-bootstrap",
				"-data-dir=/data",
				`-node=${process.env.DISCO_NODE ?? "docker"}`,
			],
			...["-bind=0.0.0.0", "-client=0.0.0.0", "-ui", ...process.argv.slice(2)],
		],
		user: idOf("disco"),
	},
	// The owner's name is fixed: a new container of this image takes over what the last one registered.
	// HAProxy serves every registered service on the public port, so only containers with a SERVICE_NAME are registered (-explicit).
	registrator: {
		args: [
			"disco-registrator.js",
			"-internal",
			"-explicit",
			"-cleanup",
			"-owner=all-in-one",
			`consul://${agentAddress}`,
		],
	},
	template: { args: ["disco-template.js", "-config", "/etc/disco/template.hcl"], user: idOf("haproxy") },
};
const firstPauseMs = 500;
const pauseMaxMs = 15_000;
/** Docker kills the container 10 s after SIGTERM. */
const patienceMs = 8_000;

const running = new Map();
let stopping = false;

function start(name, pauseMs = firstPauseMs) {
	if (stopping) return;
	const { args, user } = programs[name];
	const startedAt = performance.now();
	const child = spawn(process.execPath, [`/opt/disco/${args[0]}`, ...args.slice(1)], {
		...user,
		stdio: "inherit",
		env: { ...process.env, CONSUL_HTTP_ADDR: agentAddress },
	});
	running.set(name, child);
	child.on("error", (error) => console.error(`all-in-one: ${name} cannot be started: ${error.message}`));
	child.on("close", (code, signal) => {
		running.delete(name);
		if (stopping) return running.size === 0 ? process.exit(0) : undefined;
		const nextMs = performance.now() - startedAt > pauseMaxMs ? firstPauseMs : Math.min(pauseMs * 2, pauseMaxMs);
		console.error(
			`all-in-one: ${name} ended (${signal ?? `exit code ${code}`}); it starts again in ${nextMs / 1000} s`,
		);
		setTimeout(nextMs).then(() => start(name, nextMs));
	});
}

function stop() {
	if (stopping) return;
	stopping = true;
	if (running.size === 0) process.exit(0);
	// The registrator and HAProxy deregister while the agent still runs.
	for (const name of ["registrator", "template"]) running.get(name)?.kill("SIGTERM");
	const agent = running.get("agent");
	const others = [...running.values()].filter((child) => child !== agent);
	let left = others.length;
	const stopAgent = () => agent?.kill("SIGTERM");
	if (left === 0) stopAgent();
	for (const child of others) child.once("close", () => --left === 0 && stopAgent());
	setTimeout(patienceMs).then(() => {
		for (const child of running.values()) child.kill("SIGKILL");
	});
}

/** Resolves when the agent accepts connections, so that the other programs log no errors at the start. */
async function agentListens() {
	for (;;) {
		const socket = connect(8500, "127.0.0.1");
		const listens = await new Promise((resolve) => {
			socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
		});
		socket.destroy();
		if (listens || stopping) return;
		await setTimeout(50);
	}
}

for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, stop);
start("agent");
await agentListens();
start("registrator");
start("template");
