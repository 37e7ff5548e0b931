// The decisions without a server. `cross-site-guard.test.ts` shows that a server applies them.
import { expect, test } from "vitest";
import { createCrossSiteGuard } from "./cross-site-guard.ts";

const defaults = {
	nodeName: "N1.example.com",
	compat: false,
	dnsDomains: ["consul"],
	allowedHosts: ["a.example", "*.b.example"],
};

function isRefused(method: string, headers: object, settings = {}, peer = "127.0.0.1"): boolean {
	const guard = createCrossSiteGuard({ ...defaults, ...settings });
	return guard.check(method, { host: "10.0.0.1:8500", ...headers }, () => peer)?.status === 403;
}

const site = (value: string) => ({ "sec-fetch-site": value });
const language = { "accept-language": "en" };

test.each<[object, boolean]>([
	[{}, false],
	[language, false],
	[{ referer: "http://other.example/page", "sec-fetch-mode": "cors" }, false],
	[site("same-site"), false],
	[site("cross-site"), true],
	[{ origin: "null", host: "null" }, true],
	[{ origin: "http://other.example" }, true],
	[{ referer: "http://other.example/page" }, true],
	[{ referer: "https://other.example/http://localhost" }, true],
	[{ referer: "http://10.0.0.1:8500/ui/" }, false],
	[{ origin: "http://other.example", ...site("same-origin") }, false],
	[{ origin: "http://other.example", ...site("none") }, false],
	[{ origin: "http://localhost:3000", ...site("cross-site") }, true],
	...["10.0.0.1:3000", "localhost:3000", "127.0.0.1", "[::1]:3000", "A.example.", "x.b.example"].map(
		(name): [object, boolean] => [{ origin: `https://${name}` }, false],
	),
	...["x.a.example", "xb.example", "localhost.other.example", "x.b.example.org"].map((name): [object, boolean] => [
		{ origin: `https://${name}` },
		true,
	]),
])("a write with %j is refused: %s", (headers, expected) => {
	expect(isRefused("PUT", headers)).toBe(expected);
	for (const method of ["GET", "HEAD", "OPTIONS"]) expect(isRefused(method, headers)).toBe(false);
});

test.each<[string, object, boolean]>([
	["other.example:8500", language, true],
	["other.example:8500", site("same-origin"), true],
	["other.example:8500", { referer: "http://other.example:8500/" }, true],
	["other.example:8500", {}, false],
	["other.example:8500", { ...language, "sec-fetch-mode": "cors" }, false],
	["other.example", { origin: "http://other.example" }, true],
	["other.example", { origin: "https://other.example" }, false],
	["other.example", language, false],
	...["", "consul", "[::ffff:10.0.0.1]", "app.localhost", "n1.example.com", "n1.node.consul", "a.example"].map(
		(name): [string, object, boolean] => [`${name}:8500`, language, false],
	),
])("a read through the name %s with %j is refused: %s", (host, headers, expected) => {
	expect(isRefused("GET", { host, ...headers })).toBe(expected);
});

test.each([
	[{}, "10.0.0.2", true],
	[{ deniesByDefault: true }, "127.0.0.1", true],
	[{ deniesByDefault: true }, "10.0.0.2", false],
	[{ compat: true }, "127.0.0.1", false],
	[{ allowedHosts: ["*"] }, "127.0.0.1", false],
])("with %j, a rebound name from %s is refused: %s", (settings, peer, expected) => {
	expect(isRefused("GET", { host: "other.example:8500", ...language }, settings, peer)).toBe(expected);
});
