import { spawn } from "node:child_process";
import { json } from "node:stream/consumers";
import { expect } from "vitest";
import { eventually, outcome } from "../support/programs.ts";
import type { EdgeMachine } from "./edge-machine.ts";

/** Echoes what it receives, including over WebSockets. */
const echoServer = `require("http")
	.createServer({ keepAliveTimeout: 600000 }, (request, answer) => request.method === "GET" ? answer.end("echo") : request.pipe(answer))
	.on("upgrade", ({ headers }, socket) => {
		const accept = require("crypto").hash("sha1", headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11", "base64");
		socket.write("HTTP/1.1 101 OK\\r\\nConnection: Upgrade\\r\\nUpgrade: websocket\\r\\nSec-WebSocket-Accept: " + accept + "\\r\\n\\r\\n");
		socket.on("error", () => socket.destroy()).pipe(socket);
	}).listen(5000)`;

/** Starts the container `echo`. Its check runs so rarely that a new agent must take over the last result. */
export async function runEcho(machine: EdgeMachine, host: string, ...options: readonly string[]): Promise<void> {
	const labels = [`ROUTE=${host}`, `NAME=${host.split(".")[0]}`, "CHECK_HTTP=/", "CHECK_INTERVAL=1h"];
	const variables = labels.flatMap((label) => ["-e", `SERVICE_5000_${label}`]);
	await machine.docker(
		"run",
		"-d",
		"--name",
		"echo",
		...variables,
		...options,
		"disco-demo-api",
		"node",
		"-e",
		echoServer,
	);
}

/** Visits all hosts at all addresses during `work`, and expects that no request fails. */
export async function withoutFailedRequest(
	machine: EdgeMachine,
	{ addresses, hosts }: Readonly<Record<"addresses" | "hosts", readonly string[]>>,
	work: () => Promise<void>,
): Promise<void> {
	const command = machine.command(process.execPath, "test/docker/edge-visitors.mjs", addresses.join(), hosts.join());
	const visitors = spawn(...command, { stdio: ["pipe", "pipe", "inherit"] });
	const [printed] = await Promise.all([json(visitors.stdout), work().finally(() => visitors.stdin.end())]);
	const { failures, declined, ...answered } = printed as Readonly<Record<string, unknown>>;
	console.info("answered:", answered, "declined with GOAWAY and repeated:", declined);
	expect(failures).toEqual([]);
	expect(Object.values(answered)).not.toContain(0);
}

/** Waits until a container's log contains `text` `count` times. */
export async function waitForLog(machine: EdgeMachine, container: string, text: string, count = 1): Promise<void> {
	const log = async () => (await outcome(...machine.command("docker", "logs", container))).stderr;
	await eventually(`${container} logs "${text}"`, async () => (await log()).split(text).length > count, 90_000);
}

/** Follows docs/operate/upgrade.md. */
export async function upgrade(machine: EdgeMachine): Promise<void> {
	await machine.docker("rename", "disco", "disco-old");
	await machine.start();
	await waitForLog(machine, "disco-old", "can be removed");
	await machine.docker("stop", "disco-old");
	await machine.docker("rm", "disco-old");
}
