import { rmSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { errorCode, errorMessage } from "../lib/errors.ts";
import type { HaproxyClient } from "../lib/haproxy/index.ts";
import { nodeClock } from "../lib/node/index.ts";
import { agentAddress } from "./child.ts";
import { HeldChecks } from "./held-checks.ts";
import type { Probe } from "./supervisor.ts";

/** The timeout of each probe. It must be shorter than the time for which health-check.sh waits without any output. */
const timeoutMs = 2_500;

/**
 * Serves Docker's health check on a Unix socket. It replies to each connection with `ok`, or with one line per problem.
 * While a check is held open (see `HeldChecks`), it sends dots to show that it is alive. The client is health-check.sh.
 */
export function serveHealth(path: string, probes: () => readonly Probe[], log: (line: string) => void): Server {
	const checks = new HeldChecks(async () => {
		const results = await Promise.all(probes().map((probe) => probe().catch(errorMessage)));
		return results.filter((problem) => problem !== undefined).join("\n");
	}, nodeClock);

	rmSync(path, { force: true });
	return createServer((socket) => {
		const disconnected = new AbortController();
		socket.on("error", () => socket.destroy()).on("close", () => disconnected.abort());

		const client = { signal: disconnected.signal, keepAlive: () => void socket.write(".") };
		void checks.run(client).then((problems) => socket.end(`${problems || "ok"}\n`));
	})
		.on("error", (error) => log(`the health check will fail, because its socket cannot be opened: ${error.message}`))
		.listen(path);
}

/** Returns a probe that reports the programs in the supervisor's `failures`. */
export function exitedProgramsProbe(failures: ReadonlyMap<string, string>): Probe {
	return async () => [...failures].map(([name, reason]) => `the ${name} exited (${reason})`).join("\n") || undefined;
}

/**
 * Checks that the agent responds. Any HTTP response counts, so the request needs neither a token nor a leader. It uses
 * a raw socket, because an HTTP client would use several times as much CPU time.
 */
export function probeAgent(): Promise<string | undefined> {
	const { hostname: host, port } = new URL(`http://${agentAddress}`);

	return new Promise((resolve) => {
		const socket = connect({ host, port: Number(port), timeout: timeoutMs });
		socket.write(`GET / HTTP/1.1\r\nHost: ${agentAddress}\r\nConnection: close\r\n\r\n`);
		socket.once("data", () => resolve(undefined));
		socket.on("timeout", () => socket.destroy()).on("error", () => socket.destroy());
		socket.once("close", () => resolve(`the agent is not responding at ${agentAddress}`));
	});
}

/**
 * Checks HAProxy through its admin socket rather than its ports, because another program may be listening on those.
 * HAProxy replies on the socket only after it has opened all of its ports.
 */
export async function probeHaproxy(client: HaproxyClient, path: string): Promise<string | undefined> {
	try {
		await client.ask({ path }, "show info", timeoutMs);
		return undefined;
	} catch (error) {
		if (errorCode(error) === "HAPROXY_TIMEOUT") return "HAProxy is not responding";

		const code = errorCode((error as Error).cause);
		if (code === undefined) return "HAProxy closed its socket";
		return `HAProxy is not listening (${code}); see "disco status" or the container's log for the reason`;
	}
}
