import type { RouteInstanceReport, RouteReport } from "../../lib/api/index.ts";
import { hostPort } from "../../lib/ip-address.ts";
import { compareRoutes, routeAddressText } from "../../lib/routes/index.ts";
import { instancesOf, type Server } from "../haproxy/index.ts";
import { serverSuffix } from "./backends.ts";
import type { RouteDriver } from "./driver.ts";
import type { Claim } from "./labels.ts";
import { optionTexts } from "./options.ts";
import type { Reachability } from "./reachability.ts";
import type { Snapshot } from "./snapshot.ts";
import { noTraffic, type Traffic } from "./traffic.ts";
import type { Route } from "./types.ts";

/** What the balancer has observed. */
export interface Observations {
	readonly traffic: Pick<Traffic, "of">;
	readonly reachability: Pick<Reachability, "of">;
	/** Undefined with nginx. */
	readonly driver: Pick<RouteDriver, "hasBackend" | "certificateRefusal"> | undefined;
}

/** Returns the routes and the refused claims, failing ones first. */
export function routeReports(snapshot: Snapshot, seen: Observations): readonly RouteReport[] {
	const reports = [...snapshot.table.routes.values()].map((route) => routeReport(route, snapshot, seen));
	return [...reports, ...refusedReports(snapshot.table.refused)].sort(compareRoutes);
}

function routeReport(route: Route, snapshot: Snapshot, seen: Observations): RouteReport {
	const { key, address, options, redirectTo } = route;
	const { name = "", servers = [] } = snapshot.backends.get(route.number)?.backend ?? {};
	const bySuffix = new Map(servers.map((server) => [server.name.slice(server.name.lastIndexOf(".")), server]));
	const instances = route.claims.map((claim) =>
		instanceReport(claim, route, bySuffix.get(serverSuffix(claim.instance)), seen),
	);
	const ready = instances.filter(({ State, Reachable }) => State === "ready" && Reachable !== false).length;
	const { Certificate, problem: certificateProblem } = certificateOf(route, snapshot, seen);
	const unloaded = route.isAvailable && seen.driver?.hasBackend(name) === false;
	const asked = snapshot.backends.get(
		snapshot.context.authServices.get(options.forwardAuth?.service ?? "") ?? 0,
	)?.backend;
	const lacksAuth = asked?.servers.length === 0;
	const instanceProblems = instances.flatMap(({ ID, Problem }) => (Problem === "" ? [] : `${ID}: ${Problem}`));
	const problems = [
		route.vacantSinceMs === undefined ? undefined : "no instance has this address any more",
		unloaded ? "HAProxy has not loaded the rules of this route; if this lasts, its log says why" : undefined,
		lacksAuth ? `the service ${options.forwardAuth?.service} has no instance that can authenticate clients` : undefined,
		...(ready === 0 ? [...instanceProblems, certificateProblem] : [certificateProblem, ...instanceProblems]),
		ready === 0 && instances.length > 0 && instanceProblems.length === 0
			? "all instances are draining or have the weight 0"
			: undefined,
	].filter((problem) => problem !== undefined);
	const isDown = ready === 0 || lacksAuth || Certificate?.Source === "";
	return {
		Address: routeAddressText(address),
		Service: route.service,
		State: isDown ? "down" : problems.length > 0 ? "degraded" : "ok",
		Ready: ready,
		Total: instances.length,
		Problems: problems,
		Options: redirectTo === undefined ? optionTexts(options) : [`redirect to ${routeAddressText(redirectTo)}`],
		...(Certificate && { Certificate }),
		Traffic: seen.traffic.of(key),
		Instances: instances,
	};
}

function certificateOf({ address }: Route, { certificates }: Snapshot, { driver }: Observations) {
	if (address.scheme !== "https") return {};
	const refusal = driver?.certificateRefusal(address.host);
	const found = refusal === undefined ? certificates.certificates.get(address.host) : undefined;
	return {
		Certificate: {
			Source: found?.source ?? "",
			NotAfter: found === undefined ? "" : new Date(found.notAfterMs).toISOString(),
		} as const,
		problem:
			refusal ??
			certificates.problems.get(address.host) ??
			(found === undefined ? "waiting for its certificate" : undefined),
	};
}

function instanceReport(
	claim: Claim,
	route: Route,
	server: Server | undefined,
	seen: Observations,
): RouteInstanceReport {
	const { instance, problem, redirectTo } = claim;
	const base = {
		...placeOf(claim),
		Traffic: server === undefined ? noTraffic : seen.traffic.of(route.key, server.name),
	};
	if (problem !== undefined) return { ...base, State: "invalid", Problem: problem };
	if (redirectTo !== undefined) return { ...base, State: "ready", Problem: "" };
	if (instance.Status === "critical")
		return { ...base, State: "critical", Problem: `its check "${instance.Failing}" fails` };
	if (server === undefined) {
		const [leftOut = "it has another ROUTE_PROTOCOL than the newest instance"] = instancesOf([instance]).leftOut;
		return { ...base, State: "invalid", Problem: leftOut.replace(/^.* is left out: /s, "") };
	}
	if (server.state !== "ready" || server.weight === 0) return { ...base, State: "draining", Problem: "" };
	const why = seen.reachability.of(server);
	if (why === undefined) return { ...base, State: "ready", Problem: "" };
	return {
		...base,
		State: "ready",
		Reachable: why === "",
		Problem: why && `the balancer cannot connect to ${base.Address}: ${why}`,
	};
}

function placeOf({ instance: { ID, Node, Address, Port } }: Claim) {
	return { ID, Node, Address: hostPort(Address, Port) };
}

/** Returns one report for each service and address. */
function refusedReports(claims: readonly Claim[]): readonly RouteReport[] {
	const groups = new Map<string, { address: string; claims: Claim[] }>();
	for (const claim of claims) {
		const address = claim.address === undefined ? "" : routeAddressText(claim.address);
		const key = `${address} ${claim.instance.Name}`;
		const group = groups.get(key) ?? { address, claims: [] };
		groups.set(key, group);
		group.claims.push(claim);
	}
	return [...groups.values()].map(({ address, claims: own }) => ({
		Address: address,
		Service: own[0]?.instance.Name ?? "",
		State: "refused",
		Ready: 0,
		Total: own.length,
		Problems: [...new Set(own.map(({ problem = "" }) => problem))],
		Options: [],
		Traffic: noTraffic,
		Instances: own.map((claim) => ({
			...placeOf(claim),
			State: "invalid",
			Problem: claim.problem ?? "",
			Traffic: noTraffic,
		})),
	}));
}
