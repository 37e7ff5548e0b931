import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { requireLostServers, requireUnusedNodeName } from "./previous-cluster.ts";

test("a cluster whose server can be reached is not begun a second time", async () => {
	const server = createServer((socket) => socket.destroy());
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	const servers = [`127.0.0.1:${(server.address() as AddressInfo).port}`];

	await expect(requireLostServers({ servers } as never)).rejects.toMatchObject({ code: "SERVERS_ALIVE" });
	await expect(requireLostServers({ servers: [] } as never)).resolves.toBeUndefined();
});

test("the new server does not take the name of a client", () => {
	const snapshot = { records: [{ kind: "admission", value: { node: "a", kind: "client" } }] } as never;
	expect(() => requireUnusedNodeName("b", snapshot)).not.toThrow();
	expect(() => requireUnusedNodeName("a", snapshot)).toThrow("choose another name");
});
