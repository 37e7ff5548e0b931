import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { AUTHORITATIVE_ANSWER, streamEncode } from "dns-packet";
import { expect, it, onTestFinished } from "vitest";
import { nodeClock } from "../../lib/node/index.ts";
import { rfc2136 } from "./rfc2136.ts";
import { ProviderVariables } from "./variables.ts";

it.each([
	["SERVFAIL", 2, {}],
	["replied NOERROR", 0, {}],
	["not signed", AUTHORITATIVE_ANSWER, { RFC2136_TSIG_KEY: "disco", RFC2136_TSIG_SECRET: "aHVzaA==" }],
])("does not take a doubtful reply as proof that a name is free: %s", async (reason, flags, key) => {
	const server = createServer((socket) => {
		socket.once("data", (query: Buffer) =>
			socket.end(streamEncode({ type: "response", id: query.readUInt16BE(2), flags })),
		);
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	onTestFinished(() => void server.close());

	const variables = new ProviderVariables({
		RFC2136_NAMESERVER: `127.0.0.1:${(server.address() as AddressInfo).port}`,
		...key,
	});
	const provider = rfc2136({ variables, clock: nodeClock } as Parameters<typeof rfc2136>[0]);
	const zone = { id: "example.com", name: "example.com", servers: [] };

	await expect(provider.readHosts(zone, ["a.example.com"])).rejects.toThrow(reason);
	await expect(provider.list(zone, "a.example.com", "TXT")).rejects.toThrow(reason);
});
