import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type Client, createClient } from "../../client/index.ts";
import { workerPorts } from "../support/addresses.ts";
import { whileRunning } from "../support/programs.ts";

/** The built program. */
export const program = resolve("dist/disco.js");

export function temporaryDir(): string {
	return mkdtempSync(join(tmpdir(), "disco-agent-test-"));
}

let portCount = 0;

/** Returns a free TCP port that no other running test uses. */
export async function freePort(host: string): Promise<number> {
	for (let tried = 0; tried < workerPorts.count; tried++) {
		const port = workerPorts.first + (portCount++ % workerPorts.count);
		const server = createServer().listen(port, host);
		try {
			await once(server, "listening");
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") continue;
			throw error;
		}
		await once(server.close(), "close");
		return port;
	}
	throw new Error(`no port of ${host} is free`);
}

export interface TestProgram {
	readonly child: ChildProcess;
	/** Returns the output of both streams so far. */
	output(): string;
	/** Resolves with the exit code or the name of the signal. */
	readonly ended: Promise<number | string>;
}

/**
 * Starts the program. `inside` is a command prefix, such as `nsenter`, that execs it elsewhere. `build` selects a build
 * other than this checkout's.
 */
export function start(
	args: readonly string[],
	options: { readonly cwd?: string; readonly inside?: readonly string[]; readonly build?: string } = {},
): TestProgram {
	const words = [...(options.inside ?? []), process.execPath, options.build ?? program, ...args];
	const [command = "", ...rest] = words;
	const child = spawn(command, rest, {
		stdio: ["ignore", "pipe", "pipe"],
		...(options.cwd === undefined ? {} : { cwd: options.cwd }),
	});
	let text = "";
	for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (text += chunk.toString()));
	const ended = new Promise<number | string>((done) => {
		child.on("close", (code, signal) => done(signal ?? code ?? -1));
	});
	return { child, output: () => text, ended };
}

export interface TestAgent extends TestProgram {
	readonly client: Client;
	readonly httpAddress: string;
	readonly host: string;
	readonly dnsPort: number;
	kill(signal: NodeJS.Signals): Promise<void>;
}

/**
 * Starts an agent and waits for its API. The agent is a server that stores its data in `dir`, or in memory if `dir` is
 * omitted.
 */
export async function startAgent(
	host: string,
	options: {
		readonly dir?: string;
		readonly httpPort?: number;
		readonly args?: readonly string[];
		readonly inside?: readonly string[];
	} = {},
): Promise<TestAgent> {
	const httpPort = options.httpPort ?? (await freePort(host));
	const dnsPort = await freePort(host);
	const mode = options.dir === undefined ? ["-dev"] : ["-server", "-bootstrap", "-data-dir", options.dir];
	const words = [
		"agent",
		...mode,
		`-bind=${host}`,
		`-client=${host}`,
		`-http-port=${httpPort}`,
		`-dns-port=${dnsPort}`,
		"-node=n1",
		"-log-level=warn",
		...(options.args ?? []),
	];
	const started = start(words, options.inside === undefined ? {} : { inside: options.inside });
	const httpAddress = `${host}:${httpPort}`;
	const client = createClient({ address: httpAddress });

	await whileRunning([started], `a leader at ${httpAddress}`, async () => (await client.status.leader()) !== "");
	return {
		...started,
		client,
		httpAddress,
		host,
		dnsPort,
		async kill(signal) {
			client.close();
			started.child.kill(signal);
			await started.ended;
		},
	};
}
