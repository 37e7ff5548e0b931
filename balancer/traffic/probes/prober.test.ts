import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import type { Route } from "../../routes/types.ts";
import { routeWith } from "../testing/simulated-site.ts";
import { Prober } from "./prober.ts";
import { probeRequest } from "./request.ts";
import { RequestedProbes } from "./requested-probes.ts";

/** Returns a prober for which the hosts `hang…` never respond. */
function start(route: Route = routeWith(1, {})) {
	const clock = new FakeClock();
	const sent: string[] = [];
	const prober = new Prober(clock, ({ headers: { host = "" } }, signal) => {
		sent.push(host);
		if (!host.startsWith("hang")) return Promise.resolve({ status: 200, isGrpc: false });
		return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
	});

	const requested = new RequestedProbes(prober, () => route);
	const startOrGet = (token: string) => requested.startOrGet(token, route, route.claims[0] ?? expect.unreachable());
	return { clock, sent, prober, startOrGet };
}

function targetOf(host: string) {
	const route = routeWith(1, {}, 1, host);
	return {
		key: host,
		request: () => probeRequest(route, route.claims[0] ?? expect.unreachable(), {}),
		redirect: () => undefined,
	};
}

it("sends one probe for each token, and at most two a second to an instance", async () => {
	const { clock, sent, startOrGet } = start();

	expect(startOrGet("a")?.State).toBe("pending");
	await clock.advanceAsync(1_000);
	expect(startOrGet("a")).toEqual({ State: "works", Status: 200, Text: "GET / returns 200", DurationMs: 0 });
	expect(sent).toHaveLength(1);

	for (let token = 0; token < 100; token++) {
		startOrGet(String(token));
		await clock.advanceAsync(10);
	}
	expect(sent.length).toBeLessThanOrEqual(4);
	expect(startOrGet("99")?.State).toBe("works");
});

it("probes neither a critical instance nor one that has ROUTE_PROBE=false", () => {
	const route = routeWith(1, {});
	const claims = route.claims.map((claim) => ({
		...claim,
		instance: { ...claim.instance, Status: "critical" as const },
	}));
	const [critical, unprobed] = [start({ ...route, claims }), start(routeWith(1, { probe: false }))];

	expect([critical.startOrGet("a")?.State, unprobed.startOrGet("a")]).toEqual(["pending", undefined]);
	expect([...critical.sent, ...unprobed.sent]).toEqual([]);
});

it("a thousand hanging routes delay neither a deployment nor a new suspicion", async () => {
	const { clock, sent, prober, startOrGet } = start();
	const results = Array.from({ length: 1_000 }, (_, at) => prober.probe(targetOf(`hang${at}.test`), "problem"));
	expect(sent).toHaveLength(16);

	startOrGet("a");
	expect(await prober.probe(targetOf("new.test"), "suspicion")).toMatchObject({ State: "works" });
	await clock.advanceAsync(10_000);
	expect(startOrGet("a")?.State).toBe("works");
	expect(await results[0]).toMatchObject({ State: "fails", Text: "GET / gets no response within 10 s" });

	prober.cancelAll();
	expect((await Promise.all(results)).filter((result) => result !== undefined)).toHaveLength(16);
});

it("limits the rate of probes that end immediately", async () => {
	const { clock, sent, prober } = start();
	for (let at = 0; at < 1_000; at++) void prober.probe(targetOf(`site${at}.test`), "suspicion");

	await clock.advanceAsync(999);
	expect(sent).toHaveLength(64);
});
