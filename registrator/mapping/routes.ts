import { isLoopbackIp } from "../../lib/net/loopback.ts";
import {
	hasAddress,
	isAddressKey,
	isRouteKey,
	problemOption,
	problemText,
	type RouteMeta,
	unquote,
	withProblem,
} from "../../protocol/routes/meta-keys.ts";
import type { Container } from "../docker/container.ts";
import { type ServicePort, tcpPorts } from "../docker/ports.ts";
import {
	findMisspeltLabels,
	type LabelDialect,
	type MisspeltLabel,
	metaByPort,
	type Neighbours,
	type TraefikSettings,
	type TranslatedCheck,
	translateLabels,
	withMisspeltLabels,
} from "../importers/index.ts";
import type { ContainerMetadata } from "./metadata.ts";
import { nameFromImage } from "./names.ts";
import { findRouteTypos, hasEmptyRoute } from "./route-typos.ts";

const emptyRouteWarning =
	"ROUTE is empty, so the container has no route; does the Compose file use a variable that is not set?";

export interface RouteOptions {
	/** Other load balancers whose labels are translated (`-labels`). */
	readonly dialects: readonly LabelDialect[];
	readonly internal: boolean;
	/** Whether balancers can reach unpublished ports through the mTLS link between machines. Set only in disco-edge. */
	readonly hasLink?: boolean;
	readonly traefik?: TraefikSettings | undefined;
	readonly neighbours?: Neighbours | undefined;
}

/** The routes of one TCP port. */
export interface PortRoutes {
	/** The keys that balancers need. If any of them does not fit into Meta, the routes are disabled. */
	readonly meta: RouteMeta;
	/** The Meta keys that hold the warnings shown by `disco routes`. */
	readonly warnings?: RouteMeta;
	readonly check?: TranslatedCheck | undefined;
}

/** The routes that a container declares. */
export interface ContainerRoutes {
	/**
	 * The routes by TCP port. Undefined if the container has no route, so that keys such as `route_table` remain ordinary
	 * Meta.
	 */
	readonly ports: ReadonlyMap<number, PortRoutes> | undefined;
	/**
	 * The name of routed services that have no `SERVICE_NAME`. Undefined if no route has an address, so that a service is
	 * not renamed merely because of a mistyped route label.
	 */
	readonly name: string | undefined;
	/** The network that translated labels prefer. */
	readonly network?: string | undefined;
	/** Returns whether to drop this metadata key, because `ports` supplies the route keys instead. */
	readonly replacesKey: (key: string) => boolean;
	readonly warnings: readonly string[];
}

/**
 * Reads the routes of a container from its `SERVICE_ROUTE*` settings or, if it has none, from the labels of other load
 * balancers. A route's "problem" is an error that disables it; mistyped labels also cause one.
 */
export function containerRoutes(
	container: Container,
	metadata: ContainerMetadata,
	options: RouteOptions,
): ContainerRoutes {
	const nativeRoutes = new Map([...readNativeRoutes(container, metadata)].filter(([, meta]) => hasAddress(meta)));

	// Labels for other load balancers are translated only if the container has no `SERVICE_ROUTE` of its own.
	const dialects = nativeRoutes.size > 0 ? [] : options.dialects;
	const hasCheck = (innerPort: number) => definesCheck(metadata, innerPort);
	const translation = translateLabels(container, dialects, { ...options, hasCheck });
	const translated = metaByPort(translation);
	const warnings = [...translation.routes.flatMap((route) => route.warnings), ...(translation.notes ?? [])];

	// Collect the Meta of each port that has a route with an address, from either source.
	const routed = new Map(nativeRoutes);
	for (const [port, { meta }] of translated) {
		if (hasAddress(meta)) routed.set(port, withOptions(meta, readRouteMeta(metadata, port)));
	}

	const misspeltLabels = [...findMisspeltLabels(container, metadata.spelling), ...findRouteTypos(metadata)];
	if (routed.size === 0) {
		const isEmpty = hasEmptyRoute(metadata);
		if (isEmpty) warnings.push(emptyRouteWarning);

		// If a mistake explains why there is no route, publish it, so that `disco routes` can show it.
		const misspeltAddressLabel = misspeltLabels.find(({ addresses }) => addresses !== undefined);
		const emptyRoute = isEmpty && options.hasLink ? { problem: emptyRouteWarning, port: undefined } : undefined;
		const mistake = misspeltAddressLabel ?? emptyRoute;

		// Translated labels without an address already carry their own problem, so they take precedence.
		let ports: ContainerRoutes["ports"];
		if (translated.size > 0) ports = translated;
		else if (mistake !== undefined) ports = problemWithoutAddress(container, mistake);

		return { ports, name: undefined, replacesKey: () => false, warnings };
	}

	const strayOptionProblem = findStrayOption(metadata, new Set(routed.keys()));
	const ports = [...withMisspeltLabels(routed, misspeltLabels)].map(([port, meta]): [number, PortRoutes] => [
		port,
		{
			...translated.get(port),
			meta: strayOptionProblem === undefined ? meta : withProblem(meta, strayOptionProblem),
			check: translation.checks?.get(port),
		},
	]);

	const misspeltKeys = new Set(misspeltLabels.map(({ metaKey }) => metaKey));
	return {
		ports: new Map(ports),
		name: translation.name ?? stableName(container),
		network: translation.network,
		replacesKey: (key) => isRouteKey(key) || misspeltKeys.has(key),
		warnings: [...warnings, ...misspeltLabels.map(({ problem }) => problem)],
	};
}

