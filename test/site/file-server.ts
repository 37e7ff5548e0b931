import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";

export interface FileServer {
	/** The URL of the directory, with a trailing slash. */
	readonly url: string;
	close(): void;
}

const contentTypes: Readonly<Record<string, string>> = {
	".html": "text/html",
	".css": "text/css",
	".js": "text/javascript",
};

/** Serves a directory below the path `base`, like GitHub Pages. VitePress's own server listens on all addresses. */
export async function serveFiles(dir: string, base: string): Promise<FileServer> {
	const server = createServer((request, response) => {
		const { pathname } = new URL(request.url ?? "/", "http://localhost");
		const file = join(dir, pathname.slice(base.length), pathname.endsWith("/") ? "index.html" : "");
		if (!pathname.startsWith(base) || !existsSync(file)) return void response.writeHead(404).end();

		response.setHeader("Content-Type", contentTypes[extname(file)] ?? "application/octet-stream");
		response.end(readFileSync(file));
	});

	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));

	return {
		url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${base}`,
		close() {
			server.closeAllConnections();
			server.close();
		},
	};
}
