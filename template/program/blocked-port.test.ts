import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { findBlockedPort } from "./blocked-port.ts";

it("lets an HAProxy that it cannot see try a busy port once, and never objects to a loaded port", async () => {
	const server = createServer().listen(0, "127.0.0.1");
	onTestFinished(() => void server.close());
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	const reload = { text: `bind :1\nbind 127.0.0.1:${port}`, loadedText: "bind :1", pid: process.pid, hasFailed: true };

	expect(await findBlockedPort({ ...reload, hasFailed: false })).toBeUndefined();
	expect(await findBlockedPort(reload)).toContain(`port ${port} cannot be opened`);
	expect(await findBlockedPort({ ...reload, loadedText: `bind :1\nbind *:${port}` })).toBeUndefined();
});
