// node edge-visitors.mjs ADDRESS,... HOST,...: sends POSTs and WebSocket messages until its input ends, and prints the
// counts as JSON. It retries only what browsers retry: an HTTP/2 request that the server declined with GOAWAY before
// reading it.
import { once } from "node:events";
import { connect } from "node:http2";
import { Agent, request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

const [addresses, hosts] = process.argv.slice(2).map((list) => list.split(","));
const counts = { fresh: 0, kept: 0, http2: 0, webSocket: 0, declined: 0, failures: [] };
const limit = () => AbortSignal.timeout(30_000);
const endMs = Date.now() + 600_000;
process.stdin.resume();

async function check(status, body) {
	const text = Buffer.concat(await body.toArray()).toString();
	if (status !== 200 || text !== "hello") throw new Error(`status ${status}`);
}

function visitors(address, host) {
	const tls = { servername: host, rejectUnauthorized: false };
	const send = (options, headers) =>
		request({ ...tls, ...options, host: address, headers: { host, ...headers }, signal: limit() });

	const post = (agent) => async () => {
		const [answer] = await once(send({ agent, method: "POST" }).end("hello"), "response");
		await check(answer.statusCode, answer);
	};

	let session;
	async function http2() {
		// Session errors are reported on the request.
		if (!session || session.closed || session.destroyed)
			session = connect(`https://${address}`, tls).on("error", () => {});
		const stream = session.request({ ":method": "POST", ":authority": host }).end("hello");
		try {
			await check((await once(stream, "response", { signal: limit() }))[0][":status"], stream);
		} catch (error) {
			if (!error.message.includes("NGHTTP2_REFUSED_STREAM")) throw error;
			counts.declined++;
			await http2();
		}
	}

	async function webSocket() {
		const headers = { connection: "upgrade", upgrade: "websocket", "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==" };
		const asked = send({ agent: false }, headers).end();
		asked.on("response", ({ statusCode }) => asked.emit("error", new Error(`status ${statusCode}`)));
		const [, socket] = await once(asked, "upgrade");
		const echoes = socket.setTimeout(30_000, () => socket.destroy())[Symbol.asyncIterator]();
		for (let message = 0; message < 10; message++) {
			socket.write(Buffer.from([0x82, 0x81, 0, 0, 0, 0, message]));
			if ((await echoes.next()).value?.at(-1) !== message) throw new Error("no echo");
			await sleep(50);
		}
		socket.destroy();
	}

	const kinds = { fresh: post(false), kept: post(new Agent({ keepAlive: true })), http2, webSocket };
	return Object.entries(kinds).map(async ([kind, visit]) => {
		while (!process.stdin.readableEnded && Date.now() < endMs) {
			await visit().then(
				() => counts[kind]++,
				(error) => counts.failures.push(`${new Date().toISOString()} ${kind} ${host} at ${address}: ${error.message}`),
			);
			await sleep(kind === "fresh" ? 200 : 40);
		}
	});
}

await Promise.all(addresses.flatMap((address) => hosts.flatMap((host) => visitors(address, host))));
process.stdout.write(JSON.stringify(counts), () => process.exit(0));
