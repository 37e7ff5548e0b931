import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { type HttpProxy, openTunnel, selectProxy } from "./http-proxy.ts";

it.each([
	["vault.example.test", "", true],
	["localhost", "", false],
	["127.0.0.1", "", false],
	["vault.example.test", "*", false],
	["vault.example.test", "other.test, Example.test", false],
	["example.test", ".example.test", true],
	["vault.example.test", "*.example.test", false],
	["notexample.test", "example.test", true],
	["vault.example.test", "example.test:8200", false],
	["vault.example.test", "example.test:443", true],
	["192.0.2.7", "192.0.2.0/24", false],
	["192.0.2.7", "192.0.2.0/99,2.7", true],
	["2001:db8::1", "[2001:db8::1]:8200", false],
])("%s with NO_PROXY=%s uses the proxy: %s", (host, no_proxy, expected) => {
	const proxy = selectProxy({ protocol: "https", host, port: 8200 }, { HTTPS_PROXY: "proxy.test:3128", no_proxy });
	expect(proxy).toEqual(expected ? { protocol: "http", host: "proxy.test", port: 3128, headers: {} } : undefined);
});

it("chooses the variable by the protocol, and does not quote an invalid one", () => {
	const target = { protocol: "http", host: "a.test", port: 80 } as const;
	expect(selectProxy(target, { HTTPS_PROXY: "proxy.test" })).toBeUndefined();
	expect(() => selectProxy(target, { http_proxy: "socks5://u:p@proxy.test" })).toThrow(/^HTTP_PROXY is not [^@]+$/);
});

it("opens a tunnel with the proxy's password, and reports a refusal", async () => {
	const server = createServer().on("connect", ({ url, headers }, socket) => {
		const isKnown = headers["proxy-authorization"] === `Basic ${btoa("u:p@")}`;
		socket.end(isKnown ? `HTTP/1.1 200 OK\r\n\r\n${url}` : "HTTP/1.1 407 No\r\n\r\n");
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	const target = { protocol: "https", host: "a.test", port: 443 } as const;
	const { port } = server.address() as AddressInfo;
	const proxy = (user: string) => selectProxy(target, { HTTPS_PROXY: `http://${user}127.0.0.1:${port}` }) as HttpProxy;
	expect(String(await (await openTunnel(proxy("u:p%40@"), target, 5_000)).toArray())).toBe("a.test:443");
	await expect(openTunnel(proxy(""), target, 5_000)).rejects.toThrow("status 407");
});
