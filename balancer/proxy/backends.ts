import { hash } from "node:crypto";
import { crc32 } from "../../lib/checksum/index.ts";
import { type Server, selectInstances, takesRequests } from "../../template/haproxy/index.ts";
import {
	isLinked,
	type LinkProtocol,
	linkProtocol,
	linkServerOptions,
	withLinkAddress,
	withProxyProtocol,
} from "../link/servers.ts";
import { grpcServer } from "../options/grpc-servers.ts";
import { optionsIn, type RouteOptions } from "../options/list.ts";
import type { OptionContext } from "../options/option.ts";
import { serverLines } from "../options/protocol.ts";
import { inUsePredicate } from "../routes/in-use.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { Claim } from "../routes/labels.ts";
import { canServeWith, isProtectedBy } from "../routes/protection.ts";
import { deployStandbyPredicate } from "../routes/standby.ts";
import type { Route } from "../routes/types.ts";
import { withConnectChecks } from "./connect-checks.ts";
import { type Ejected, withEjections } from "./ejected-servers.ts";

/**
 * The HAProxy backend of a route. Its name is `route_NUMBER`, followed by checksums of the rules from the route's
 * options, if it has any: `route_7_aCHECKSUM_oCHECKSUM`. An HAProxy process that has not loaded these rules therefore
 * has no backend of this name, and cannot serve the route without them.
 */
export interface RouteBackend {
	readonly name: string;
	readonly servers: readonly Server[];
	/** The options that every `server` line of this backend has. */
	readonly serverLine: string;
	/** The instances that outlier ejection has taken out of rotation. */
	readonly ejected?: Ejected;
	/** Whether HAProxy may connect to an instance at an address that is neither a lease nor the mTLS link. */
	readonly usesRealAddresses?: boolean;
}

/**
 * Returns `usesRealAddresses` for a backend with these instances. A change needs a reload, so a container on another
 * machine counts by its published port and not by the state of the link, and `previous` stays while all are down.
 */
export function usesRealAddresses(instances: readonly RouteInstance[], previous: RouteBackend | undefined): boolean {
	if (instances.some(({ Lease, Port }) => Lease === undefined && Port !== 0)) return true;
	return previous?.usesRealAddresses === true && instances.every(({ Status }) => Status === "critical");
}

/**
 * Returns the name of a backend without rules. Spare backends, which let new routes start without a reload, have such
 * names.
 */
export function plainBackendName(number: number): string {
	return `route_${number}`;
}

/**
 * Builds a route's backend. Each claim is one instance's request to serve the route. An instance is included only if it
 * uses the route's protocol, and the route has all the protection that the instance's labels require.
 */
export function buildBackend(route: Route, context: OptionContext, ejected?: Ejected): RouteBackend {
	const { number, options, claims } = route;
	const serving = claims.filter(
		(claim) => isServing(claim) && claim.options.protocol === options.protocol && isProtectedBy(claim, options),
	);

	const accessChecksum = rulesChecksum("access", route, options, context);
	const otherChecksum = rulesChecksum("other", route, options, context);

	return {
		name: `${plainBackendName(number)}${accessChecksum}${otherChecksum}`,
		servers: claimServers(serving, route, context, ejected),
		...(ejected && { ejected }),
		serverLine: serverLines[options.protocol ?? "http"],
	};
}

/** Returns the part of a backend's name that stands for its access rules, or an empty string if it has none. */
export function accessChecksum(name: string): string {
	return /_a[0-9a-f]+/.exec(name)?.[0] ?? "";
}

/**
 * Returns the backend that serves a route until HAProxy has loaded the route's new rules. `name` is the backend's name
 * in the running process, which still applies the previous rules. The backend contains only the instances that require
 * exactly the previous access rules, or less protection than those give.
 */
export function previousBackend(name: string, route: Route, context: OptionContext): RouteBackend {
	// Find the options that the running process applies, by the access checksum in the backend's name.
	const loadedChecksum = accessChecksum(name);
	const matchesLoadedRules = (options: RouteOptions) =>
		rulesChecksum("access", route, options, context) === loadedChecksum;
	const loadedOptions = [...route.previousOptions, route.options].find(matchesLoadedRules);
	const isCompatible = (claim: Claim) =>
		matchesLoadedRules(claim.options) || (loadedOptions !== undefined && canServeWith(claim, loadedOptions));

	// `ROUTE_CALLERS` is enforced by HAProxy's map, which changes without a reload. The route's new callers therefore
	// already apply, and each instance must accept them.
	const { callers } = route.options;
	const acceptsCallers = (claim: Claim) => isProtectedBy(claim, { ...claim.options, ...(callers && { callers }) });

	const serving = route.claims.filter((claim) => isServing(claim) && isCompatible(claim) && acceptsCallers(claim));

	return {
		name,
		servers: claimServers(serving, route, context),
		serverLine: serverLines[serving[0]?.options.protocol ?? "http"],
	};
}

