import { isLoopback } from "./addresses.ts";
import type { Container } from "./container.ts";
import { type LabelDialect, translateLabels } from "./labels/index.ts";
import { generalMetadata, type MetadataSpelling, metadataOfPort, namedPorts } from "./metadata.ts";
import { nameFromImage } from "./names.ts";
import { type ServicePort, tcpPorts } from "./ports.ts";
import { hasAddress, isAddressKey, isRouteKey, type RouteMeta, withProblem } from "./route-keys.ts";

export interface RouteOptions {
	readonly spelling: MetadataSpelling;
	/** Other load balancers whose labels are translated (`-labels`). */
	readonly dialects: readonly LabelDialect[];
}

/** The routes that a container asks for. */
export interface ContainerRoutes {
	/** By TCP port. Undefined if the container has no route, so that keys such as `route_table` stay ordinary Meta. */
	readonly ports: ReadonlyMap<number, RouteMeta> | undefined;
	/** The name of routed services without `SERVICE_NAME`. */
	readonly name: string;
	readonly warnings: readonly string[];
}

/** Reads the routes of a container from its own keys, or else from the labels of other load balancers. */
export function containerRoutes(container: Container, { spelling, dialects }: RouteOptions): ContainerRoutes {
	const own = ownRoutes(container, spelling);
	const isOwn = [...own.values()].some(hasAddress);
	const translated = isOwn ? undefined : translateLabels(container, dialects);
	const { name = stableName(container), warnings = [] } = translated ?? {};
	const all = new Map(own);
	for (const [port, meta] of translated?.ports ?? []) {
		all.set(port, withOptions(meta, routeMetaOfPort(container, port, spelling)));
	}
	const routed = [...all].filter(([, meta]) => hasAddress(meta));
	if (routed.length === 0) return { ports: undefined, name, warnings };
	// `docker compose run` gives a task the labels of the service.
	if (container.labels["com.docker.compose.oneoff"] === "True") return { ports: new Map(), name, warnings: [] };
	const stray = strayOption(container, new Set(routed.map(([port]) => port)), spelling);
	const ports = new Map(routed.map(([port, meta]) => [port, stray === undefined ? meta : withProblem(meta, stray)]));
	return { ports, name, warnings };
}

/** Returns the route keys of each port. Addresses without a port apply to the only port, or else to 80. */
function ownRoutes(container: Container, spelling: MetadataSpelling): ReadonlyMap<number, RouteMeta> {
	const exposed = tcpPorts(container);
	const main = (exposed.length === 1 ? exposed[0] : undefined) ?? 80;
	const hasGeneral = [...generalMetadata(container, spelling).keys()].some(isAddressKey);
	const ports = new Set([...exposed, ...namedPorts(container, spelling, isRouteKey), ...(hasGeneral ? [main] : [])]);
	return new Map(
		[...ports].map((port) => {
			const { ofPort } = metadataOfPort(container, { innerPort: port, protocol: "tcp" }, spelling);
			const applies = (key: string) => port === main || ofPort.has(key) || !isAddressKey(key);
			return [port, new Map([...routeMetaOfPort(container, port, spelling)].filter(([key]) => applies(key)))];
		}),
	);
}

function routeMetaOfPort(container: Container, innerPort: number, spelling: MetadataSpelling): RouteMeta {
	const { values } = metadataOfPort(container, { innerPort, protocol: "tcp" }, spelling);
	// Lists in Compose files and `--env-file` keep quotes, which only the value of a header may need.
	const unquoted = (key: string, value: string) =>
		key.includes("_header_") ? value : value.trim().replace(/^"([^"]*)"$|^'([^']*)'$/, "$1$2");
	return new Map(
		[...values].flatMap(([key, value]) => (isRouteKey(key) ? [[key, unquoted(key, value)] as const] : [])),
	);
}

/** Adds the container's own options to each translated route, because users cannot know the numbers of those. */
function withOptions(translated: RouteMeta, own: RouteMeta): RouteMeta {
	const meta = new Map(translated);
	for (const prefix of [...translated.keys()].filter(isAddressKey)) {
		for (const [key, value] of own) {
			if (isAddressKey(key)) continue;
			const target = key.replace(/^route/, prefix);
			const former = key === "route_use" ? meta.get(target) : undefined;
			meta.set(target, former === undefined ? value : `${former},${value}`);
		}
	}
	return meta;
}

/** Returns a problem if an option names a port without a route, because it was probably meant to protect another port. */
function strayOption(
	container: Container,
	routed: ReadonlySet<number>,
	spelling: MetadataSpelling,
): string | undefined {
	const isOption = (key: string) => isRouteKey(key) && !isAddressKey(key);
	const hasEmptyAddress = new Set(namedPorts(container, spelling, isAddressKey));
	const port = namedPorts(container, spelling, isOption).find(
		(each) => !routed.has(each) && !hasEmptyAddress.has(each),
	);
	return port === undefined
		? undefined
		: `port ${port} has options of a route, but no route; the routed ports are ${[...routed].join(", ")}`;
}

/**
 * Returns a name that stays the same when the container is replaced, because the first service keeps a route. Two Compose projects can use the
 * same image, so their services are named after the project.
 */
function stableName({ labels, image }: Container): string {
	const [project, service, number] = ["project", "service", "container-number"].map(
		(name) => labels[`com.docker.compose.${name}`],
	);
	// Images that Compose has built have the first two labels, too.
	return project && service && number ? `${project}-${service}` : nameFromImage(image, false);
}

/** Returns why load balancers cannot reach a port that must be published at `address`; undefined if they can. */
export function publishingProblem({ innerPort, binding }: ServicePort, address: string): string | undefined {
	const at = address === "" || isLoopback(address) ? "ADDRESS" : address.includes(":") ? `[${address}]` : address;
	const advice = `publish it with -p ${at}::${innerPort}, or in Compose with ports: ["${at}::${innerPort}"]`;
	if (binding === undefined) return `port ${innerPort} is not published, so other machines cannot reach it; ${advice}`;
	return ["", "0.0.0.0", "::", address].includes(binding.hostAddress)
		? undefined
		: `port ${innerPort} is published only at ${binding.hostAddress}; ${advice}`;
}
