import { expect, it } from "vitest";
import type { MergedRoute } from "../../protocol/api/index.ts";
import { buildStatus } from "../../status/status.ts";
import { healthy } from "../../status/testing/facts.ts";
import { toRouteStatus } from "./route-status.ts";

it.for([
	["is missing", ["down"], "certificate"],
	["is missing on one machine", ["ok", "down"], "certificate"],
	["is valid, although its renewal fails", ["degraded", "ok"], undefined],
] as const)("a route whose certificate %s", ([, states, cause]) => {
	const route = {
		...{ Address: "shop.example.com/v2", Cause: "certificate" },
		...{ Instances: [], Problems: ["the renewal has failed"], Balancers: states.map((State) => ({ State })) },
	} as unknown as MergedRoute;

	const { routes } = toRouteStatus({ ...buildStatus(healthy, 0), Routes: [route] });
	expect(routes.map(({ Cause }) => Cause)).toEqual([cause]);
});
