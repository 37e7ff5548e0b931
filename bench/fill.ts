import { connect } from "node:net";

interface Put {
	readonly path: string;
	readonly body: string;
}

/** Number of connections that write at the same time. Each waits for its response before it sends the next request. */
const clients = 64;

/**
 * Sends `count` PUT requests over 64 connections. It avoids HTTP libraries, which would dominate the run time. Fails if
 * a response is not 200.
 */
export async function putAll(host: string, count: number, put: (number: number) => Put): Promise<void> {
	let next = 0;
	const client = () =>
		new Promise<void>((resolve, reject) => {
			const socket = connect({ host, port: 8500, noDelay: true });
			const go = () => {
				if (next >= count) {
					socket.destroy();
					resolve();
					return;
				}
				const { path, body } = put(next++);
				socket.write(
					`PUT ${path} HTTP/1.1\r\nHost: ${host}:8500\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
				);
			};

			let response = "";
			socket.on("connect", go);

			socket.on("data", (chunk: Buffer) => {
				response += chunk.toString("latin1");
				const headEnd = response.indexOf("\r\n\r\n");
				const length = Number(/^content-length: (\d+)/im.exec(response)?.[1] ?? 0);
				if (headEnd < 0 || response.length < headEnd + 4 + length) return;
				// Consul sends longer responses in chunks.
				if (/^transfer-encoding: chunked/im.test(response) && !response.endsWith("\r\n0\r\n\r\n")) return;
				if (!response.startsWith("HTTP/1.1 200")) reject(new Error(`${host}: ${response}`));
				response = "";
				go();
			});

			socket.on("error", reject);
			// After `resolve` this has no effect.
			socket.on("close", () => reject(new Error(`${host} closed the connection`)));
		});
	await Promise.all(Array.from({ length: clients }, client));
}

/** A key of about 25 characters with a value of 100 bytes. */
export function keyPut(number: number): Put {
	return { path: `/v1/kv/${keyName(number)}`, body: "x".repeat(100) };
}

/** Like `keyPut`, but writes 64 keys in one transaction. */
export function keysPut(number: number): Put {
	const Value = Buffer.alloc(100, 120).toString("base64");
	const operations = Array.from({ length: 64 }, (_, at) => ({
		KV: { Verb: "set", Key: keyName(number * 64 + at), Value },
	}));
	return { path: "/v1/txn", body: JSON.stringify(operations) };
}

/** Returns a key name under one of 1,000 prefixes. */
function keyName(number: number): string {
	return `app/${String(number % 1_000).padStart(4, "0")}/key-${String(number).padStart(7, "0")}`;
}

/** A service instance with a passing check. */
export function instancePut(instance: {
	readonly node: number;
	readonly service: string;
	readonly id: string;
	readonly port: number;
}): Put {
	const { node, service, id, port } = instance;
	return {
		path: "/v1/catalog/register",
		body: JSON.stringify({
			Node: `bench-node-${node}`,
			Address: `10.${node >> 16}.${(node >> 8) & 255}.${node & 255}`,
			Service: { ID: id, Service: service, Port: port, Tags: ["a", "b"] },
			Check: { CheckID: `service:${id}`, Name: "bench", Status: "passing", ServiceID: id },
		}),
	};
}
