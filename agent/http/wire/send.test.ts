import { expect, it } from "vitest";
import { empty, type Reply } from "../handler/reply.ts";
import type { Exchange } from "./exchange.ts";
import { send } from "./send.ts";

/** Returns the headers that are sent for a reply, as a flat list of names and values. */
async function sentHeaders(reply: Reply, commonHeaders: readonly string[]) {
	let sent: readonly string[] = [];
	const exchange: Pick<Exchange, "respond"> = {
		respond(_status, headers) {
			sent = headers;
		},
	};

	await send(exchange as Exchange, reply, { headers: commonHeaders } as Parameters<typeof send>[2]);
	return sent;
}

const indexed = empty(200, { "X-Consul-Index": "7" });

it("replaces a common header that has the same name", async () => {
	const headers = await sentHeaders(indexed, ["X-Consul-Index", "1"]);
	expect(headers).toEqual(["X-Consul-Index", "7", "Content-Length", "0"]);
});

it("does not mistake a header's value for a name", async () => {
	const exposed = ["Access-Control-Expose-Headers", "X-Consul-Index"];
	expect(await sentHeaders(indexed, exposed)).toEqual([...exposed, "X-Consul-Index", "7", "Content-Length", "0"]);
});

it("declares the encoding although another header's value is Content-Encoding", async () => {
	const body = { kind: "bytes", bytes: new Uint8Array(1), contentType: "text/css", isCompressed: true } as const;
	const headers = await sentHeaders({ ...empty(200), body }, ["Access-Control-Expose-Headers", "Content-Encoding"]);
	expect(headers).toContain("gzip");
});