/**
 * Returns a checksum suffix for a backend's name, or an empty string if the route has no rules of this kind. `access`
 * rules (suffix `_a`) control who can reach an instance and how. `other` rules (suffix `_o`) are all the rest.
 */
function rulesChecksum(
	kind: "access" | "other",
	{ address }: Route,
	options: RouteOptions,
	context: OptionContext,
): string {
	const rules = optionsIn(options)
		.filter(({ changesAccess }) => kind === (changesAccess ? "access" : "other"))
		.flatMap(({ key, fields }) => fields?.(options[key], context) ?? []);
	if (kind === "access" && !address.scheme.startsWith("http")) rules.push({ Mode: "tcp" });
	if (rules.length === 0) return "";

	const prefix = kind === "access" ? "_a" : "_o";
	return prefix + hash("sha256", JSON.stringify([address, rules]), "hex").slice(0, 16);
}

function isServing({ problem, redirectTo }: Claim): boolean {
	return problem === undefined && redirectTo === undefined;
}

/**
 * Returns the servers for these claims. Instances that must not get new requests stay in the list, with weight 0 or in
 * maintenance.
 */
function claimServers(
	claims: readonly Claim[],
	route: Route,
	context: OptionContext,
	ejected?: Ejected,
): readonly Server[] {
	const mayGetRequests = inUsePredicate(route);
	const isOnStandby = deployStandbyPredicate(claims);

	const instances = claims.map(({ instance: claimed, options }) => {
		const instance = withProxyProtocol(claimed, options);
		if (isOnStandby(instance)) return asStandby(instance, route);

		const weight = mayGetRequests(instance) ? options.weight : 0;
		return weight === undefined ? instance : { ...instance, Weights: { Passing: weight, Warning: weight } };
	});

	const protocol = linkProtocol(claims[0] ?? route);
	const servers = withEjections(buildServers(instances, protocol, context), ejected);
	return protocol === "https" ? [...servers, ...grpcServers(servers)] : servers;
}

/**
 * Keeps new requests away from an instance that `disco deploy` has put on standby. Weight 0 would still let sticky
 * sessions through, so sticky routes put the server into maintenance instead. They do that only if probes are enabled,
 * because HAProxy does not check a server in maintenance, so only a probe can find out whether the instance is
 * listening.
 */
function asStandby(instance: RouteInstance, { options }: Route): RouteInstance {
	const movesSessions = options.sticky && options.probe !== false && instance.Status !== "critical";
	return movesSessions
		? { ...instance, Status: "maintenance", IsReplaced: true }
		: { ...instance, Weights: { Passing: 0, Warning: 0 } };
}

/**
 * Returns the additional servers that offer HTTP/2 for gRPC. HAProxy picks one by a random number below the count of
 * active servers, so there must be exactly that many. They lead only to instances that can be reached directly; gRPC
 * calls cross the mTLS link only if there is no such instance.
 */
function grpcServers(servers: readonly Server[]): readonly Server[] {
	const active = servers.filter(takesRequests);
	const direct = active.filter((server) => !isLinked(server));

	return active.flatMap((_, number) => {
		const server = direct[number % direct.length];
		return server === undefined ? [] : grpcServer(server, number);
	});
}

/** Returns the HAProxy servers for these instances. Each name ends with a checksum that identifies the instance. */
export function buildServers(
	instances: readonly RouteInstance[],
	protocol: LinkProtocol,
	{ hasLink = false }: OptionContext,
): readonly Server[] {
	const byKey = new Map(instances.map((instance) => [`${instance.Node}\0${instance.ID}`, instance]));
	const servers = selectInstances(instances.map(withLinkAddress)).instances.map(
		({ key, label, address, port, weight, draining }) => {
			const instance = byKey.get(key) as RouteInstance;
			const { nameSuffix, ...options } = linkServerOptions(instance, protocol, hasLink);
			const name = `${label}${nameSuffix}.${keyChecksum(key)}`;
			const drainingState = instance.IsReplaced ? "maint" : "drain";
			const server: Server = { name, address, port, weight, state: draining ? drainingState : "ready", ...options };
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
