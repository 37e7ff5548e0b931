/** The requests that both proxies get, and how the application responds to each. */
import type { OutgoingHttpHeaders } from "node:http";
import { gzipSync } from "node:zlib";

interface Message {
	readonly headers?: OutgoingHttpHeaders;
	/** The body is sent with a `Content-Length`, unless `isStreamed` is set. */
	readonly body?: string | Buffer;
	readonly isStreamed?: true;
	readonly trailers?: Readonly<Record<string, string>>;
}

export interface Exchange extends Message {
	readonly method?: string;
	readonly path?: string;
	readonly response?: Message & { readonly status?: number; readonly hasEarlyHints?: true };
	/** The side that closes its connection early, and when. */
	readonly abort?: `${"client" | "application"} ${"before" | "during"} response` | "client during request";
	/** The only HTTP version in which a client can send this request. */
	readonly client?: "HTTP/1.1" | "HTTP/2";
}

const page = "<p>Some text that is worth compressing.</p>\n".repeat(100);
const html = { "Content-Type": "text/html" };
const gzip = { "Accept-Encoding": "gzip" };
const events = { headers: { "Content-Type": "text/event-stream" }, body: "data: 1\n\n", isStreamed: true } as const;
const grpc = { "Content-Type": "application/grpc" };
const grpcCall = {
	client: "HTTP/2",
	method: "POST",
	headers: { ...grpc, TE: "trailers" },
	body: "call",
	isStreamed: true,
} as const;

const upgrade = (Upgrade: string, more = {}): Exchange => ({
	client: "HTTP/1.1",
	headers: { Connection: "Upgrade", Upgrade, ...more },
});
const webSocket = upgrade("websocket", {
	"Sec-WebSocket-Key": btoa("sixteen bytes..."),
	"Sec-WebSocket-Version": "13",
});

export const exchanges: Readonly<Record<string, Exchange>> = {
	page: { headers: gzip, response: { headers: { ...html, ETag: '"v1"' }, body: page } },
	"page for a client without gzip": { response: { headers: html, body: page } },
	"small page": { headers: gzip, response: { headers: html, body: "small" } },
	"compressed page": {
		headers: gzip,
		response: { headers: { ...html, "Content-Encoding": "gzip" }, body: gzipSync(page) },
	},
	"response without a type": { response: { body: page } },
	HEAD: { method: "HEAD", response: { headers: html, body: page } },
	"not modified": {
		headers: { ...gzip, "If-None-Match": '"v1"' },
		response: { status: 304, headers: { ETag: '"v1"' } },
	},
	"conditional write": { method: "PUT", headers: { "If-Match": '"v1"' }, body: "new", response: { status: 204 } },
	"conditional write after compression": { method: "PUT", headers: { "If-Match": 'W/"v1"' }, body: "new" },
	range: {
		headers: { ...gzip, Range: "bytes=0-" },
		response: {
			status: 206,
			headers: { ...html, "Content-Range": `bytes 0-${page.length - 1}/${page.length}` },
			body: page,
		},
	},
	redirect: { response: { status: 302, headers: { Location: "http://app:3000/", "Set-Cookie": ["a=1", "b=2"] } } },
	"own error": { response: { status: 502, body: "mine" } },
	"too early": { response: { status: 425, body: "mine" } },
	"early hints": { response: { hasEarlyHints: true } },

	form: {
		method: "POST",
		headers: { "Content-Type": "application/x-www-form-urlencoded", Cookie: "a=1; b=2" },
		body: "a=1",
	},
	"empty POST": { method: "POST", body: "" },
	"GET with a body": { body: "{}" },
	"large upload": { method: "PUT", body: page.repeat(60) },
	"streamed upload": { method: "PATCH", body: page, isStreamed: true },
	"upload that expects 100": { method: "PUT", headers: { Expect: "100-continue" }, body: page },
	WebDAV: { method: "MOVE", headers: { Destination: "https://dav.example.com/a%20b", Depth: "0" }, body: "" },
	"request trailers": {
		method: "PUT",
		headers: { Trailer: "x-sum" },
		body: "a",
		isStreamed: true,
		trailers: { "x-sum": "1" },
	},
	"response trailers": {
		response: { headers: { Trailer: "x-sum" }, body: "a", isStreamed: true, trailers: { "x-sum": "1" } },
	},

	"unusual headers": { headers: { "X-Twice": ["a", "b"], "X-Empty": "", Api_key: "1", "X-Name": "Jos\xe9" } },
	"hop-by-hop headers": {
		client: "HTTP/1.1",
		headers: {
			Connection: "keep-alive, X-Hop",
			"X-Hop": "1",
			"Keep-Alive": "timeout=5",
			"Proxy-Authorization": "Basic YTpi",
		},
	},
	"forwarding headers": {
		headers: { "X-Forwarded-For": "198.51.100.7", "X-Forwarded-Proto": "https", "X-Forwarded-Host": "outer.test" },
	},
	"several proxies": {
		headers: {
			"X-Forwarded-For": ["192.0.2.1, 192.0.2.2", "2001:db8::1", "198.51.100.7"],
			"X-Note": "x-forwarded-for: 1",
		},
	},
	"port from a proxy": { headers: { "X-Forwarded-Port": "8443" } },
	Forwarded: { headers: { Forwarded: "for=198.51.100.7" } },

	"encoded path": { path: "/@scope%2Fname/a%20b+c%25%C3%A9;v=1?a=%2F&b=/./&c" },
	"single dots": { path: "/./a/././b/.?c=/./" },
	"double dots": { path: "/a/../b" },
	"path that Traefik normalizes": { path: "/a//%62%2f?a=1;b=2" },
	"stripped prefix": { path: "/MyApp/Page" },

	"gRPC call": {
		...grpcCall,
		response: { headers: grpc, body: "reply", isStreamed: true, trailers: { "grpc-status": "0" } },
	},
	"gRPC error": { ...grpcCall, response: { headers: { ...grpc, "grpc-status": "5" } } },
	"gRPC stream that the client cancels": {
		...grpcCall,
		response: { ...events, headers: grpc },
		abort: "client during response",
	},
	"upgrade to WebSocket": webSocket,
	"upgrade to WebSocket, closed by the application": { ...webSocket, abort: "application during response" },
	"upgrade to another protocol": upgrade("tailscale-control-protocol"),
	"offer of h2c": upgrade("h2c", { Connection: "Upgrade, HTTP2-Settings", "HTTP2-Settings": "" }),

	"client leaves during its upload": { method: "POST", body: "part", isStreamed: true, abort: "client during request" },
	"client leaves while it waits": { method: "POST", body: "{}", abort: "client before response" },
	"client leaves a stream": { headers: gzip, response: events, abort: "client during response" },
	"application fails": { method: "POST", body: "{}", abort: "application before response" },
	"application fails in a stream": { response: events, abort: "application during response" },
};
