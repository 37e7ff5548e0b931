import { groupBy } from "../../lib/collections/group-by.ts";
import type { MergedRoute, RouteInstanceReport, Tool } from "../api/index.ts";
import { isCrashCode } from "../api/tools.ts";
import { compareRoutes } from "./merge.ts";

const noTraffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };

/**
 * Adds the crashed containers that registrators report in `tools` to the routes of their services. A crashed container
 * is not in the catalog, so the balancers' reports do not include it.
 */
export function withCrashLoops(routes: readonly MergedRoute[], tools: readonly Tool[]): readonly MergedRoute[] {
	const crashing = tools.flatMap(({ Node, Problems = [] }) =>
		Problems.flatMap(({ Code, Text, Instances = [] }) =>
			isCrashCode(Code) ? Instances.map((instance) => ({ ...instance, Node, Code, Text })) : [],
		),
	);
	if (crashing.length === 0) return routes;

	const byService = groupBy(crashing, ({ Service }) => Service.toLowerCase());
	const amended = routes.map((route): MergedRoute => {
		const crashes = byService.get(route.Service.toLowerCase());
		if (crashes === undefined || route.State === "refused") return route;

		const missingInstances = crashes
			.filter(({ ID, Node }) => !route.Instances.some((each) => each.ID === ID && each.Node === Node))
			.map(
				({ ID, Node, Text }): RouteInstanceReport => ({
					ID,
					Node,
					Address: "",
					State: "invalid",
					Problem: Text,
					Traffic: noTraffic,
				}),
			);

		const texts = crashes.map(({ Text }) => Text);
		// The crash becomes the route's cause, unless the route already has a more specific one than having no instance.
		const isMainCause = route.State === "ok" || route.Cause === "no-instance";

		return {
			...route,
			State: route.State === "ok" ? "degraded" : route.State,
			...(isMainCause && { Cause: crashes[0]?.Code ?? "crash-loop" }),
			Problems: isMainCause ? [...texts, ...route.Problems] : [...route.Problems, ...texts],
			Total: route.Total + missingInstances.length,
			Instances: [...route.Instances, ...missingInstances],
		};
	});

	return amended.sort(compareRoutes);
}
