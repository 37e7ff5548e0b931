import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { expect, it } from "vitest";
import { NodeExchange } from "./exchange.ts";

it("keeps a stream without news open when idle connections are cut", async () => {
	let say: (line: string) => void = () => {};
	const line = new Promise<string>((resolve) => {
		say = resolve;
	});

	const server = createServer((request, response) => {
		const pieces = (async function* () {
			yield "first ";
			yield await line;
		})();
		void new NodeExchange(request, response).stream(200, [], pieces);
	});

	// The request must arrive within this time, even on a busy machine.
	server.setTimeout(1000);
	server.listen(0, "127.0.0.1");
	await once(server, "listening");

	const { port } = server.address() as AddressInfo;
	const response = await fetch(`http://127.0.0.1:${port}/`);
	// This connection is opened later, so once it times out, the stream has outlived the timeout too.
	const idle = connect(port, "127.0.0.1");
	await once(idle, "close");
	say("second");

	expect(await response.text()).toBe("first second");
	server.close();
	server.closeAllConnections();
});
