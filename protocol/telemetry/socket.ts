import { once } from "node:events";
import { rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { MetricFamily } from "../../lib/metrics/family.ts";

// The programs inside the disco-edge image pass their metrics to its main process through Unix sockets, because those
// need no token, no leader and no open port.

const timeoutMs = 4_000;
const charactersMax = 32 * 1024 * 1024;

/** Returns the path of a program's metrics socket. `prefix` is the value of `DISCO_METRICS_SOCKETS`. */
export function metricsSocketPath(prefix: string, program: string): string {
	return `${prefix}${program}.sock`;
}

/**
 * Listens on a Unix socket, and sends the metrics as JSON to each client that connects. Returns a function that stops
 * the server. Errors are only logged, so that the program keeps running.
 */
export async function serveMetricsOnSocket(
	path: string,
	families: () => readonly MetricFamily[],
	logger: Pick<Logger, "error">,
): Promise<() => void> {
	const log = (error: unknown) => logger.error(`failed to serve metrics at ${path}: ${errorMessage(error)}`);

	const server = createServer((socket) => {
		socket.on("error", () => socket.destroy());
		try {
			socket.end(JSON.stringify(families()));
		} catch (error) {
			socket.destroy();
			log(error);
		}
	});

	try {
		rmSync(path, { force: true });
		await once(server.listen(path).unref(), "listening");
	} catch (error) {
		log(error);
	}

	server.on("error", log);
	return () => void server.close();
}

/** Reads a program's metrics from the socket that `serveMetricsOnSocket` listens on. */
export async function readMetrics(path: string): Promise<readonly MetricFamily[]> {
	const socket = connect({ path, signal: AbortSignal.timeout(timeoutMs) }).setEncoding("utf8");
	let text = "";
	for await (const part of socket as AsyncIterable<string>) {
		text += part;
		if (text.length > charactersMax) throw new Error("the metrics are larger than 32 MiB");
	}

	// JSON has no NaN, so it arrives as null and is converted back here.
	return JSON.parse(text, (_key, value: unknown) => value ?? Number.NaN) as MetricFamily[];
}
