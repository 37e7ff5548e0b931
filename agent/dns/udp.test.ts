import { createSocket } from "node:dgram";
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { createUdpSocket } from "./udp.ts";

test("a question from a client that is not admitted is not read", async () => {
	const respond = vi.fn();
	const server = createUdpSocket("127.0.0.1", respond, () => false);
	const client = createSocket("udp4");
	onTestFinished(() => {
		server.close();
		client.close();
	});
	const bound = once(server, "listening");
	server.bind(0, "127.0.0.1");
	await bound;

	client.send(Buffer.alloc(12), server.address().port, "127.0.0.1");
	await once(server, "message");
	expect(respond).not.toHaveBeenCalled();
});
