import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, createClient } from "../../client/index.ts";
import { workerPorts } from "../support/addresses.ts";
import { type AgentProcess, launchAgent, program } from "../support/agent-process.ts";
import { background } from "../support/programs.ts";

export { program };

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

export type TestProgram = Pick<AgentProcess, "child" | "output" | "ended">;

/** Starts a command other than `disco agent`. `inside` is a command prefix, such as `env`, that execs it. */
export function start(
	args: readonly string[],
	options: { readonly cwd?: string; readonly inside?: readonly string[] } = {},
): TestProgram {
	const [command = "", ...rest] = [...(options.inside ?? []), process.execPath, program, ...args];
	const { child, output, exited } = background(command, rest, options);
	return { child, output, ended: exited.then(({ code, signal }) => signal ?? code ?? -1) };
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
	const ports = [`-http-port=${httpPort}`, `-dns-port=${dnsPort}`];
	const args = [...mode, ...ports, "-node=n1", "-log-level=warn", ...(options.args ?? [])];

	const httpAddress = `${host}:${httpPort}`;
	const client = createClient({ address: httpAddress });
	const started = launchAgent(args, { ...options, host, client });
	await started.ready(`a leader at ${httpAddress}`, async () => (await client.status.leader()) !== "");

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
