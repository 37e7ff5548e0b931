import { readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

interface Recorded {
	readonly event: Readonly<Record<string, unknown>>;
	readonly inspect: readonly { readonly Id: string }[];
	readonly list: readonly unknown[];
}

/**
 * Sample API responses for two containers, serialized with Docker Engine's own types. `dns` publishes port 53 over TCP,
 * UDP and SCTP, and `api` has port 80 on the network `front`.
 */
const recorded = JSON.parse(readFileSync(new URL("./engine-1.52.json", import.meta.url), "utf8")) as Recorded;

/** A simulated Docker Engine that serves API version 1.52 over a real socket. */
interface RecordedEngine {
	readonly socketPath: string;
	/** While true, the engine accepts connections but never responds. */
	hanging: boolean;
	/** Sends a line to all clients that follow events. */
	emit(line: string): void;
	/** A sample event, which tests can modify and pass to `emit`. */
	readonly event: Recorded["event"];
	close(): Promise<void>;
}

export async function recordedEngine(): Promise<RecordedEngine> {
	const dir = await mkdtemp(join(tmpdir(), "disco-engine-"));
	const followers = new Set<ServerResponse>();

	const server = createServer((request, response) => {
		if (engine.hanging) return;
		const { pathname } = new URL(request.url ?? "/", "http://engine");
		response.setHeader("Api-Version", "1.52");
		const json = (value: unknown) => response.setHeader("content-type", "application/json").end(JSON.stringify(value));

		if (pathname === "/_ping") response.end("OK");
		else if (pathname === "/containers/json") json(recorded.list);
		else if (pathname === "/events") {
			response.writeHead(200, { "content-type": "application/x-ndjson" }).flushHeaders();
			followers.add(response);
		} else {
			const container = recorded.inspect.find(({ Id }) => pathname === `/containers/${Id}/json`);
			if (container === undefined) response.writeHead(404).end('{"message":"No such container"}');
			else json(container);
		}
	});

	const engine: RecordedEngine = {
		socketPath: join(dir, "docker.sock"),
		hanging: false,
		event: recorded.event,
		emit(line) {
			for (const follower of followers) follower.write(`${line}\n`);
		},
		async close() {
			server.closeAllConnections();
			await new Promise((resolve) => server.close(resolve));
			await rm(dir, { recursive: true });
		},
	};

	await new Promise<void>((resolve) => server.listen(engine.socketPath, resolve));
	return engine;
}
