import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { createIdentity } from "../../balancer/link/identity.ts";
import { LinkProbe } from "../../balancer/link/probe.ts";

test("a peer that accepts connections without a response is busy, and not lost", async () => {
	const server = createServer((socket) => socket.resume().on("error", () => socket.destroy()));
	await once(server.listen(0, "127.0.0.1"), "listening");
	const { port } = server.address() as AddressInfo;

	const probe = new LinkProbe(createIdentity(), { ...createIdentity(), node: "m2", address: "127.0.0.1", port });
	onTestFinished(() => probe.close());
	expect(await probe.check()).toBe("busy");

	await once(server.close(), "close");
	expect(await probe.check()).toBe("closed");
});
