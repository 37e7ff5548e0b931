import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { PassThrough, Writable } from "node:stream";
import { expect, it } from "vitest";
import { hasRoomFor, writePaced } from "./paced-write.ts";

const mebibyte = 1024 * 1024;

/** Returns a response body of any size that uses little memory. */
function createBody(mebibytes: number) {
	const content = Array.from({ length: mebibytes }, () => Buffer.alloc(0));
	return { content, byteLength: mebibytes * mebibyte, contentType: "", isCompressed: false, isAscii: true };
}

it("counts a response once for all its clients, until the last one has received it or disconnected", async () => {
	const [large, other] = [createBody(400), createBody(200)];
	expect(hasRoomFor(createBody(1_000))).toBe(true);
	const [reading, gone] = [new PassThrough(), new PassThrough()];
	const sent = new Promise<void>((resolve) => writePaced(reading, large, resolve));
	writePaced(gone, large, () => {});
	expect([large, other, createBody(100)].map(hasRoomFor)).toEqual([true, false, true]);
	gone.destroy();
	await sent;
	expect(hasRoomFor(other)).toBe(true);
});

it("sends the responses of several clients in rotation", async () => {
	const order: string[] = [];
	const client = (name: string) =>
		new Writable({
			write(_chunk, _encoding, done) {
				order.push(name);
				done();
			},
		});
	const content = Buffer.alloc(4 * mebibyte);
	const body = { content, byteLength: content.length, contentType: "", isCompressed: false, isAscii: true };
	const clients = [client("a"), client("b")];

	for (const each of clients) writePaced(each, body, () => each.end());
	await Promise.all(clients.map((each) => once(each, "finish")));
	expect(order.join("")).toBe("ab".repeat(8));
});

it("releases responses that node:http could not send before the connection closed", async () => {
	const [first, second] = [createBody(300), createBody(300)];
	let count = 0;

	const server = createServer((request, response) => {
		response.writeHead(200);
		writePaced(response, ++count === 1 ? first : second, () => {}, { connection: request.socket });
		// The second response has to wait for the first one to end, which never happens.
		if (count === 2) request.socket.destroy();
	});

	server.listen(0, "127.0.0.1");
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	const client = connect(port, "127.0.0.1");
	client.on("error", () => {});
	client.resume();
	client.write(`GET / HTTP/1.1\r\nHost: a\r\n\r\n`.repeat(2));
	await once(client, "close");
	server.close();
	await once(server, "close");

	expect(hasRoomFor(createBody(512))).toBe(true);
});
