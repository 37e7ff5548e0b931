import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { testCa } from "../x509/testing/test-ca.ts";
import { openConnection, type Variables } from "./connection.ts";
import { connectionSettings } from "./settings.ts";

const ca = testCa("root");
const echo: RequestListener = ({ url, headers }, response) =>
	response.end(`${url} ${String(headers["x-vault-token"])}`);

async function listening(
	server: Pick<Server, "listen" | "address" | "closeAllConnections" | "close">,
): Promise<number> {
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => {
		server.closeAllConnections();
		server.close();
	});
	return (server.address() as AddressInfo).port;
}

function send(address: string, variables: Variables = {}, timeoutMs = 20_000) {
	const layer = { address, ssl: { ca_cert_bytes: ca.cert }, transport: { disable_keep_alives: true } };
	const connection = openConnection(connectionSettings("Vault", layer, () => undefined, variables));
	return connection.send({ method: "GET", target: "/v1/a?b=1", headers: { "x-vault-token": "t" }, timeoutMs });
}

it("goes through the proxy for its protocol, and checks the server's name in the tunnel", async () => {
	const port = await listening(createTlsServer(ca.issue(["vault.test"]), echo));
	const proxy = createServer(echo).on("connect", (_, client) => {
		client.write("HTTP/1.1 200 OK\r\n\r\n");
		const server = connect(port, "127.0.0.1");
		for (const socket of [client, server]) socket.on("error", () => socket.destroy());
		client.pipe(server).pipe(client);
	});
	const address = `127.0.0.1:${await listening(proxy)}`;
	expect((await send("https://vault.test/prefix", { HTTPS_PROXY: address })).text).toBe("/prefix/v1/a?b=1 t");
	expect((await send("http://vault.test:8200", { HTTP_PROXY: address })).text).toBe(
		"http://vault.test:8200/v1/a?b=1 t",
	);
	await expect(send("https://other.test", { HTTPS_PROXY: address })).rejects.toThrow("check the scheme, the CA file");
});

it("follows a standby to the active server, but not from HTTPS to HTTP", async () => {
	const active = await listening(createServer(echo));
	const standby: RequestListener = ({ url }, response) =>
		response.writeHead(307, { location: `http://127.0.0.1:${active}${url}` }).end();
	expect((await send(`http://127.0.0.1:${await listening(createServer(standby))}`)).text).toBe("/v1/a?b=1 t");
	const secure = await listening(createTlsServer(ca.issue(["vault.test"]), standby));
	expect((await send(`https://127.0.0.1:${secure}`)).status).toBe(307);
});

it("gives up on a server that does not respond", async () => {
	await expect(send(`http://127.0.0.1:${await listening(createServer())}`, {}, 10)).rejects.toThrow(
		"timed out waiting for a response",
	);
});
