/** A fact of one exchange that differs between disco and Traefik. */
export interface Difference {
	readonly way: string;
	readonly backend: string;
	readonly client: string;
	readonly exchange: string;
	readonly fact: string;
	readonly ours: string | undefined;
	readonly theirs: string | undefined;
}

const lacksHeader = (name: string, { fact, ours }: Difference) =>
	fact === `request header ${name}` && ours === undefined;
const isUrl = (fact: string) => fact === "url" || fact === "request header :path";

/** The differences that the manual lists, keyed by the first cell of their row. */
export const documented: Readonly<Record<string, (difference: Difference) => boolean>> = {
	"`X-Forwarded-Server`": (each) => lacksHeader("x-forwarded-server", each),
	"`X-Forwarded-Proto` of a WebSocket": ({ fact, ours, theirs }) =>
		fact === "request header x-forwarded-proto" && ours === "http" && theirs === "ws",
	"`X-Real-Ip` behind a trusted proxy": ({ way, fact, ours }) =>
		way === "trusted" && fact === "request header x-real-ip" && ours === "198.51.100.7",
	"`Forwarded` from a client": (each) => each.way !== "trusted" && lacksHeader("forwarded", each),
	"missing `Accept-Encoding`": (each) => lacksHeader("accept-encoding", each),
	"`Expect: 100-continue`": (each) => lacksHeader("expect", each),
	"hop-by-hop headers": ({ exchange, fact }) =>
		exchange === "hop-by-hop headers" &&
		/^request header (?:connection|keep-alive|x-hop|proxy-authorization)$/.test(fact),
	"connection for a `POST`": ({ fact, ours }) => fact === "request header connection" && ours === "close",
	"letter case of header names": ({ fact, ours = "" }) =>
		fact.endsWith(" header trailer")
			? ours !== ""
			: /^spelling of .* (?:api_key|x-[a-z-]+|accept-encoding|date|forwarded|user-agent|vary)$/.test(fact) ||
				ours === "ETag" ||
				ours.startsWith("Sec-WebSocket"),
	"request trailers, `Content-Length: 0` and `Cookie`": ({ fact, ours }) =>
		["request trailer x-sum: 1", "request header content-length: 0", "request header cookie: a=1; b=2"].includes(
			`${fact}: ${ours}`,
		),

	"spelling of the URL": ({ fact, ours }) => isUrl(fact) && (ours === "/a//%62%2f?a=1;b=2" || ours === "/a/b/?c=/./"),
	"`..` in a path": ({ exchange, ours }) => exchange === "double dots" && ours === "400",

	"`Upgrade: h2c`": ({ exchange, ours }) => exchange === "offer of h2c" && ours === "200",
	"HTTP version to an instance with TLS": ({ backend, exchange, fact }) =>
		!exchange.startsWith("gRPC") && ["https-both version", "https-2 status"].includes(`${backend} ${fact}`),
	"server name to an instance with TLS": ({ way, backend, fact, ours }) =>
		fact === "server name" && ours === `${way}-${backend}.example.com`,

	"`ETag` of a compressed response": ({ way, ours, theirs }) => way === "compressed" && ours === `W/${theirs}`,
	"choice of responses to compress": ({ way, exchange, fact, ours }) =>
		way === "compressed" &&
		((fact === "response header vary" && exchange !== "page") ||
			(exchange === "page" && /^response header (?:content-length|transfer-encoding)$/.test(fact)) ||
			(exchange === "small page" && /^response header (?:content-length|\w+-encoding)$/.test(fact)) ||
			(exchange === "client leaves a stream" &&
				(fact === "response header content-encoding" || ours === "data: 1\n\n"))),
	"an instance that closes without a response": ({ exchange, fact, ours = "502" }) =>
		exchange === "application fails" && (fact === "status" ? ours === "502" : fact.startsWith("response")),
};
