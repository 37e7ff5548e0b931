import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { describe, expect, it } from "vitest";
import type { ProbePlan } from "./plan.ts";
import { probes } from "./probes.ts";
import { probePlan } from "./testing/probe-plan.ts";

const never = new AbortController().signal;

async function probeOutput(kind: string, change: Partial<ProbePlan>): Promise<string> {
	const outcome = await probes[kind]?.(probePlan({ kind, timeoutMs: 500, ...change }), never);
	expect(outcome?.status).toBe("critical");
	return outcome?.output ?? "";
}

const http = (url: string, change: Partial<NonNullable<ProbePlan["http"]>> = {}) => ({
	http: {
		url,
		method: "GET",
		header: {},
		body: "",
		disableRedirects: false,
		tlsServerName: "",
		tlsSkipVerify: false,
		...change,
	},
});

describe("an address that cannot be right is explained", () => {
	it.each([
		["::1:8080", "too many colons in address; put an IPv6 address in brackets: [::1]:8080"],
		["fd00::5:443", "put an IPv6 address in brackets: [fd00::5]:443"],
		["http://10.0.0.1:80", "use HOST:PORT without http://"],
		["10.0.0.1:99999", "invalid port"],
		["10.0.0.1:-1", "invalid port"],
		["10.0.0.1:web", "unknown port"],
		["10.0.0.1:80/health", "use HOST:PORT with a numeric port"],
		["10.0.0.1:", "missing port"],
		["[::1]", "missing port"],
		["[::1:80", "missing ']'"],
		["", "missing address"],
		["db :80", "a space or a line break"],
		["db\n:80", "a space or a line break"],
		["user:secret@db:80", "without a user name or password"],
	])("%j", async (target, reason) => {
		for (const kind of ["tcp", "udp", "h2ping", "grpc"]) {
			// In the target of a gRPC check, the text after a slash is the name of a service.
			if (kind === "grpc" && target.includes("/")) continue;
			const output = await probeOutput(kind, { target });
			expect(kind === "grpc" ? output.replaceAll("\\", "") : output).toContain(reason);
			expect(output).not.toContain("secret");
		}
	});

	it.each([
		["127.0.0.1:8080/health", 'unsupported protocol scheme ""; add the scheme: http://127.0.0.1:8080/health'],
		["localhost:8080", "add the scheme: http://localhost:8080"],
		["/health", 'unsupported protocol scheme ""'],
		["//host/health", "add the scheme: http://host/health"],
		["ftp://host/", 'unsupported protocol scheme "ftp"; use http:// or https://'],
		["", 'unsupported protocol scheme ""'],
		["http:/host/", "no Host in request URL"],
		["http:///health", "no Host in request URL"],
		["http://", "no Host in request URL"],
		["http://::1:8080/", "put an IPv6 address in brackets"],
		["http://host:99999/", "invalid port 99999"],
		["http://host:web/", "invalid port"],
		["http://[fe80::1%eth0]:80/", "cannot include an IPv6 zone (%eth0)"],
		["http://[::zz]:80/", 'invalid host name "[::zz]:80"'],
		["http://ho st/", 'invalid host name "ho st"'],
		["http://user:se/cret@host/", "percent-encode any special characters in the password"],
		["user:secret@host/", "add the scheme: http://user:***@host/"],
	])("HTTP %j", async (url, reason) => {
		const output = await probeOutput("http", http(url));
		expect(output).toContain(reason);
		expect(output).not.toMatch(/secret|cret@/);
	});
});

describe("values that Node refuses are the result of the check", () => {
	it.each([
		[[""], "no command"],
		[["true", "a\0secret"], "NUL byte"],
		[["\0"], "NUL byte"],
		[["true", "x".repeat(3_000_000)], "fork/exec true: "],
		[[], "no command"],
		[["/"], "fork/exec /: "],
	])("script %#", async (args, reason) => {
		const output = await probeOutput("script", { args });
		expect(output).toContain(reason);
		expect(output).not.toContain("secret");
	});

	it.each([
		["logs.internal.invalid:514", /^dial udp: lookup logs\.internal\.invalid/],
		["127.0.0.1:0", /port 0/],
		["a..b:514", /^dial udp: lookup a\.\.b|^getaddrinfo/],
	])("UDP %s", async (target, reason) => {
		expect(await probeOutput("udp", { target })).toMatch(reason);
	});

	it.each([
		["a header's name", { header: { "a b": ["c"] } }],
		["a header's value", { header: { a: ["b\nc"] } }],
		["a method", { method: "NO METHOD" }],
	])("%s of an HTTP check", async (_, change) => {
		expect(await probeOutput("http", http("http://127.0.0.1:1/", change))).toMatch(
			/^\w+[^"]* "http:\/\/127\.0\.0\.1:1\/": /,
		);
	});
});

describe("an HTTP check whose server behaves oddly", () => {
	async function serving(response: string, check: (url: string) => Promise<void>): Promise<void> {
		const server = createTcpServer((socket) => {
			socket.on("error", () => {});
			socket.once("data", () => socket.end(response));
		}).listen(0, "127.0.0.1");
		await once(server, "listening");
		await check(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
		server.close();
	}

	it.each([
		["HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n", "101 Switching Protocols"],
		["", "connection reset by peer"],
		["nonsense\r\n\r\n", "Parse Error"],
		["HTTP/1.1 302 Found\r\nLocation: ftp://u:secret@h/\r\n\r\n", 'unsupported protocol scheme "ftp"'],
		["HTTP/1.1 302 Found\r\nLocation: http://h:x/\r\n\r\n", "an invalid URL"],
	])("%j", async (response, reason) => {
		await serving(response, async (url) => expect(await probeOutput("http", http(url))).toContain(reason));
	});

	it("uses the status of a response whose body is truncated", async () => {
		await serving("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf", async (url) => {
			const outcome = await probes["http"]?.(probePlan(http(url)), never);
			expect(outcome).toEqual({ status: "passing", output: `HTTP GET ${url}: 200 OK Output: half` });
		});
	});

	it("sends the password of the URL and does not show it", async () => {
		const server = createServer((request, response) => {
			response.end(Buffer.from(request.headers.authorization?.slice(6) ?? "", "base64"));
		}).listen(0, "127.0.0.1");
		await once(server, "listening");
		const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
		const outcome = await probes["http"]?.(probePlan(http(`http://me:pass%20word@${address}/`)), never);
		expect(outcome?.output).toBe(`HTTP GET http://me:***@${address}/: 200 OK Output: me:pass word`);
		server.close();
	});
});

it("a URL or an address without a host means this machine", async () => {
	const server = createServer((_, response) => response.end("here")).listen(0);
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	const answered = await probes["http"]?.(probePlan(http(`http://:${port}/`)), never);
	expect(answered).toEqual({ status: "passing", output: `HTTP GET http://:${port}/: 200 OK Output: here` });
	expect((await probes["tcp"]?.(probePlan({ target: `:${port}` }), never))?.status).toBe("passing");
	server.close();
});

it("a URL with invisible characters at its ends works", async () => {
	const server = createServer((_, response) => response.end("here")).listen(0, "127.0.0.1");
	await once(server, "listening");
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
	for (const given of [`\ufeff${url}`, `${url}\u200b`, ` ${url}\n`])
		expect((await probes["http"]?.(probePlan(http(given)), never))?.status).toBe("passing");
	server.close();
});
