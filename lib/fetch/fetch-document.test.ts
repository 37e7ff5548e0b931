import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { afterEach, expect, it } from "vitest";
import { testCa } from "../x509/testing/test-ca.ts";
import { type DocumentOptions, fetchDocument } from "./fetch-document.ts";

const ca = testCa("company");
const servers: Server[] = [];
afterEach(() => {
	for (const server of servers.splice(0)) server.close().closeAllConnections();
});

async function listen(server: Server): Promise<number> {
	servers.push(server);
	await once(server.listen(0, "127.0.0.1"), "listening");
	return (server.address() as AddressInfo).port;
}

/** Redirects to the address in `?to=`. Without one, responds with the host and the path. */
const response: RequestListener = ({ url = "", headers }, response) => {
	const to = url === "/circle" ? url : url.split("?to=")[1];
	if (to === undefined) response.end(`${headers.host} ${url}`);
	else response.writeHead(302, { location: to }).end();
};

const get = async (url: string, options: Partial<DocumentOptions> = {}) =>
	String(await fetchDocument(url, { timeoutMs: 20_000, bytesMax: 100, ca: [ca.cert], ...options }));

it("follows redirects, but not for ever and not from HTTPS to HTTP", async () => {
	const plain = `http://127.0.0.1:${await listen(createServer(response))}`;
	const secure = `https://127.0.0.1:${await listen(createSecureServer(ca.issue(["a"]), response))}`;
	expect(await get(`${plain}/?to=/keys`)).toMatch(/ \/keys$/);
	expect(await get(`${plain}/?to=${secure}/keys`)).toBe(`${new URL(secure).host} /keys`);
	await expect(get(`${secure}/?to=${plain}/keys`)).rejects.toThrow("from HTTPS to HTTP");
	await expect(get(`${plain}/circle`)).rejects.toThrow("more than 10 times");
	await expect(get(`${plain}/${"x".repeat(100)}`)).rejects.toThrow("more than 100 bytes");
	await expect(get(secure, { ca: [testCa("other").cert] })).rejects.toThrow("unable to verify");
});

it("uses the proxies in the variables, and checks the certificate behind them", async () => {
	const port = await listen(createSecureServer(ca.issue(["keys.test"]), response));
	const proxy = createServer(response).on("connect", (_, socket) => {
		const behind = connect(port, "127.0.0.1").on("error", () => socket.destroy());
		socket.on("error", () => behind.destroy()).write("HTTP/1.1 200 OK\r\n\r\n");
		socket.pipe(behind).pipe(socket);
	});
	const address = `127.0.0.1:${await listen(proxy)}`;
	const variables = { HTTPS_PROXY: address, HTTP_PROXY: address };
	expect(await get("https://keys.test/a", { variables })).toBe("keys.test /a");
	expect(await get("http://keys.test/a", { variables })).toBe("keys.test http://keys.test/a");
	await expect(get("https://other.test/a", { variables })).rejects.toThrow("altnames");
});
