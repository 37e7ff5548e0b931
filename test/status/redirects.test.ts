import { expect, it } from "vitest";
import { routeMapKey } from "../../balancer/routes/table.ts";
import { Prober } from "../../balancer/traffic/probes/prober.ts";
import type { ProbeRequest } from "../../balancer/traffic/probes/request.ts";
import { probeTarget } from "../../balancer/traffic/probes/target.ts";
import { type Reply, routeWith } from "../../balancer/traffic/testing/simulated-site.ts";
import { findProbeObstacle } from "../../deploy/plan/probes.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { pinLines } from "../support/golden-lines.ts";

// The balancer's probes of two versions of an application that redirects, and the decision of `disco deploy`.

type Application = (request: ProbeRequest) => Reply;

const page =
	(status: number): Application =>
	() => ({ status });
const redirect =
	(location: string): Application =>
	() => ({ status: 301, location });

/** Redirects to HTTPS unless the proxy says that the visitor uses it, as frameworks do in production. */
const httpsOnly =
	(application: Application): Application =>
	(request) =>
		request.headers["x-forwarded-proto"] === "https"
			? application(request)
			: { status: 301, location: `https://shop.test${request.path}` };

const atPort =
	(application: Application): Application =>
	(request) =>
		request.headers["host"] === "shop.test:8443"
			? application(request)
			: { status: 301, location: "https://shop.test:8443/" };

const withLogin =
	(location: string, login: Application): Application =>
	(request) =>
		request.path === "/" ? { status: 302, location } : login(request);

function probe(addresses: readonly string[], application: Application) {
	const routes = addresses
		.map((address) => routeWith(1, {}, 1, address))
		.map((route) => ({ ...route, key: routeMapKey(route.address) }));
	const route = routes[0] ?? expect.unreachable();
	const findRoute = (key: string) => routes.find((each) => each.key === key);
	const target = probeTarget(route, route.claims[0] ?? expect.unreachable(), findRoute, () => route.options);

	const prober = new Prober(new FakeClock(), async (request) => ({
		isGrpc: false,
		location: undefined,
		...application(request),
	}));
	return prober.probe(target, "deployment");
}

const [plain, secure] = [["http://shop.test"], ["shop.test"]];
const loop = redirect("https://shop.test/");
const elsewhere = withLogin("https://shop.test:8443/auth", page(404));
const lines: string[] = [];

it.each<[string, readonly string[], Application, Application]>([
	["an HTTPS-only site behind a TLS proxy stays good", plain, httpsOnly(page(200)), httpsOnly(page(200))],
	["an HTTPS-only site behind a TLS proxy returns 500", plain, httpsOnly(page(200)), httpsOnly(page(500))],
	["a site behind a TLS proxy becomes HTTPS-only", plain, page(200), httpsOnly(page(200))],
	[
		"an HTTPS-only site has a relative redirect to a broken login",
		plain,
		httpsOnly(withLogin("/login", page(200))),
		httpsOnly(withLogin("/login", page(500))),
	],
	["an HTTPS-only site on an HTTPS route stays good", secure, httpsOnly(page(200)), httpsOnly(page(200))],
	[
		"an HTTPS-only site returns 500, and another route serves its HTTPS",
		[...plain, ...secure],
		httpsOnly(page(200)),
		httpsOnly(page(500)),
	],
	["a site at another port returns 500", secure, atPort(page(200)), atPort(page(500))],
	["a site gets a true loop, because it ignores the proxy's header", plain, httpsOnly(page(200)), loop],
	["a site on an HTTPS route gets a true loop", secure, page(200), loop],
	[
		"a site on an HTTPS route gets a true loop through HTTP",
		secure,
		page(200),
		(request) =>
			request.headers["x-forwarded-proto"] === "https" ? redirect("http://shop.test/")(request) : { status: 200 },
	],
	["a site that trusts only its CDN's own header stays good", plain, loop, loop],
	["a login outside of disco at another port stays good", secure, elsewhere, elsewhere],
	["a site gains a login outside of disco at another port", secure, page(200), elsewhere],
])("%s", async (_, addresses, previous, next) => {
	const [before, after] = [await probe(addresses, previous), await probe(addresses, next)];
	expect([before, after]).not.toContain(undefined);

	const obstacle = findProbeObstacle({ ...(after && { Probe: after }), Reachable: true }, before);
	lines.push(
		`before: ${before?.State}`,
		`after: ${after?.State}, ${after?.Text}`,
		obstacle ? "rolled back" : "deployed",
	);
});

pinLines("golden/redirects.txt", (testName) => [[testName, ...lines.splice(0)].join(" | ")]);
