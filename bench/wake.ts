import { connect, type Socket } from "node:net";
import { type Agent, exchange } from "./agents.ts";
import { cpuMs } from "./process-figures.ts";

/** Milliseconds since the PUT that wakes the queries was sent. */
export interface Wake {
	readonly putAnsweredMs: number;
	readonly firstMs: number;
	readonly lastMs: number;
	/** CPU time that the server used until then. */
	readonly cpuMs: number;
}

/**
 * Opens `count` connections that each run a blocking query on the same key, then writes that key. Uses raw sockets,
 * because this program shares the CPUs with the server, and an HTTP client that needs 50 µs per response would dominate
 * the result. With `isStream`, the clients wait for the next event of a stream instead.
 */
export async function wake(
	{ host, process: { pid } }: Pick<Agent, "host" | "process">,
	count: number,
	{ isStream = false } = {},
): Promise<Wake> {
	const path = "/v1/kv/bench-wake";
	await exchange(host, "PUT", path, `before ${process.hrtime.bigint()}`);
	const { index } = await exchange(host, "GET", path);
	const search = isStream ? "stream" : `index=${index}&wait=120s`;
	const question = Buffer.from(`GET ${path}?${search} HTTP/1.1\r\nHost: ${host}:8500\r\n\r\n`);
	const sockets: Socket[] = [];

	try {
		for (let at = 0; at < count; at += 250) {
			const some = Array.from({ length: Math.min(250, count - at) }, () => connected(host));
			sockets.push(...(await Promise.all(some)));
			if (isStream) await Promise.all(sockets.slice(at).map((socket) => firstEvent(socket, question)));
		}
		const writer = await connected(host);
		sockets.push(writer);
		const answered: number[] = [];
		const all = new Promise<void>((resolve, reject) => {
			for (const socket of sockets.slice(0, count)) {
				socket.once("data", (chunk: Buffer) => {
					answered.push(performance.now());
					const isRight = isStream ? chunk.includes("event: snapshot") : chunk.toString("latin1", 9, 12) === "200";
					if (!isRight) reject(new Error(`woken with ${chunk.toString("latin1")}`));
					if (answered.length === count) resolve();
				});
				socket.once("close", () => reject(new Error("a blocking query was cut off")));
				if (!isStream) socket.write(question);
			}
		});
		// A response to a later request does not prove that the earlier requests are already blocked, so wait instead. Both
		// servers need much less time than this.
		await new Promise((resolve) => setTimeout(resolve, 1_500));
		if (answered.length > 0)
			throw new Error(`${answered.length} blocking queries were answered before anything changed`);
		const put = new Promise<number>((resolve) => writer.once("data", () => resolve(performance.now())));
		const cpuBeforeMs = cpuMs(pid);
		const sentMs = performance.now();
		writer.write(`PUT ${path} HTTP/1.1\r\nHost: ${host}:8500\r\nContent-Length: 5\r\n\r\nafter`);
		await all;
		const firstMs = (answered[0] ?? Number.NaN) - sentMs;
		const lastMs = (answered.at(-1) ?? Number.NaN) - sentMs;
		return { putAnsweredMs: (await put) - sentMs, firstMs, lastMs, cpuMs: cpuMs(pid) - cpuBeforeMs };
	} finally {
		for (const socket of sockets) {
			socket.removeAllListeners();
			socket.on("error", () => undefined);
			socket.destroy();
		}
	}
}

function firstEvent(socket: Socket, question: Buffer): Promise<void> {
	return new Promise((resolve, reject) => {
		let text = "";
		socket.once("close", () => reject(new Error(`a stream ended with ${text}`)));
		socket.on("data", function read(chunk: Buffer) {
			text += chunk.toString("latin1");
			if (!text.includes("event: snapshot") || !text.endsWith("\n\n\r\n")) return;
			socket.off("data", read);
			resolve();
		});
		socket.write(question);
	});
}

function connected(host: string): Promise<Socket> {
	return new Promise((resolve, reject) => {
		const socket = connect({ host, port: 8500, noDelay: true }, () => resolve(socket));
		socket.once("error", reject);
	});
}
