import zookeeper, { type Client } from "node-zookeeper-client";
import { guardReplies, type ReplyReceiver } from "../../../registrator/backends/zookeeper-replies.ts";
import type { Target } from "../target.ts";

type Connection = Omit<ReplyReceiver, "socket"> & { socket: unknown; state: number };

const connecting = 1;
const session = frame(number(0), number(10_000), Buffer.alloc(8), text("0123456789abcdef"));
const position = Buffer.alloc(8);
const stat = Buffer.alloc(68);

/** Fuzzes ZooKeeper's replies to disco-registrator's requests, with or without a new session before them. */
export const target: Target = {
	bytesMax: 256 * 1024,
	linear: { msPerKiB: 2 },
	samples: () => {
		const replies = [
			frame(number(0), position, number(0), number(2), text("a"), text("b:80"), stat),
			frame(number(1), position, number(0), text('{"Name": "a"}'), stat),
			frame(number(2), position, number(-101)),
			frame(number(3), position, number(0), ...transactionOf(text("/a/b:80"))),
		];
		return [
			session,
			Buffer.concat(replies),
			Buffer.concat([frame(number(-2), position, number(0)), ...replies]),
			"HTTP/1.1 400 Bad Request\r\n\r\n",
		];
	},
	run(input) {
		receive([input]);
		const half = input.length >> 1;
		receive([session, input.subarray(0, half), input.subarray(half)]);
	},
};

/** Sends four requests over a connection that receives these bytes. */
function receive(chunks: readonly Buffer[]): void {
	const client = zookeeper.createClient("127.0.0.1:1");
	const connection = (client as unknown as { readonly connectionManager: Connection }).connectionManager;
	let isOpen = true;

	const socket = {
		write: () => true,
		setTimeout: () => undefined,
		destroy: () => {
			isOpen = false;
		},
	};

	connection.socket = socket;
	connection.state = connecting;
	guardReplies(connection as ReplyReceiver);

	const wrong = send(client);
	for (const chunk of chunks) if (isOpen) connection.onSocketData(chunk);
	if (wrong.length > 0) throw new Error(`the result of ${wrong.join()} has another type`);
}

/**
 * Sends the requests. Returns a list that is later filled with the names of the requests whose result has an unexpected
 * type.
 */
function send(client: Client): readonly string[] {
	const wrong: string[] = [];
	const check = (name: string, isValid: boolean) => {
		if (!isValid) wrong.push(name);
	};
	client.getChildren("/", (error, names) => check("getChildren", Boolean(error) || !names || Array.isArray(names)));
	client.getData("/a", (error, data) => check("getData", Boolean(error) || !data || Buffer.isBuffer(data)));
	client.create("/a", Buffer.from("b"), (error, path) => check("create", Boolean(error) || !path || path.length > 0));
	client
		.transaction()
		.remove("/a")
		.create("/a", Buffer.from("b"), zookeeper.CreateMode.EPHEMERAL)
		.commit((error, results) => check("commit", Boolean(error) || Array.isArray(results)));
	return wrong;
}

function transactionOf(path: Buffer): Buffer[] {
	const result = (type: number, isEnd: boolean) => Buffer.concat([number(type), Buffer.of(Number(isEnd)), number(0)]);
	return [result(2, false), result(1, false), path, result(-1, true)];
}

function number(value: number): Buffer {
	const bytes = Buffer.alloc(4);
	bytes.writeInt32BE(value);
	return bytes;
}

function text(value: string): Buffer {
	return Buffer.concat([number(value.length), Buffer.from(value)]);
}

function frame(...parts: readonly Buffer[]): Buffer {
	const content = Buffer.concat(parts);
	return Buffer.concat([number(content.length), content]);
}
