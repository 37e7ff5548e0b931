import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";
import { FakeClock } from "../env/testing/index.ts";
import { PromptConnection } from "./prompt-connection.ts";
import { replyBytesMax } from "./transport.ts";

/** Starts a peer that handles `prompt` like HAProxy. `reply` gets each other command, and its connection's number. */
async function connectTo(reply: (socket: Socket, command: string, connection: number) => void) {
	let connections = 0;
	const server = createServer((socket) => {
		const number = ++connections;
		createInterface({ input: socket })
			.on("line", (line) => (line === "prompt" ? socket.write("\n> ") : reply(socket, line, number)))
			.on("error", () => socket.destroy());
	});
	await once(server.listen(0, "127.0.0.1"), "listening");

	const clock = new FakeClock();
	const { port } = server.address() as AddressInfo;
	const connection = new PromptConnection({ host: "127.0.0.1", port }, clock, 2_000);
	onTestFinished(() => {
		connection.close();
		server.close();
	});
	return { connection, clock };
}

it("keeps one connection until it is closed, and waits for the whole prompt", async () => {
	const { connection } = await connectTo((socket, command, number) => {
		socket.write(`${command} > ${number}\n\n>`, () => setImmediate(() => socket.write(" ")));
	});

	expect([await connection.ask("a"), await connection.ask("b")]).toEqual(["a > 1\n\n", "b > 1\n\n"]);
	connection.close();
	expect(await connection.ask("c")).toBe("c > 2\n\n");
});

it("does not take the reply to `prompt` for that of the first command", async () => {
	const { connection } = await connectTo((socket, command) => setTimeout(() => socket.write(`${command}\n> `), 20));
	expect(await connection.ask("a")).toBe("a\n");
});

it("fails for a reply that is cut off, and does not continue on another connection", async () => {
	const { connection } = await connectTo((socket) => socket.end("1\n# be_id\n"));

	await expect(connection.ask("show servers state")).rejects.toMatchObject({ code: "HAPROXY_UNREACHABLE" });
	await expect(connection.ask("show info")).rejects.toThrow('"show info" failed: the connection was closed');
});

it("fails after the timeout", async () => {
	const { connection, clock } = await connectTo(() => clock.advance(2_000));
	await expect(connection.ask("show info")).rejects.toMatchObject({ code: "HAPROXY_TIMEOUT", retryable: true });
});

it("refuses a reply that exceeds the limit", async () => {
	const { connection } = await connectTo((socket) => socket.end(Buffer.alloc(replyBytesMax + 1, "x")));
	await expect(connection.ask("show sess all")).rejects.toMatchObject({ code: "HAPROXY_ANSWER" });
});
