// The application that the crowd visits (crowd/index.ts). Each response names its service, instance and version.
//
// Tests import `startApplication`, or run this file with plain Node. The program reads each setting of
// application.d.mts from a variable, such as START_MS for `startMs`.
//
//   /events           an event stream
//   /echo             returns the request's body while it arrives
//   /download/BYTES   sends 1 kB every 10 ms
//   any other path    returns `{ service, instance, version }`, or accepts a WebSocket that echoes short messages
import { hash } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, existsSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const thisFile = fileURLToPath(import.meta.url);
export const applicationMount = `${thisFile}:/app.mjs:ro`;

const eventIntervalMs = 200;
/** The longest wait for visitors to close their streams after the goodbye. */
const goodbyeMs = 1_000;
const halfConverted = "half converted";

export async function startApplication(settings = {}) {
	const { version = "1", startMs = 0, stopMs = 0, port = 0, host } = settings;
	if (version === "crashes") throw new Error(`no table "orders" with the password ${settings.password}\u001b[2J\u0007`);

	await convertData({ ...settings, version });
	await sleep(startMs);

	// There is no timeout by default, because of the known issue "short keep-alive" (excuses.ts).
	const server = createServer({ keepAliveTimeout: settings.keepAliveMs ?? 0 });
	await once(server.listen(version === "deaf" && port !== 0 ? port + 1 : port, host), "listening");

	const { service = "api", instance = String(server.address().port) } = settings;
	const site = { settings, identity: { service, instance, version }, goodbyes: new Map() };
	server.on("request", (request, response) => respond(site, request, response));
	server.on("upgrade", (request, socket) => acceptWebSocket(site, request, socket));

	const sockets = new Set();
	server.on("connection", (socket) => {
		sockets.add(socket);
		socket.on("close", () => sockets.delete(socket));
	});

	function kill() {
		server.close();
		for (const socket of sockets) socket.destroy();
	}

	async function stop() {
		if (stopMs > 0) await sleep(stopMs);
		site.isClosing = true;
		const closed = new Promise((resolve) => server.close(resolve));

		for (const socket of sockets) {
			const sayGoodbye = site.goodbyes.get(socket);
			if (sayGoodbye !== undefined) sayGoodbye();
			else if (!settings.finishesRequests) socket.destroy();
		}

		const deadline = setTimeout(kill, goodbyeMs);
		await closed;
		clearTimeout(deadline);
	}

	return { port: server.address().port, instance, stop, kill };
}

/** Converts the data of another version. An interrupted conversion leaves data that no version can read. */
async function convertData({ dataFile, version, convertMs = 0, log = () => {} }) {
	if (dataFile === undefined) return;
	const found = existsSync(dataFile) ? readFileSync(dataFile, "utf8") : version;
	if (found === halfConverted) throw new Error(`${dataFile} is ${halfConverted}`);

	if (found !== version) {
		writeFileSync(dataFile, halfConverted);
		for (let leftMs = convertMs; leftMs > 0; leftMs -= 500) {
			log(`converting the data of ${found}: ${leftMs} ms left`);
			await sleep(Math.min(leftMs, 500));
		}
	}
	writeFileSync(dataFile, version);
}

function identityHeaders({ identity }) {
	return Object.entries(identity).map(([name, value]) => [`x-${name}`, value]);
}

function respond(site, request, response) {
	const { deliveries, responseMs = 0, closesConnections } = site.settings;
	const order = request.headers["x-order"];
	const isWrite = request.method === "POST" || request.method === "PUT";
	if (deliveries !== undefined && isWrite) appendFileSync(deliveries, `${order ?? request.url}\n`);

	response.setHeaders(new Map(identityHeaders(site)));
	if (closesConnections) response.setHeader("connection", "close");

	const bytes = /^\/download\/(\d+)$/.exec(request.url)?.[1];
	if (bytes !== undefined) return sendDownload(response, Number(bytes));
	if (request.url === "/echo") return request.pipe(response);

	const { version } = site.identity;
	if (version === "hangs" || (version === "posts-hang" && request.method === "POST")) return;
	const { status, location } = choosePage(site, request);
	if (request.url === "/events" && status === 200) return sendEvents(site, response);

	let body = "";
	const finish = () => {
		// The crowd sends an order's ID as a header and as the body, so a difference shows that the body was damaged.
		response.statusCode = order === undefined || order === body ? status : 400;
		if (location !== undefined) response.setHeader("location", location);
		if (site.isClosing) response.setHeader("connection", "close");
		response.setHeader("content-type", "application/json").end(JSON.stringify(site.identity));
	};
	request.on("data", (chunk) => {
		body += chunk;
	});
	request.on("end", () => (responseMs === 0 ? finish() : setTimeout(finish, responseMs)));
}

