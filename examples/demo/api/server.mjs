// The demo's service. It responds with the name of its container; /health is its health check, and /slow?seconds=6
// streams a slow response.
//
// After SIGTERM (`docker stop`) it drains: it keeps serving until no request has arrived for DRAIN_QUIET_MS, but no
// longer than DRAIN_MAX_MS. Then it closes its port, finishes the open requests and exits. Meanwhile the registrator
// puts it into maintenance, and the load balancer stops sending requests. DRAIN_MAX_MS must be shorter than Docker's
// stop timeout (`docker stop -t`, 10 s).
import { createServer } from "node:http";
import { hostname } from "node:os";

// Without a listener, SIGUSR1 would open Node's debugger.
process.on("SIGUSR1", () => {});

const port = Number(process.env.PORT ?? 5000);
const drainQuietMs = Number(process.env.DRAIN_QUIET_MS ?? 1500);
const drainMaxMs = Number(process.env.DRAIN_MAX_MS ?? 8000);

let running = 0;
let lastRequestMs = 0;
/** When SIGTERM arrived. */
let drainingSinceMs;

const nowMs = () => performance.now();

const server = createServer((request, response) => {
	const { pathname, searchParams } = new URL(request.url ?? "/", "http://localhost");
	if (pathname === "/health") {
		response.writeHead(200, { "content-type": "text/plain" }).end("ok\n");
		return;
	}

	running++;
	lastRequestMs = nowMs();
	response.on("close", () => running--);
	// Make keep-alive clients reconnect, so that they move to another server.
	if (drainingSinceMs !== undefined) response.setHeader("connection", "close");

	if (pathname === "/slow") {
		sendSlowly(response, Number(searchParams.get("seconds") ?? 6));
		return;
	}

	const draining = drainingSinceMs === undefined ? {} : { drainingMs: Math.round(nowMs() - drainingSinceMs) };
	response.writeHead(200, { "content-type": "application/json" });
	response.end(`${JSON.stringify({ service: "api", instance: hostname(), path: pathname, ...draining })}\n`);
});
server.listen(port, () => console.log(`api ${hostname()} listens on ${port}`));

/** Sends a numbered line every 100 ms. */
function sendSlowly(response, seconds) {
	const lines = Math.min(Math.max(Math.round(seconds * 10), 1), 6000);
	response.writeHead(200, { "content-type": "text/plain" });

	let line = 0;
	const timer = setInterval(() => {
		line++;
		response.write(`${hostname()} ${line}/${lines}\n`);
		if (line < lines) return;
		clearInterval(timer);
		response.end();
	}, 100);
	response.on("close", () => clearInterval(timer));
}

function drain() {
	if (drainingSinceMs !== undefined) return;
	drainingSinceMs = nowMs();
	console.log(`api ${hostname()} drains`);

	const timer = setInterval(() => {
		const quiet = running === 0 && nowMs() - Math.max(lastRequestMs, drainingSinceMs) >= drainQuietMs;
		if (!quiet && nowMs() - drainingSinceMs < drainMaxMs) return;
		clearInterval(timer);

		console.log(
			`api ${hostname()} closes its port after ${Math.round(nowMs() - drainingSinceMs)} ms; open requests: ${running}`,
		);
		// Closes idle connections immediately, and exits after the last request.
		server.close(() => process.exit(0));
	}, 50);
}

for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, drain);
