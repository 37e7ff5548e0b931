import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import type { RouteOptions } from "../../options/list.ts";
import { routeMapKey } from "../../routes/table.ts";
import { routeWith } from "../testing/simulated-site.ts";
import { Prober } from "./prober.ts";
import type { ProbeRequest } from "./request.ts";
import { probeTarget } from "./target.ts";

function keyedRoute(address: string, options: RouteOptions = {}) {
	const route = routeWith(1, options, 1, address);
	return { ...route, key: routeMapKey(route.address) };
}

/** Probes a route whose instance sends these redirects in turn, and then 500. Returns the requests and the result. */
async function probe(address: string, locations: readonly string[], options?: RouteOptions) {
	const route = keyedRoute(address, options);
	const routes = [
		route,
		keyedRoute("shop.test/auth"),
		keyedRoute("other.test"),
		keyedRoute("tcp://:9443"),
		keyedRoute("tls://mail.test"),
	];
	const sent: string[] = [];
	const headers: ProbeRequest["headers"][] = [];

	const prober = new Prober(new FakeClock(), async (request) => {
		const location = locations[sent.length];
		sent.push(request.path);
		headers.push(request.headers);
		expect([request.address, request.port, request.headers["cookie"]]).toEqual(["192.0.2.9", 1, undefined]);
		return { status: location === undefined ? 500 : 302, isGrpc: false, location };
	});

	const findRoute = (key: string) => routes.find((each) => each.key === key);
	const target = probeTarget(route, route.claims[0] ?? expect.unreachable(), findRoute, () => route.options);
	return { sent, headers, result: await prober.probe(target, "deployment") };
}

it.each<[string, string, string, RouteOptions?]>([
	["shop.test", "/login?next=%2F#top", "/login?next=%2F"],
	["shop.test", "login", "/login"],
	["shop.test", "https://SHOP.test:443/login", "/login"],
	["shop.test", "http://shop.test/login", "/login"],
	["shop.test", "/authors", "/authors"],
	["shop.test", "/a b\u00e4", "/a%20b%C3%A4"],
	["shop.test/app", "/app/login", "/login", { strip: ["/app"] }],
	["*.shop.test", "//disco-probe.shop.test/login", "/login"],
])("a probe of %s follows a redirect to %s", async (address, location, path, options) => {
	const { sent, result } = await probe(address, [location], options);
	expect([sent.slice(1), result?.State, result?.Status]).toEqual([[path], "fails", 500]);
});

it.each<[string, string, RouteOptions?]>([
	["shop.test", "https://other.test/"],
	["shop.test", "//other.test/"],
	["shop.test", "/\\other.test/"],
	["shop.test", "https://shop.test@other.test/"],
	["shop.test", "https://shop.test:9443/"],
	["shop.test", "http://192.0.2.9:2/"],
	["shop.test", "ftp://shop.test/"],
	["shop.test", "https://["],
	["shop.test", `/${"a".repeat(2_000)}`],
	["shop.test", "/AUTH/login"],
	["shop.test", "/%61uth"],
	["shop.test", "/admin", { except: ["/admin"] }],
	["shop.test", "/login", { exact: "/" }],
	["shop.test", "/login", { leftToOthers: { except: [], only: ["/api"] } }],
	["shop.test/app", "/login"],
	["shop.test/app", "/app/../login"],
	["http://shop.test", "https://shop.test/auth"],
	["http://shop.test/app", "https://shop.test/login"],
	["http://other.test", "https://other.test/"],
	["http://mail.test", "https://mail.test/login"],
])("a probe of %s ends at a redirect that leaves the route (%#)", async (address, location, options) => {
	const { sent, result } = await probe(address, [location], options);
	expect([sent.length, result?.State, result?.Status]).toEqual([1, "works", 302]);
});

it.each([
	["http://shop.test", "https://shop.test/", "https", "shop.test", "443"],
	["http://shop.test", "http://shop.test:8080/", "http", "shop.test:8080", "8080"],
	["shop.test", "https://shop.test:8443/", "https", "shop.test:8443", "8443"],
	["shop.test", "http://shop.test/", "https", "shop.test", "443"],
])("a probe of %s takes the scheme and port of %s along", async (address, location, scheme, host, port) => {
	const expected = { host, "x-forwarded-host": host, "x-forwarded-proto": scheme, "x-forwarded-port": port };
	const { headers } = await probe(address, [location, "/login"]);
	expect(headers.slice(1)).toMatchObject([expected, expected]);
});

it("names the last path, without the secrets that it may carry", async () => {
	const { result } = await probe("shop.test", ["/start", "/login;jsessionid=SECRET?token=SECRET"]);
	expect(result).toMatchObject({ Text: "GET / redirects to /login, which returns 500", RedirectedTo: "/login" });
});

it("follows five redirects, and calls more a loop", async () => {
	const chain = (length: number) => Array.from({ length }, (_, at) => `/login?try=${at}`);
	expect((await probe("shop.test", chain(5))).result?.Status).toBe(500);

	const { sent, result } = await probe("shop.test", chain(100));
	expect(sent).toHaveLength(6);
	expect(result).toMatchObject({ State: "responds", Status: 302, IsLoop: true, Text: "GET / redirects in a loop" });
});