/** Matches the keys that define a health check, as opposed to those that only configure one. */
const checkKeyPattern = /^check_(https?|cmd|script|ttl|tcp|grpc)$/;

function definesCheck(metadata: ContainerMetadata, innerPort: number): boolean {
	return [...metadata.forPort(innerPort).values].some(([key, value]) => checkKeyPattern.test(key) && value !== "");
}

/**
 * Returns a port whose Meta holds only a problem, so that `disco routes` can explain why the container has no route.
 */
function problemWithoutAddress(
	container: Container,
	label: Pick<MisspeltLabel, "problem" | "port">,
): ContainerRoutes["ports"] {
	const port = tcpPorts(container)[0] ?? label.port ?? 80;
	return new Map([[port, { meta: new Map([[`route_${problemOption}`, problemText(label.problem)]]) }]]);
}

/**
 * Returns the route keys of each port. Addresses that specify no port apply to the container's only port, or else to
 * port 80.
 */
function readNativeRoutes(container: Container, metadata: ContainerMetadata): ReadonlyMap<number, RouteMeta> {
	const exposed = tcpPorts(container);
	const mainPort = (exposed.length === 1 ? exposed[0] : undefined) ?? 80;
	const hasGeneral = [...metadata.generalKeys].some(isAddressKey);
	const ports = new Set([...exposed, ...metadata.namedPorts(isRouteKey), ...(hasGeneral ? [mainPort] : [])]);

	return new Map(
		[...ports].map((port) => {
			const { portSpecificKeys } = metadata.forPort(port);
			const applies = (key: string) => port === mainPort || portSpecificKeys.has(key) || !isAddressKey(key);
			return [port, new Map([...readRouteMeta(metadata, port)].filter(([key]) => applies(key)))];
		}),
	);
}

function readRouteMeta(metadata: ContainerMetadata, innerPort: number): RouteMeta {
	const { values } = metadata.forPort(innerPort);
	// Strip the quotes that Compose lists leave around values, except from header values, where they may be intended. An
	// empty pair of quotes is stripped even there, because it is meant to remove the header.
	const cleanValue = (key: string, value: string) =>
		key.includes("_header_") && unquote(value) !== "" ? value : unquote(value);

	return new Map(
		[...values].flatMap(([key, value]) => (isRouteKey(key) ? [[key, cleanValue(key, value)] as const] : [])),
	);
}

/**
 * Adds the container's `SERVICE_ROUTE_*` options to every translated route. Users cannot address these routes
 * individually, because they cannot know how the routes are numbered.
 */
function withOptions(translated: RouteMeta, nativeOptions: RouteMeta): RouteMeta {
	const meta = new Map(translated);
	for (const prefix of [...translated.keys()].filter(isAddressKey)) {
		for (const [key, value] of nativeOptions) {
			if (isAddressKey(key)) continue;

			const target = key.replace(/^route/, prefix);
			// These two options are lists, which are extended. All other options are replaced.
			const previous = key === "route_use" || key === "route_except" ? meta.get(target) : undefined;
			meta.set(target, previous === undefined ? value : `${previous},${value}`);
		}
	}
	return meta;
}

/**
 * Returns a problem if an option is set for a port that has no route, because it was probably meant to protect another
 * port.
 */
function findStrayOption(metadata: ContainerMetadata, routed: ReadonlySet<number>): string | undefined {
	const isOption = (key: string) => isRouteKey(key) && !isAddressKey(key);
	const portsWithAddressKey = new Set(metadata.namedPorts(isAddressKey));
	const port = metadata.namedPorts(isOption).find((each) => !routed.has(each) && !portsWithAddressKey.has(each));
	return port === undefined
		? undefined
		: `port ${port} has route options but no route; the routed ports are ${[...routed].join(", ")}`;
}

/**
 * Returns a service name that stays the same when the container is replaced. This matters because a route belongs to
 * the first service that claims it, so a replacement with another name would not get the route. The name is normally
 * that of the image, but a Compose service is named `PROJECT-SERVICE`, because two projects can use the same image.
 */
function stableName({ labels, image }: Container): string {
	const [project, service, number] = ["project", "service", "container-number"].map(
		(name) => labels[`com.docker.compose.${name}`],
	);
	// A container inherits the project and service labels from an image that Compose built. Only the container number
	// proves that Compose also started the container.
	const compat = false;
	return project && service && number ? `${project}-${service}` : nameFromImage(image, compat);
}

/** Returns why load balancers cannot reach a port that must be published at `address`, or undefined if they can. */
export function publishingProblem({ innerPort, binding }: ServicePort, address: string): string | undefined {
	const bracketed = address.includes(":") ? `[${address}]` : address;
	const host = address === "" || isLoopbackIp(address) ? "ADDRESS" : bracketed;
	const advice = `publish it with -p ${host}::${innerPort}, or in Compose with ports: ["${host}::${innerPort}"]`;

	if (binding === undefined) return `port ${innerPort} is not published, so other machines cannot reach it; ${advice}`;
	return ["", "0.0.0.0", "::", address].includes(binding.hostAddress)
		? undefined
		: `port ${innerPort} is published only at ${binding.hostAddress}; ${advice}`;
}
