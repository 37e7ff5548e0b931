import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { nomadReader } from "./nomad-client.ts";

test.each([
	[403, "READ_DENIED"],
	[500, "NOMAD_STATUS"],
])("Nomad's status %i is not an empty list", async (status, code) => {
	const server = createServer((_, response) => response.writeHead(status).end("[]"));
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => server.close().closeAllConnections());

	const read = nomadReader({ address: `127.0.0.1:${(server.address() as AddressInfo).port}` }, {}, false);
	await expect(
		read("/v1/services", {}, { index: 0, signal: new AbortController().signal } as never),
	).rejects.toMatchObject({ code });
});
