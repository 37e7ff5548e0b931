import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Command } from "../command.ts";

/** A response with an error status. */
export class Failure {
	readonly status: number;
	readonly text: string;

	constructor(status: number, text = "") {
		this.status = status;
		this.text = text;
	}
}

/**
 * Responses by `METHOD /path`: a `Failure`, a buffer, a body for JSON, or a function that returns one of these. Other
 * reads get status 404, and other writes succeed.
 */
export type Script = Readonly<Record<string, unknown>>;

/** Returns a response that changes with each request. The last one is repeated. */
export const inTurn =
	(...replies: unknown[]) =>
	() =>
		replies.length > 1 ? replies.shift() : replies[0];

/**
 * Runs one command against a server that follows a script, which is much cheaper than `openTerminal`. `result` is the
 * exit code, or the code of the thrown error. `writes` has each request that is not a read, as `METHOD /path?query`.
 */
export async function runScripted(
	command: Command,
	args: readonly string[],
	script: Script,
	{ env = {}, input = "" } = {},
) {
	const writes: string[] = [];
	const bodies: Buffer[] = [];
	async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
		const { method, url = "" } = request;
		const name = `${method} ${decodeURIComponent(url)}`;
		if (method !== "GET") {
			writes.push(name);
			bodies.push(await buffer(request));
		}

		const planned = script[name] ?? script[name.replace(/\?.*/, "")] ?? (method === "GET" ? new Failure(404) : true);
		const reply: unknown = typeof planned === "function" ? planned() : planned;
		// Without a header of the agent's, the client would take a 404 for that of a proxy.
		response.setHeader("X-Consul-Default-ACL-Policy", "allow");
		if (reply instanceof Failure) response.writeHead(reply.status).end(reply.text);
		else response.end(Buffer.isBuffer(reply) ? reply : JSON.stringify(reply));
	}

	const server = createServer((request, response) => void respond(request, response));
	await once(server.listen(0, "127.0.0.1"), "listening");

	const output = { stdout: "", stderr: "" };
	const print = (stream: keyof typeof output) => (text: string | Uint8Array) => {
		output[stream] += Buffer.from(text).toString();
	};
	// With a token, the command does not read the user's profile.
	const agent = { CONSUL_HTTP_ADDR: `127.0.0.1:${(server.address() as AddressInfo).port}`, CONSUL_HTTP_TOKEN: "test" };
	const io = { stdout: print("stdout"), stderr: print("stderr"), stdin: async () => Buffer.from(input) };

	const result = await command.run(args, { ...io, env: { ...agent, ...env } }, "disco").catch((error: unknown) => {
		io.stderr(errorMessage(error));
		return errorCode(error);
	});
	server.close().closeAllConnections();
	return { result, writes, bodies, ...output };
}
