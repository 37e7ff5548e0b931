import type { BalancerLog } from "../../protocol/api/index.ts";
import { backendNumber } from "../../protocol/routes/backend-number.ts";
import { routeAddressText } from "../../protocol/routes/index.ts";
import { serverSuffix } from "../proxy/backends.ts";
import type { Snapshot } from "../proxy/snapshot.ts";
import { shortInstanceName } from "../routes/instance.ts";
import { lookupPath, matchRoute } from "../routes/match.ts";
import type { Route } from "../routes/types.ts";
import { describeCause } from "./causes.ts";
import type { LogLine } from "./log-line.ts";
import { hasLeftDuringHold, hasLeftWithoutResponse } from "./symptoms.ts";

/** One request in this balancer's part of `disco routes log`. */
export type RequestRecord = BalancerLog["Requests"][number];

/** Turns a log line into a request record, adding the route, the instance and the cause. */
export function describeRequest(line: LogLine, snapshot: Snapshot | undefined): RequestRecord {
	const route = snapshot && findRoute(line, snapshot);
	return {
		Time: line.time,
		Client: line.client,
		Method: line.method,
		Host: line.scheme === "tcp" && line.host === "" ? `:${line.port}` : line.host,
		Path: line.path,
		Status: hasLeftWithoutResponse(line) ? 0 : line.status,
		DurationMs: line.durationMs,
		Route: route === undefined ? "" : routeAddressText(route.address),
		// A service that is served by its name has no route, and its backend is called `SERVICE_backend`.
		Service: route?.service ?? /^(.+)_backend$/.exec(line.backend)?.[1] ?? "",
		Instance: hasLeftDuringHold(line) ? "" : instanceLabel(line.server, route),
		Termination: line.termination,
		Cause: describeCause(line, route),
	};
}

/**
 * Finds the route of a log line. A request that was rejected before it reached a route's backend is looked up by its
 * address.
 */
function findRoute(
	{ backend, scheme, host, path, port, isInside }: LogLine,
	{ backends, table: { routes } }: Snapshot,
): Route | undefined {
	const number = backendNumber(backend);
	if (number !== undefined) return backends.get(number)?.route;

	// Requests for an unknown address, and for a service that is served by its name, have no route.
	if (backend === "unknown" || backend.endsWith("_backend")) return undefined;

	if (isInside || backend === "forbidden") {
		// This is a request for an internal name. Several Compose projects may use the same one, in which case it is
		// unknown which route the client meant.
		const candidates = [...routes.values()].filter(
			({ address }) => address.scope !== undefined && address.port === port && (isInside || address.host === host),
		);
		return candidates.length === 1 ? candidates[0] : undefined;
	}

	// A plain HTTP request can also belong to an HTTPS route, which redirects it.
	if (scheme !== "tcp")
		return matchRoute(
			routes,
			{ host, port, path: lookupPath(path) },
			scheme === "http" ? ["http", "https"] : ["https"],
		);

	return (
		matchRoute(routes, { host: "", port, path: "" }, ["tcp"]) ?? matchRoute(routes, { host, port, path: "" }, ["tls"])
	);
}

/** Returns the name of the instance behind an HAProxy server, or an empty string if the request reached no instance. */
function instanceLabel(server: string, route: Route | undefined): string {
	if (server === "" || server === "hold" || server.startsWith("<")) return "";
	const instance = route?.claims.find((claim) => server.endsWith(serverSuffix(claim.instance)))?.instance;

	// If the instance has already left the catalog, use the server's name without the suffixes that the balancer has
	// added.
	if (instance === undefined) return server.replace(/(?:\.link-[0-9a-f]{16}|\.checked\d*)?\.[0-9a-f]{8}$/, "");
	return shortInstanceName(instance);
}
