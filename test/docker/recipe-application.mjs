// Stands in for the applications in the recipes.
//
//   http PORT NAME          responds with its name and the request, and echoes short WebSocket messages
//   grpc PORT               serves gRPC's health check, and a stream that echoes each message
//   login PORT PATH HEADER  admits requests with a cookie at PATH, and names the user in HEADER
import { createHash } from "node:crypto";
import { createServer } from "node:http";

const [kind, port, name, userHeader] = process.argv.slice(2);

function describe({ url, headers }, response) {
	response.setHeader("content-type", "application/json");
	response.end(JSON.stringify({ name, url, headers }));
}

function echoMessages({ headers }, socket) {
	const key = `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
	const accept = createHash("sha1").update(key).digest("base64");
	socket.write(
		`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
	);
	// Node leaves an upgraded connection half open, and a deployment would wait for it.
	socket.on("end", () => socket.end());
	socket.on("error", console.error).on("data", (frame) => {
		const message = frame.subarray(6).map((byte, at) => byte ^ frame[2 + (at % 4)]);
		socket.write(Buffer.from([frame[0], message.length, ...message]));
	});
}

function checkLogin(request, response) {
	if (request.url !== name) describe(request, response);
	else if (request.headers.cookie === "session=ada") response.writeHead(200, { [userHeader]: "ada" }).end();
	else response.writeHead(302, { location: "https://login.example.com/" }).end();
}

async function serveGrpc() {
	const { Server, ServerCredentials } = await import("@grpc/grpc-js");
	const server = new Server();
	const same = (bytes) => bytes;
	const serving = Buffer.from([8, 1]);
	server.register("/grpc.health.v1.Health/Check", (_, answer) => answer(null, serving), same, same, "unary");
	server.register("/test.Echo/Stream", (call) => call.pipe(call), same, same, "bidi");
	server.bindAsync(`0.0.0.0:${port}`, ServerCredentials.createInsecure(), (error) => {
		if (error) throw error;
	});
}

if (kind === "grpc") await serveGrpc();
else if (kind === "login") createServer(checkLogin).listen(port);
else createServer(describe).on("upgrade", echoMessages).listen(port);
