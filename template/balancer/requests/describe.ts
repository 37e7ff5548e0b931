import type { BalancerLog } from "../../../lib/api/index.ts";
import { routeAddressText } from "../../../lib/routes/index.ts";
import { backendNumber, serverSuffix } from "../proxy/backends.ts";
import type { Snapshot } from "../proxy/snapshot.ts";
import { shortInstanceName } from "../routes/instance.ts";
import { lookupPath, matchRoute } from "../routes/match.ts";
import type { Route } from "../routes/types.ts";
import { describeCause } from "./causes.ts";
import type { LogLine } from "./log-line.ts";

export type OwnRequest = BalancerLog["Requests"][number];

/** Turns a log line into a request record, adding the route, the instance and the cause. */
export function describeRequest(line: LogLine, snapshot: Snapshot | undefined): OwnRequest {
	const route = snapshot && findRoute(line, snapshot);
	return {
		Time: line.time,
		Client: line.client,
		Method: line.method,
		Host: line.scheme === "tcp" && line.host === "" ? `:${line.port}` : line.host,
		Path: line.path,
		Status: line.status,
		DurationMs: line.durationMs,
		Route: route === undefined ? "" : routeAddressText(route.address),
		Service: route?.service ?? /^(.+)_backend$/.exec(line.backend)?.[1] ?? "",
		Instance: instanceLabel(line.server, route),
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
	if (backend === "unknown" || backend.endsWith("_backend")) return undefined;

	if (isInside || backend === "forbidden") {
		// Several projects may use the same address. In that case, it is unknown which one the client meant.
		const candidates = [...routes.values()].filter(
			({ address }) => address.scope !== undefined && address.port === port && (isInside || address.host === host),
		);
		return candidates.length === 1 ? candidates[0] : undefined;
	}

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

function instanceLabel(server: string, route: Route | undefined): string {
	if (server === "" || server === "hold" || server.startsWith("<")) return "";
	const instance = route?.claims.find((claim) => server.endsWith(serverSuffix(claim.instance)))?.instance;
	// The instance may have left the catalog already.
	if (instance === undefined) return server.replace(/(?:\.link-[0-9a-f]{16}|\.checked\d*)?\.[0-9a-f]{8}$/, "");
	return shortInstanceName(instance);
}
