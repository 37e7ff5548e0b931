import { STATUS_CODES } from "node:http";
import { empty, plainText, type Reply } from "../handler/reply.ts";
import type { Exchange } from "../wire/exchange.ts";

/** Redirects like Go's `http.Redirect`: the response to a GET or HEAD request contains a page with a link. */
export function redirectReply({ method }: Exchange, path: string, search: string, status: number): Reply {
	const location = search === "" ? path : `${path}?${search}`;
	if (method !== "GET" && method !== "HEAD") return empty(status, { Location: location });

	const page = `<a href="${escapeHtml(location)}">${STATUS_CODES[status] ?? ""}</a>.\n\n`;
	return {
		status,
		headers: { Location: location },
		body: { kind: "bytes", bytes: new TextEncoder().encode(page), contentType: "text/html; charset=utf-8" },
	};
}

const htmlEscapes: Readonly<Record<string, string>> = {
	"&": "&amp;",
	"<": "&lt;",
	">": "&gt;",
	'"': "&#34;",
	"'": "&#39;",
};

function escapeHtml(text: string): string {
	return text.replaceAll(/[&<>"']/g, (character) => htmlEscapes[character] ?? character);
}

export function unknownPathReply(path: string): Reply {
	return plainText(
		404,
		path.startsWith("/v1/")
			? "Invalid URL path: not a recognized HTTP API endpoint\n"
			: "Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'\n",
	);
}
