// The sample service of `disco dev`. It answers with the ID of the instance, and /health with 200 while it is healthy.
// PUT /break makes it unhealthy, PUT /mend healthy, so that you can watch it leave and return.
import { createServer } from "node:http";

// Without a listener, SIGUSR1 would open Node's debugger.
process.on("SIGUSR1", () => {});

const id = process.env.INSTANCE ?? "api";
const host = process.env.HOST ?? "127.0.0.1";
let healthy = true;

const server = createServer((request, response) => {
	const path = new URL(request.url ?? "/", "http://localhost").pathname;
	if (request.method === "PUT" && (path === "/break" || path === "/mend")) healthy = path === "/mend";
	response.writeHead(healthy || path !== "/health" ? 200 : 503, { "Content-Type": "text/plain", "X-Instance": id });
	response.end(path === "/health" ? (healthy ? "healthy\n" : "unhealthy\n") : `Hello from ${id}\n`);
});
server.listen(Number(process.env.PORT ?? 0), host, () => {
	const address = server.address();
	console.log(`listening ${typeof address === "object" ? address?.port : ""}`);
});

// The program that started this one holds the other end of its standard input. When that program ends, so does this
// one.
process.stdin.resume();
process.stdin.on("end", () => process.exit(0));
process.stdin.on("error", () => process.exit(0));
process.on("SIGTERM", () => process.exit(0));
