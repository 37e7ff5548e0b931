import { once } from "node:events";
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";

export type Answer = readonly [status: number, text: string, headers?: OutgoingHttpHeaders];
export type Api = (request: IncomingMessage, url: URL, body: string) => Promise<Answer>;
/** Passes a TXT record on to a real name server. */
export type Mirror = (action: "add" | "remove", name: string, quoted: string) => Promise<unknown>;

/** The zones of both stand-ins. Those that the tests use are on the last page. */
export const zoneNames = [
	...Array.from({ length: 120 }, (_, at) => `zone${at}.example.com`),
	"example.org",
	"lab.example.org",
];

/**
 * Serves an API. Each entry in `faults` replaces one of the next responses; an undefined entry leaves that response
 * unchanged.
 */
export async function serve(api: Api) {
	const requests: string[] = [];
	const faults: (Answer | undefined)[] = [];
	async function answer(request: IncomingMessage): Promise<Answer> {
		const body = Buffer.concat(await request.toArray()).toString();
		requests.push(`${request.method} ${request.url}`);
		return faults.shift() ?? api(request, new URL(request.url ?? "", "http://localhost"), body);
	}
	const server = createServer((request, response) => {
		void answer(request).then(([status, text, headers]) => response.writeHead(status, headers).end(text));
	});
	await once(server.listen(0, "127.0.0.1").unref(), "listening");
	return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests, faults };
}
