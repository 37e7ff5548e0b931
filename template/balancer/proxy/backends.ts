import { hash } from "node:crypto";
import { crc32 } from "../../../lib/checksum/index.ts";
import { type Server, selectInstances, takesRequests } from "../../haproxy/index.ts";
import { isLinked, type LinkProtocol, linkProtocol, linkServerOptions, withLinkAddress } from "../link/servers.ts";
import { grpcServer } from "../options/grpc-servers.ts";
import { optionsIn, type RouteOptions } from "../options/list.ts";
import type { OptionContext } from "../options/option.ts";
import { serverLines } from "../options/protocol.ts";
import { inUse } from "../routes/in-use.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { Claim } from "../routes/labels.ts";
import { canServeWith, isProtectedBy } from "../routes/protection.ts";
import { inStandby } from "../routes/standby.ts";
import type { Route } from "../routes/types.ts";
import { withConnectChecks } from "./connect-checks.ts";
import { type Ejected, withEjections } from "./ejected-servers.ts";

/**
 * The backend of a route. Its name is `route_NUMBER`, followed by checksums of its rules, if it has any. A process that
 * has not loaded these rules therefore has no backend of this name, and cannot serve the route without them.
 */
export interface RouteBackend {
	readonly name: string;
	readonly servers: readonly Server[];
	/** The options of each server's line. */
	readonly serverLine: string;
	readonly ejected?: Ejected;
}

/** Returns the name of a backend without rules, such as a spare one. */
export function spareName(number: number): string {
	return `route_${number}`;
}

/** Returns the number in the name of a route's backend; undefined for other backends. */
export function backendNumber(backend: string): number | undefined {
	const digits = /^route_(\d+)(?:_[ao][0-9a-f]+)*$/.exec(backend)?.[1];
	return digits === undefined ? undefined : Number(digits);
}

/** Builds a route's backend from the claims that are compatible with the route's protocol and protection. */
export function buildBackend(route: Route, context: OptionContext, ejected?: Ejected): RouteBackend {
	const { number, options, claims } = route;
	const serving = claims.filter(
		(claim) => isServing(claim) && claim.options.protocol === options.protocol && isProtectedBy(claim, options),
	);

	return {
		name: `${spareName(number)}${checksum("a", route, options, context)}${checksum("o", route, options, context)}`,
		servers: claimServers(serving, route, ejected),
		...(ejected && { ejected }),
		serverLine: serverLines[options.protocol ?? "http"],
	};
}

/**
 * Returns the backend that serves a route under its previous rules, until HAProxy has loaded the new ones. It contains
 * only the instances that ask for the same access as the previous rules, or for less protection.
 */
export function previousBackend(name: string, route: Route, context: OptionContext): RouteBackend {
	const access = /_a[0-9a-f]+/.exec(name)?.[0] ?? "";
	const isLoaded = (options: RouteOptions) => checksum("a", route, options, context) === access;
	const loaded = [...route.previousOptions, route.options].find(isLoaded);

	const accepts = (claim: Claim) => isLoaded(claim.options) || (loaded !== undefined && canServeWith(claim, loaded));
	// Callers are enforced by the map, which needs no reload, so the new callers already apply.
	const { callers } = route.options;
	const hasCallers = (claim: Claim) => isProtectedBy(claim, { ...claim.options, ...(callers && { callers }) });
	const serving = route.claims.filter((claim) => isServing(claim) && accepts(claim) && hasCallers(claim));

	return {
		name,
		servers: claimServers(serving, route),
		serverLine: serverLines[serving[0]?.options.protocol ?? "http"],
	};
}

/**
 * Returns a checksum suffix for a backend's name. `a` covers the rules on who may reach an instance and how, and `o`
 * covers all other rules.
 */
function checksum(mark: "a" | "o", { address }: Route, options: RouteOptions, context: OptionContext): string {
	const rules = optionsIn(options)
		.filter(({ changesAccess }) => mark === (changesAccess ? "a" : "o"))
		.flatMap(({ key, fields }) => fields?.(options[key], context) ?? []);
	if (mark === "a" && !address.scheme.startsWith("http")) rules.push({ Mode: "tcp" });
	return rules.length === 0 ? "" : `_${mark}${hash("sha256", JSON.stringify([address, rules]), "hex").slice(0, 16)}`;
}

function isServing({ problem, redirectTo }: Claim): boolean {
	return problem === undefined && redirectTo === undefined;
}

function claimServers(claims: readonly Claim[], route: Route, ejected?: Ejected): readonly Server[] {
	const [isUsed, standsBy] = [inUse(route), inStandby(claims)];
	const instances = claims.map(({ instance, options }) => {
		if (standsBy(instance)) return asStandby(instance, route);

		const weight = isUsed(instance) ? options.weight : 0;
		return weight === undefined ? instance : { ...instance, Weights: { Passing: weight, Warning: weight } };
	});

	const protocol = linkProtocol(claims[0] ?? route);
	const servers = withEjections(buildServers(instances, protocol), ejected);
	return protocol === "https" ? [...servers, ...grpcServers(servers)] : servers;
}

/**
 * Keeps new requests away from an instance. Weight 0 would still let sticky sessions through, so sticky routes use
 * maintenance instead. That requires probes, because only a probe can then find out whether the instance is listening.
 */
function asStandby(instance: RouteInstance, { options }: Route): RouteInstance {
	const movesSessions = options.sticky && options.probe !== false && instance.Status !== "critical";
	return movesSessions
		? { ...instance, Status: "maintenance", IsReplaced: true }
		: { ...instance, Weights: { Passing: 0, Warning: 0 } };
}

/**
 * Returns one gRPC server per active server, because HAProxy picks a random number below that count. gRPC calls cross
 * the link only if no instance can be reached directly.
 */
function grpcServers(servers: readonly Server[]): readonly Server[] {
	const active = servers.filter(takesRequests);
	const direct = active.filter((server) => !isLinked(server));

	return active.flatMap((_, number) => {
		const server = direct[number % direct.length];
		return server === undefined ? [] : grpcServer(server, number);
	});
}

export function buildServers(instances: readonly RouteInstance[], protocol: LinkProtocol): readonly Server[] {
	const byKey = new Map(instances.map((instance) => [`${instance.Node}\0${instance.ID}`, instance]));
	const servers = selectInstances(instances.map(withLinkAddress)).instances.map(
		({ key, label, address, port, weight, draining }) => {
			const instance = byKey.get(key) as RouteInstance;
			const { mark, ...options } = linkServerOptions(instance, protocol);
			const name = `${label}${mark}.${keyChecksum(key)}`;
			const idleState = instance.IsReplaced ? "maint" : "drain";
			const server: Server = { name, address, port, weight, state: draining ? idleState : "ready", ...options };
			return { server, createIndex: instance.CreateIndex };
		},
	);

	return withConnectChecks(servers, protocol === "tcp" ? "" : serverLines[protocol]);
}

/** Returns the suffix that identifies an instance in its server's name. */
export function serverSuffix({ Node, ID }: RouteInstance): string {
	return `.${keyChecksum(`${Node}\0${ID}`)}`;
}

function keyChecksum(key: string): string {
	return crc32(Buffer.from(key)).toString(16).padStart(8, "0");
}
