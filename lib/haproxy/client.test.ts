import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../env/testing/index.ts";
import { HaproxyClient, isNoReplyError, isNotListening } from "./client.ts";
import { nodeTransport } from "./transport.ts";

async function serve(onRequest: (socket: Socket, request: string) => void) {
	const directory = mkdtempSync(join(tmpdir(), "disco-haproxy-"));
	const path = join(directory, "socket");
	const server = createServer((socket) => socket.once("data", (data) => onRequest(socket, String(data))));
	await once(server.listen(path), "listening");
	onTestFinished(() => {
		server.close();
		rmSync(directory, { recursive: true, force: true });
	});

	const clock = new FakeClock();
	return { path, clock, client: new HaproxyClient(clock, nodeTransport) };
}

test.each([
	["show backend", "# name\napi\n\n"],
	["show map empty", "\n"],
	["set server api/a state maint", "\n"],
	["del server api/a", "Server deleted.\n"],
])("returns the complete reply to %j", async (command, reply) => {
	const { path, client, clock } = await serve((socket) => socket.end(reply));

	expect(await client.ask({ path }, command, 1_000)).toBe(reply);
	expect(clock.pendingCount).toBe(0);
});

test.each([
	["show backend", ""],
	["show backend", "# name\nap"],
	["show backend", "# name\napi\n"],
	["@!7 show sess all", "Can't find the target PID matching the prefix '@!7'\n"],
	["set server api/a state maint", ""],
])("throws if the reply to %j ends after %j", async (command, reply) => {
	const { path, client } = await serve((socket) => socket.end(reply));

	await expect(client.ask({ path }, command, 1_000)).rejects.toSatisfy(isNoReplyError);
	await expect(client.askMaster(path, command, 1_000)).rejects.toSatisfy(isNoReplyError);
});

test("gives up at the deadline although bytes arrive, and does not quote the payload", async () => {
	const { path, client, clock } = await serve((socket) => {
		socket.on("error", () => socket.destroy()).write("Transaction", () => clock.advance(1_000));
	});

	await expect(client.ask({ path }, "set ssl cert a <<\nPRIVATE KEY\n", 1_000)).rejects.toMatchObject({
		code: "HAPROXY_TIMEOUT",
		message: '"set ssl cert a <<" failed: no reply within 1s',
	});
});

test("tells a missing process from one that has not replied", async () => {
	const { path, client } = await serve((socket) => socket.end());

	await expect(client.ask({ path: `${path}.missing` }, "show info", 1_000)).rejects.toSatisfy(isNotListening);
	await expect(client.ask({ path }, "show info", 1_000)).rejects.not.toSatisfy(isNotListening);
});
