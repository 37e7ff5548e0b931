import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { acceptFaster } from "../../agent/http/server/accept-faster.ts";

const count = 200;

it("accepts several connections in each turn of the event loop, until the server closes", async () => {
	const accepted: Socket[] = [];
	const server = createServer((socket) => accepted.push(socket)).listen(0, "127.0.0.1", count);
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	const close = acceptFaster(server, count);

	/** Returns the number of event loop turns until all connections are accepted. */
	async function turnsForAll(): Promise<number> {
		const clients = Array.from({ length: count }, () => connect(port, "127.0.0.1"));

		let turns = 0;
		for (; accepted.length < count; turns++) await new Promise((resolve) => setImmediate(resolve));
		for (const socket of [...accepted.splice(0), ...clients]) socket.destroy();
		return turns;
	}

	// The additional file descriptors arrive after a few turns.
	let turns = count;
	for (let tries = 0; tries < 20 && turns > count / 4; tries++) turns = await turnsForAll();
	expect(turns).toBeLessThan(count / 4);
	server.close();
	close();
	await once(server, "close");
	const next = createServer().listen(port, "127.0.0.1");
	await once(next, "listening");
	next.close();
});

it("does no harm if the server closes immediately", async () => {
	for (let turns = 0; turns < 12; turns++) {
		const server = createServer().listen(0, "127.0.0.1");
		await once(server, "listening");
		const close = acceptFaster(server, count);
		for (let turn = 0; turn < turns; turn++) await new Promise((resolve) => setImmediate(resolve));
		server.close();
		close();
		await once(server, "close");
	}
	// An error would arrive in one of the next turns and crash the process.
	for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
});

it.each([undefined, () => ({}), () => expect.unreachable()])(
	"accepts connections if Node changes process.binding to %s",
	async (binding) => {
		const { binding: original } = process as { binding?: unknown };
		Object.assign(process, { binding });
		onTestFinished(() => void Object.assign(process, { binding: original }));
		const server = createServer((socket) => socket.end("hello")).listen(0, "127.0.0.1");
		await once(server, "listening");
		const close = acceptFaster(server, count);
		const [greeting] = await once(connect((server.address() as AddressInfo).port, "127.0.0.1"), "data");
		server.close();
		close();
		expect(String(greeting)).toBe("hello");
	},
);
