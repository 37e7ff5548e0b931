import { once } from "node:events";
import { Agent, createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { pipeline, Readable } from "node:stream";
import { expect, it } from "vitest";
import { Engine } from "./engine.ts";

it("rejects a response that never ends, and names the limit", async ({ onTestFinished }) => {
	const chunk = Buffer.alloc(1024 * 1024);
	const server = createServer((_request, response) => {
		const endless = new Readable({ read: () => void endless.push(chunk) });
		pipeline(endless, response, () => undefined);
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	onTestFinished(() => void server.close());

	const connections = new Agent();
	connections.createConnection = () => connect((server.address() as AddressInfo).port, "127.0.0.1");

	await expect(new Engine(connections, "shop").download("id", "/file")).rejects.toThrow(/^shop: .* than 64 MiB$/);
});

it("fails if the connection closes in the middle of a response", async ({ onTestFinished }) => {
	const server = createServer((request, response) => {
		response.writeHead(200, { "Content-Length": 99 }).write("{", () => request.socket.end());
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	onTestFinished(() => void server.close());

	const connections = new Agent();
	connections.createConnection = () => connect((server.address() as AddressInfo).port, "127.0.0.1");

	await expect(new Engine(connections, "shop").image("web")).rejects.toThrow("cannot reach shop");
});
