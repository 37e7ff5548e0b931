import { createServer, type IncomingMessage, type Server } from "node:http";
import { afterEach, expect, test } from "vitest";
import { createClient } from "../index.ts";

const servers: Server[] = [];
afterEach(() => {
	for (const server of servers.splice(0)) server.close();
});

interface Seen {
	readonly method: string | undefined;
	readonly url: string | undefined;
	readonly token: IncomingMessage["headers"][string];
	readonly body: string;
}

/** Starts a server that responds with a status and headers, and records the requests. */
async function serve(host: string, reply: (url: string) => readonly [number, Readonly<Record<string, string>>?]) {
	const seen: Seen[] = [];
	const server = createServer((request, response) => {
		const chunks: Buffer[] = [];
		request.on("data", (chunk: Buffer) => chunks.push(chunk));
		request.on("end", () => {
			const { method, url = "", headers } = request;
			seen.push({ method, url, token: headers["x-consul-token"], body: Buffer.concat(chunks).toString() });
			const [status, extra] = reply(url);
			response.writeHead(status, extra).end("true");
		});
	});

	servers.push(server);
	await new Promise<void>((resolve) => void server.listen(0, host, resolve));
	const address = server.address();
	const port = typeof address === "object" ? address?.port : 0;

	return { address: `http://${host}:${port}`, seen };
}

test.each([301, 302, 307, 308])(
	"status %i is followed with method, body and token on the same host",
	async (status) => {
		const agent = await serve("127.0.0.1", () => [200]);
		const front = await serve("127.0.0.1", (url) => [status, { location: `${agent.address}${url}` }]);
		const client = createClient({ address: front.address, token: "secret" });
		await client.kv.put("a b", "value");
		client.close();
		expect(agent.seen).toEqual([{ method: "PUT", url: "/v1/kv/a%20b", token: "secret", body: "value" }]);
	},
);

// Only Linux has a second loopback address by default.
test.runIf(process.platform === "linux")(
	"another host never gets the token, and the error names the host if it needs one",
	async () => {
		let status = 200;
		const agent = await serve("127.0.0.2", () => [status]);
		const front = await serve("127.0.0.1", (url) => [308, { location: `${agent.address}/behind${url}` }]);
		const client = createClient({
			address: front.address,
			token: "secret",
			basicAuth: { username: "u", password: "p" },
		});

		await client.kv.put("a", "value");
		expect(agent.seen).toEqual([{ method: "PUT", url: "/behind/v1/kv/a", token: undefined, body: "value" }]);
		status = 403;
		await expect(client.kv.put("a", "value")).rejects.toMatchObject({
			code: "TOKEN_WITHHELD",
			message: expect.stringContaining(`${agent.address}/behind`),
		});

		client.close();
	},
);

test("a redirect to another path is not followed, because it would write another key", async () => {
	const agent = await serve("127.0.0.1", () => [200]);
	const front = await serve("127.0.0.1", () => [307, { location: `${agent.address}/v1/kv/other` }]);
	const client = createClient({ address: front.address });
	await expect(client.kv.put("a", "value")).rejects.toMatchObject({ code: "HTTP_STATUS", status: 307 });
	client.close();
	expect(agent.seen).toEqual([]);
});

test("redirects in a circle end with an error", async () => {
	const addresses: string[] = [];
	for (const other of [1, 0]) {
		addresses.push((await serve("127.0.0.1", (url) => [307, { location: `${addresses[other]}${url}` }])).address);
	}
	const client = createClient({ address: addresses[0] ?? "" });
	await expect(client.kv.get("a")).rejects.toMatchObject({ code: "REDIRECTED_TOO_OFTEN" });
	client.close();
});
