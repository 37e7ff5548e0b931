import { expect, test } from "vitest";
import { parseNetwork, parseRouteAddress, routeAddressText } from "./index.ts";

test.each([
	["shop.example.com", "shop.example.com"],
	[" HTTPS://Shop.Example.com./API//v2/ ", "shop.example.com/api/v2"],
	["http://*.example.com", "http://*.example.com"],
	["bücher.example", "xn--bcher-kva.example"],
	["shop.example.com:443/api", "shop.example.com/api"],
	["http://shop.example.com:80", "http://shop.example.com"],
	["tcp://:5432", "tcp://:5432"],
	["tls://db.example.com", "tls://db.example.com"],
])("reads %j", (text, plain) => {
	expect(routeAddressText(parseRouteAddress(text))).toBe(plain);
});

test.each([
	["", "host name"],
	["a b.example.com", "host name"],
	["a.*.example.com", "host name"],
	["ex%61mple.com", "host name"],
	["ü\nber.example", "host name"],
	["example.com:8080", "omit the port"],
	["example.com:80", "omit the port"],
	["http://example.com:443", "omit the port"],
	["example.com/api/*", "matches everything below"],
	["example.com/a/../b", "a path may contain only"],
	["udp://:53", "must begin with"],
	["tcp://db:5432", "tcp://:PORT"],
	["tls://db.example.com/a", "cannot have a path"],
])("refuses %j", (text, reason) => {
	expect(() => parseRouteAddress(text)).toThrow(reason);
});

test("reads networks", () => {
	const texts = ["10.0.0.0/8", "FD00::/8", "10.0.0.1", "10.0.0.0/33", "office", "10.0.0.0/"];
	expect(texts.map(parseNetwork)).toEqual(["10.0.0.0/8", "fd00::/8", "10.0.0.1", undefined, undefined, undefined]);
});
