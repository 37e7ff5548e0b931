// A web server for the examples: node web.mjs NAME HOST PORT. It answers with its name. /health answers 200 while it is
// healthy: PUT /break makes it unhealthy (503), PUT /mend healthy. /metrics is for Prometheus.
import { createServer } from "node:http";

const [name, host, port] = process.argv.slice(2);
let healthy = true;
let requests = 0;

const server = createServer((request, response) => {
	const { pathname } = new URL(request.url ?? "/", "http://localhost");
	if (request.method === "PUT" && (pathname === "/break" || pathname === "/mend")) healthy = pathname === "/mend";
	requests++;
	response.writeHead(pathname === "/health" && !healthy ? 503 : 200, { "content-type": "text/plain" });
	if (pathname === "/health") response.end(healthy ? "healthy\n" : "unhealthy\n");
	else if (pathname === "/metrics") response.end(`# TYPE web_requests_total counter\nweb_requests_total ${requests}\n`);
	else response.end(`${name}\n`);
});
server.listen(Number(port), host, () => console.log(`${name} listens on ${host}:${port}`));
process.on("SIGTERM", () => process.exit(0));
