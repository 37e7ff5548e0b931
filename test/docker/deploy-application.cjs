// Responds with $VERSION, logs each POST to $DELIVERIES, and exits immediately at the stop signal. Some versions are
// broken.
const fs = require("node:fs");
const { VERSION: version, START_MS = "0", STOP_MS = "0", KEEP_ALIVE_MS = "0", DELIVERIES, PASSWORD } = process.env;

process.on("SIGTERM", () => (STOP_MS === "0" ? process.exit() : setTimeout(process.exit, Number(STOP_MS))));
if (version === "crashes") {
	console.error(`no table "orders" with the password ${PASSWORD}\u001b[2J\u0007`);
	process.exit(3);
}

const server = require("node:http").createServer((request, response) => {
	if (DELIVERIES && request.method === "POST") fs.appendFileSync(DELIVERIES, `${request.url}\n`);
	if (request.url === "/stream") return request.pipe(response);
	if (version === "hangs" || (version === "posts-hang" && request.method === "POST")) return;
	const fails = version === "fails" || (version === "posts-fail" && request.method === "POST");
	request.resume().on("end", () => setTimeout(() => response.writeHead(fails ? 500 : 200).end(version), 20));
});
// Closing an idle connection can fail a POST at any time, so only the benchmark sets a timeout.
server.keepAliveTimeout = Number(KEEP_ALIVE_MS);
setTimeout(() => server.listen(version === "deaf" ? 5001 : 5000), Number(START_MS));
