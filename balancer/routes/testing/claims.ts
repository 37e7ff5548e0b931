import { parseRouteAddress } from "../../../protocol/routes/index.ts";
import type { RouteOptions } from "../../options/list.ts";
import type { RouteInstance } from "../instance.ts";
import type { Claim } from "../labels.ts";
import type { Route } from "../types.ts";

/** Returns the claim of a healthy instance, which is `shop-1` of the service `shop` on the node `m1` by default. */
export function claimFor(address: string, options: RouteOptions = {}, instance: Partial<RouteInstance> = {}): Claim {
	return {
		address: parseRouteAddress(address),
		options,
		instance: {
			...{ Node: "m1", ID: "shop-1", Name: "shop", Address: "172.17.0.2", Port: 80, Tags: [], Meta: {} },
			...{ Status: "passing", Failing: "", Weights: { Passing: 1, Warning: 1 }, CreateIndex: 1, ModifyIndex: 1 },
			...instance,
		},
	};
}

/** Returns an available route of the service `shop`. */
export function routeFor(address: string, fields: Partial<Route> = {}): Route {
	return {
		...{ key: address, address: parseRouteAddress(address), service: "shop", number: 1, claims: [] },
		...{ options: {}, previousOptions: [], redirectTo: undefined, vacantSinceMs: undefined, isAvailable: true },
		...fields,
	};
}
