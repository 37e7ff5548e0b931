import { setImmediate } from "node:timers/promises";
import { createGrpcServer } from "../../../agent/rpc/grpc/grpc-server.ts";
import { encodeSubscribeRequest } from "../../../agent/rpc/grpc/messages.ts";
import type { Connection } from "../../../lib/env/index.ts";
import type { Target } from "../target.ts";

const frameTypes = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, window: 8 } as const;
const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const address = { host: "127.0.0.1", port: 1 };

/**
 * Fuzzes connections from Consul clients to the server port, which carry gRPC over HTTP/2. The server must close each
 * one when its input ends.
 */
export const target: Target = {
	bytesMax: 64 * 1024,
	samples: () => [
		connection(call(1, "/subscribe.StateChangeSubscription/Subscribe", encodeSubscribeRequest({ key: "web" }))),
		connection(
			call(1, "/hashicorp.consul.internal.peering.PeeringService/PeeringList", Buffer.alloc(0)),
			call(3, "/x.Y/Z", Buffer.from("abc")),
			frame(frameTypes.ping, 0, 0, Buffer.alloc(8)),
			frame(frameTypes.window, 0, 0, Buffer.of(0, 1, 0, 0)),
			frame(frameTypes.reset, 0, 3, Buffer.of(0, 0, 0, 8)),
		),
	],
	async run(input) {
		const server = createGrpcServer({
			async *open() {},
		});
		await server.serve(fakeConnection(input));
		server.close();
		// The server's timers keep it in memory until they have fired, and nothing above lets the event loop run them.
		await setImmediate();
	},
};

/** Returns a connection that receives these bytes and then ends. */
function fakeConnection(input: Buffer): Connection {
	return {
		remote: address,
		write: () => Promise.resolve(),
		incoming: (async function* () {
			yield input;
		})(),
		close: () => Promise.resolve(),
	};
}

function connection(...parts: readonly Buffer[]): Buffer {
	return Buffer.concat([preface, frame(frameTypes.settings, 0, 0, Buffer.alloc(0)), ...parts]);
}

function call(stream: number, path: string, message: Uint8Array): Buffer {
	const headers = { ":method": "POST", ":scheme": "http", ":path": path, ":authority": "consul" };
	const more = { "content-type": "application/grpc", te: "trailers" };
	const length = Buffer.alloc(5);
	length.writeUInt32BE(message.length, 1);
	return Buffer.concat([
		frame(frameTypes.headers, 4, stream, Buffer.concat(Object.entries({ ...headers, ...more }).map(header))),
		frame(frameTypes.data, 1, stream, Buffer.concat([length, message])),
	]);
}

/** Encodes a header without compression. */
function header([name, value]: readonly [string, string]): Buffer {
	return Buffer.concat([Buffer.of(0, name.length), Buffer.from(name), Buffer.of(value.length), Buffer.from(value)]);
}

function frame(type: number, flags: number, stream: number, content: Buffer): Buffer {
	const head = Buffer.alloc(9);
	head.writeUIntBE(content.length, 0, 3);
	head.writeUInt8(type, 3);
	head.writeUInt8(flags, 4);
	head.writeUInt32BE(stream, 5);
	return Buffer.concat([head, content]);
}