function choosePage({ settings, identity: { version } }, { method, url }) {
	if (version === "fails" || (version === "posts-fail" && method === "POST")) return { status: 500 };
	if (!settings.hasLogin || method === "POST") return { status: 200 };

	if (url === "/") return { status: 302, location: "/login" };
	if (url === "/login" && version === "login-loops") return { status: 302, location: "/" };
	return { status: url === "/login" && version === "login-fails" ? 500 : 200 };
}

function sendDownload(response, bytes) {
	response.writeHead(200, { "content-length": bytes });
	let left = bytes;

	const timer = setInterval(() => {
		const piece = Math.min(1_000, left);
		left -= piece;
		response.write("x".repeat(piece));
		if (left > 0) return;
		clearInterval(timer);
		response.end();
	}, 10);
	response.on("close", () => clearInterval(timer));
}

/** Registers how a stream announces that this instance stops. The crowd counts any other end as a failure. */
function addStream(site, socket, sayGoodbye) {
	if (site.isClosing) return sayGoodbye();
	site.goodbyes.set(socket, sayGoodbye);
	socket.on("close", () => site.goodbyes.delete(socket));
}

function sendEvents(site, response) {
	response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-cache", connection: "close" });
	const tick = () => response.write("data: tick\n\n");
	const timer = setInterval(tick, eventIntervalMs);
	response.on("close", () => clearInterval(timer));
	tick();

	addStream(site, response.socket, () => {
		clearInterval(timer);
		response.end("data: goodbye\n\n");
	});
}

function acceptWebSocket(site, { headers }, socket) {
	const accept = hash("sha1", `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`, "base64");
	const fields = [
		["connection", "upgrade"],
		["upgrade", "websocket"],
		["sec-websocket-accept", accept],
	];
	const lines = [...fields, ...identityHeaders(site)].map(([name, value]) => `${name}: ${value}\r\n`);
	socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("")}\r\n`);
	socket.on("error", () => socket.destroy()).on("end", () => socket.end());

	// A client's frame has two bytes, a mask of four bytes, and here at most 125 bytes of payload.
	const send = (payload) => socket.write(Buffer.concat([Buffer.from([0x81, payload.length]), payload]));
	let unread = Buffer.alloc(0);
	socket.on("data", (chunk) => {
		unread = Buffer.concat([unread, chunk]);
		while (unread.length >= 6 + (unread[1] & 0x7f)) {
			const end = 6 + (unread[1] & 0x7f);
			send(unread.subarray(6, end).map((byte, at) => byte ^ unread[2 + (at % 4)]));
			unread = unread.subarray(end);
		}
	});

	addStream(site, socket, () => send(Buffer.from("goodbye")));
}

function readSettings(env) {
	const number = (name) => (env[name] === undefined ? undefined : Number(env[name]));
	return {
		port: number("PORT") ?? 5000,
		host: env.HOST,
		service: env.SERVICE ?? env.SERVICE_5000_NAME,
		instance: env.INSTANCE ?? hostname(),
		version: env.VERSION,
		password: env.PASSWORD,
		startMs: number("START_MS"),
		stopMs: number("STOP_MS"),
		responseMs: number("RESPONSE_MS"),
		keepAliveMs: number("KEEP_ALIVE_MS"),
		convertMs: number("CONVERT_MS"),
		dataFile: env.DATA_FILE,
		deliveries: env.DELIVERIES,
		hasLogin: env.HAS_LOGIN === "true",
		finishesRequests: env.FINISHES_REQUESTS === "true",
		closesConnections: env.CLOSES_CONNECTIONS === "true",
		log: console.log,
	};
}

async function main() {
	let application;
	// Process 1 of a container ignores signals that it does not handle, so the handler also covers the start.
	process.on("SIGTERM", async () => {
		await application?.stop();
		process.exit();
	});

	try {
		application = await startApplication(readSettings(process.env));
		console.log(`listening on port ${application.port}`);
	} catch (error) {
		console.error(error.message);
		process.exit(3);
	}
}

const program = process.argv[1] ?? "";
if (existsSync(program) && realpathSync(program) === thisFile) await main();
