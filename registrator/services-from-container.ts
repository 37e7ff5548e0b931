import {
	type AddressOptions,
	endpointOfPort,
	fallbackBridge,
	hasUserModeNetwork,
	isLoopback,
	networkOfPort,
} from "./addresses.ts";
import { checkOfService } from "./checks.ts";
import type { Container } from "./container.ts";
import { serviceHealth } from "./health.ts";
import { type TranslatedCheck, withLoginNames } from "./labels/index.ts";
import { fittingRoutes, pairsMax, serviceMeta } from "./meta.ts";
import { isOff, type Metadata, metadataOfPort, metadataValue, serviceDrain, writtenSettings } from "./metadata.ts";
import { impliedPorts } from "./named-ports.ts";
import { nameFromImage, printable, serviceId } from "./names.ts";
import { type ServicePort, servicePorts } from "./ports.ts";
import type { WantedService } from "./registration.ts";
import { problemsOf, withProblem } from "./route-keys.ts";
import { type ContainerRoutes, containerRoutes, publishingProblem, type RouteOptions } from "./routes.ts";
import { withoutSecrets } from "./secrets.ts";
import { type ContainerPattern, isSelected } from "./selection.ts";
import { unusedSettings } from "./unused-settings.ts";

const portMax = 65_535;

export interface MappingOptions extends AddressOptions, RouteOptions {
	/** First part of every id: the host's name or `-owner`. */
	readonly owner: string;
	/** Register only services that have a name or a route in their metadata (`-explicit`). */
	readonly explicit: boolean;
	/** Balancers reach the ports that are not published, so these are registered, too. */
	readonly hasLink?: boolean;
	/** Draining time of services without `SERVICE_DRAIN` (`-drain`); 0: they do not drain. */
	readonly drainMs: number;
	/** Patterns of `-only` and `-exclude`; empty lists select all containers. */
	readonly only: readonly ContainerPattern[];
	readonly exclude: readonly ContainerPattern[];
}

export interface MappingResult {
	readonly services: readonly WantedService[];
	/** Warnings about settings that were left out or look wrong, with the container's name. */
	readonly warnings: readonly string[];
	/** Why the container has no services, with its name; undefined if it has some. */
	readonly skipped?: string;
	/** Set if `-only` or `-exclude` leaves the container to another registrator. */
	readonly isExcluded?: true;
	/** Set if some information is temporarily missing, so that another attempt is useful. */
	readonly incomplete?: true;
}

/**
 * Returns the services of a container: one for each port that can be reached.
 *
 * `peer` is the container whose network it uses, if there is one. `forcedTags` is the text of `-tags`, already rendered for this
 * container. The behaviour is described in `test/conformance/registrator/README.md`.
 */
export function servicesFromContainer(
	inspected: Container,
	peer: Container | undefined,
	forcedTags: string,
	given: MappingOptions,
): MappingResult {
	// Its inner port without an address would lead to whichever program has that port on the machine.
	const options =
		hasUserModeNetwork(inspected) && !given.compat ? { ...given, internal: false, hasLink: false } : given;
	const container = withLoginNames(inspected, options.traefik);
	const skipped = (reason: string) => `container ${container.name} is skipped: ${reason}`;
	if (!isSelected(container, options.only, options.exclude)) {
		return { services: [], warnings: [], skipped: skipped("-only or -exclude does not select it"), isExcluded: true };
	}
	const routes = options.compat ? undefined : containerRoutes(inspected, options);
	const warnings = [...(routes?.warnings ?? [])];
	// Warnings about the container itself are found once for each port.
	const lines = () => [...new Set(warnings.map((warning) => `container ${container.name}: ${warning}`))];
	const routed = [...(routes?.ports?.keys() ?? [])].map((port) => `${port}/tcp`);
	const preferredNetwork = routes?.network ?? fallbackBridge(peer ?? container, options);
	const portsWith = (more: readonly string[]) =>
		servicePorts({ ...container, exposedPorts: [...container.exposedPorts, ...more] }, options.compat);
	const implied = options.compat ? [] : impliedPorts(container, portsWith(routed), options.spelling);
	const ports = portsWith([...routed, ...implied.map((port) => `${port}/tcp`)]);
	const optionsOf = ({ innerPort, protocol }: ServicePort) =>
		routed.includes(`${innerPort}/${protocol}`) ? { ...options, preferredNetwork } : options;
	const all = ports.map((port) => withRoutes(reachOfPort(container, port, optionsOf(port)), routes, options));
	const usable = all.filter(
		({ port, network, routed }) => options.internal || (network ?? port.binding ?? routed) !== undefined,
	);
	if (usable.length === 0 && !options.compat) usable.push(...reachWithoutPort(container, options));
	// A login service needs no route. These ports and the implied ones do not count for the suffixes of the others, whose names must stay.
	const isCounted = ({ port }: Reach) => !implied.includes(port.innerPort);
	const count = usable.filter(isCounted).length || all.filter(isCounted).length;
	if (options.hasLink)
		usable.push(
			...all.filter((each) => !usable.includes(each) && (usable.length === 0 || each.metadata.ofPort.has("name"))),
		);
	if (!options.compat) warnings.push(...settingWarnings(container, all, usable, options));
	if (usable.length === 0) return { services: [], warnings: lines(), skipped: skipped(unreachable(ports)) };
	const refusals = new Set<string>();
	// Ignored ports also count when deciding whether names need a suffix, so that a name does not change when another port is
	// ignored.
	const drafts = usable.flatMap((reach) => {
		// A service without a published port is registered with the container's own address.
		const isOwn = reach.port.innerPort === 0 || isUnpublished(reach, options);
		const own = { ...optionsOf(reach.port), internal: options.internal || isOwn };
		// The name of a routed service must not change when a new image exposes another port.
		const suffixed = (reach.routed?.name === undefined ? count : routed.length) > 1;
		const draft = draftOfPort(container, reach, peer, forcedTags, suffixed, own);
		if ("refusal" in draft) {
			refusals.add(draft.refusal);
			return [];
		}
		warnings.push(...draft.warnings);
		return [draft];
	});
	const services = options.compat ? drafts.map(({ service }) => service) : withUniqueIds(drafts, warnings);
	return {
		services,
		warnings: lines(),
		...(services.length === 0 ? { skipped: skipped([...refusals].join("; ")) } : {}),
	};
}

/** Returns the warnings about settings without an effect, unless the container has opted out. */
function settingWarnings(
	container: Container,
	all: readonly Reach[],
	usable: readonly Reach[],
	options: MappingOptions,
): readonly string[] {
	const general = metadataOfPort(container, { innerPort: 0, protocol: "tcp" }, options.spelling);
	if (refusalByMetadata(general, { ...options, explicit: false }) !== undefined) return [];

	const unused = unusedSettings(writtenSettings(container, options.spelling), all, usable);

	// With -explicit, most containers are skipped, and disco-edge does not log them.
	const lacksPort =
		options.explicit && all.length + usable.length === 0 && metadataValue(general, "name") !== undefined;
	if (!lacksPort) return unused;
	const { prefix } = options.spelling;
	return [...unused, `${prefix}NAME is ignored, because the container exposes no port; write ${prefix}<port>_NAME`];
}

function isUnpublished({ port, routed }: Reach, { hasLink, ip }: MappingOptions): boolean {
	if (routed === undefined) return hasLink === true && port.binding === undefined;
	return hasLink ? publishingProblem(port, ip) !== undefined : port.binding === undefined;
}

/** Returns why none of a container's ports can be registered. */
function unreachable(ports: readonly ServicePort[]): string {
	if (ports.length === 0) return "it exposes no port; SERVICE_REGISTER=ip registers it without one";
	const names = ports.map(({ innerPort, protocol }) => `${innerPort}/${protocol}`).join(", ");
	return `it publishes none of its ports (${names}); publish one, or register its own address with -internal or -network`;
}

function unreachableNetwork({ networkMode }: Container): string {
	return networkMode.startsWith("container:")
		? "the container whose network it uses does not run, or has no address; if that one was restarted, restart this one too"
		: "the container has no network";
}

/** A port with its metadata, and the network through which it is reached, if one was selected. */
interface Reach {
	readonly port: ServicePort;
	readonly metadata: Metadata;
	readonly network: string | undefined;
	/** Set if the port has routes, with the name of a service that has none. */
	readonly routed?: { readonly name: string | undefined; readonly check: TranslatedCheck | undefined };
	readonly warnings: readonly string[];
}

/** Replaces the route keys in a port's metadata by those that apply to it. They come first, so that Meta has room for them, and warnings come last. */
function withRoutes(reach: Reach, routes: ContainerRoutes | undefined, options: MappingOptions): Reach {
	if (routes?.ports === undefined) return reach;
	const { port, metadata, network } = reach;
	const wanted = port.protocol === "tcp" ? routes.ports.get(port.innerPort) : undefined;
	const needsPublishing =
		!options.internal && !options.hasLink && network === undefined && (options.ip !== "" || port.binding === undefined);
	const problem = needsPublishing ? publishingProblem(port, options.ip || options.hostAddress) : undefined;
	const { meta = new Map<string, string>(), warnings = [], check } = wanted ?? {};
	const own = fittingRoutes(problem === undefined ? meta : withProblem(meta, problem));
	const others = [...metadata.values].filter(([key]) => !routes.replaces(key) && !own.has(key));
	// The log has the warnings that do not fit.
	const shown = [...warnings].slice(0, Math.max(0, pairsMax - own.size - others.length));
	const values = new Map([...own, ...Object.entries(check?.settings ?? {}), ...others, ...shown]);
	return {
		...reach,
		metadata: { ...metadata, values },
		...(wanted === undefined ? {} : { routed: { name: routes.name, check } }),
	};
}

function reachOfPort(container: Container, port: ServicePort, options: MappingOptions): Reach {
	const metadata = metadataOfPort(container, port, options.spelling);
	if (options.compat) return { port, metadata, network: undefined, warnings: [] };

	const labels = metadataOfPort({ ...container, environment: [] }, port, options.spelling);
	const published = withoutSecrets(metadata, labels, options.spelling.prefix);
	const { network, warnings } = networkOfPort(container, metadataValue(metadata, "network"), options);
	return { port, metadata: published.metadata, network, warnings: [...warnings, ...published.warnings] };
}

/**
 * Implements `SERVICE_REGISTER=ip`: if none of a container's ports can be registered, registers the container with port 0 and its
 * own address.
 */
function reachWithoutPort(container: Container, options: MappingOptions): Reach[] {
	const reach = reachOfPort(container, { innerPort: 0, protocol: "tcp", binding: undefined }, options);
	return metadataValue(reach.metadata, "register")?.toLowerCase() === "ip" ? [reach] : [];
}

interface Draft {
	readonly service: WantedService;
	readonly protocol: string;
	/** Whether the id comes from `SERVICE_ID`. */
	readonly named: boolean;
	readonly warnings: readonly string[];
}

/** The reason why a port is not registered. */
interface Refusal {
	readonly refusal: string;
}

function draftOfPort(
	container: Container,
	{ port, metadata, network, routed, warnings: networkWarnings }: Reach,
	peer: Container | undefined,
	forcedTags: string,
	suffixed: boolean,
	options: MappingOptions,
): Draft | Refusal {
	const givenName = metadataValue(metadata, "name");
	const refusal = refusalByMetadata(metadata, routed === undefined ? options : { ...options, explicit: false });
	if (refusal !== undefined) return { refusal };
	const endpoint = endpointOfPort(container, port, peer, network, options);
	if (endpoint === undefined)
		return { refusal: `port ${port.innerPort} has no address, because ${unreachableNetwork(container)}` };
	if (!options.compat && Math.max(endpoint.port, port.innerPort) > portMax) {
		return { refusal: `port ${Math.max(endpoint.port, port.innerPort)} is greater than ${portMax}` };
	}
	const warnings: string[] = [];
	const clean = (text: string) => {
		const kept = options.compat ? text : printable(text);
		if (kept !== text)
			warnings.push(`${JSON.stringify(text)} contains characters that URLs cannot contain; registered as ${kept}`);
		return kept;
	};
	const name = clean(givenName ?? routed?.name ?? nameFromImage(container.image, options.compat));
	// In the original registrator an empty name for the port also counts as set, and the image's name is then used without a
	// suffix.
	const exactName = (options.compat || givenName !== undefined) && metadata.ofPort.has("name");
	const { meta, warnings: metaWarnings } = serviceMeta(metadata, options.compat);
	const override = metadataValue(metadata, "enable_tag_override");
	const tagOverride = !options.compat && override !== undefined && !isOff(override);
	const { port: checkPort = endpoint.port, hostHeader } = routed?.check ?? {};
	const checked = { ...endpoint, port: checkPort };
	const subject = { metadata, endpoint: checked, containerId: container.id, innerPort: port.innerPort };
	const { check, warnings: checkWarnings } = checkOfService(subject, options.compat);
	const health = options.compat ? undefined : serviceHealth(container, metadata);
	const { drainMs, warnings: drainWarnings } = options.compat
		? { drainMs: 0, warnings: [] }
		: serviceDrain(metadata, options.drainMs);
	const givenId = metadataValue(metadata, "id");
	const service: WantedService = {
		id: clean(givenId ?? serviceId(options.owner, container.name, port.innerPort, port.protocol)),
		name: suffixed && !exactName ? `${name}-${port.innerPort}` : name,
		tags: serviceTags(metadata.values.get("tags") ?? "", forcedTags, port.protocol, options.compat),
		meta,
		address: endpoint.address,
		port: endpoint.port,
		...(endpoint.ipv6 === undefined ? {} : { ipv6: endpoint.ipv6 }),
		...(check === undefined
			? {}
			: { check: hostHeader ? { ...check, Header: { Host: [hostHeader], ...check.Header } } : check }),
		...(health === undefined ? {} : { health }),
		...(tagOverride ? { tagOverride } : {}),
		drainMs,
		innerPort: port.innerPort,
		containerHostName: container.hostName,
	};
	const loopback =
		isLoopback(endpoint.address) && !options.localOnly && (routed === undefined || options.ip === "")
			? [
					`${service.name} is registered at ${endpoint.address}, which other machines cannot reach; give an address with -ip`,
				]
			: [];
	const problems = routed === undefined ? [] : problemsOf(meta).map((problem) => `its route is disabled: ${problem}`);
	return {
		service,
		protocol: port.protocol,
		named: givenId !== undefined,
		warnings: [
			...warnings,
			...networkWarnings,
			...metaWarnings,
			...checkWarnings,
			...drainWarnings,
			...loopback,
			...problems,
		],
	};
}

/**
 * Returns why the metadata prevents a port from being registered, if it does. With `-explicit` a port needs a name, or
 * `SERVICE_REGISTER` with a value that does not mean "no". In the original registrator every value of `SERVICE_IGNORE` ignores
 * the port, even `false`.
 */
function refusalByMetadata(metadata: Metadata, { compat, explicit }: MappingOptions): string | undefined {
	const ignore = metadataValue(metadata, "ignore");
	if (ignore !== undefined && (compat || !isOff(ignore))) return `SERVICE_IGNORE is ${ignore}`;
	const register = compat ? undefined : metadataValue(metadata, "register");
	if (isOff(register)) return `SERVICE_REGISTER is ${register}`;
	const isNamed = metadataValue(metadata, "name") !== undefined || register !== undefined;
	return explicit && !isNamed ? "-explicit is set, and it has no SERVICE_NAME" : undefined;
}

/**
 * Gives each service of a container a unique id, because the registry keeps only one service for each id.
 *
 * A general `SERVICE_ID` applies to all ports, so the port is added to it, and also the protocol if it is not TCP. Without
 * `SERVICE_ID`, only SCTP and TCP services on the same port have the same id. The SCTP service then gets the suffix `:sctp` and
 * the tag `sctp`; otherwise it has neither.
 */
function withUniqueIds(drafts: readonly Draft[], warnings: string[]): WantedService[] {
	const uses = new Map<string, number>();
	for (const { service } of drafts) uses.set(service.id, (uses.get(service.id) ?? 0) + 1);
	return drafts.map(({ service, protocol, named }) => {
		if (uses.get(service.id) === 1) return service;
		if (!named) {
			return protocol === "sctp" ? { ...service, id: `${service.id}:sctp`, tags: [...service.tags, "sctp"] } : service;
		}
		const id = `${service.id}-${service.innerPort}${protocol === "tcp" ? "" : `-${protocol}`}`;
		warnings.push(
			`SERVICE_ID ${service.id} applies to several ports; port ${service.innerPort} is registered as ${id}`,
		);
		return { ...service, id };
	});
}

/** Splits a comma-separated list and leaves out empty elements. `\,` means a comma. `compat` keeps spaces around elements. */
function splitTags(text: string, compat: boolean): string[] {
	return text
		.split(/(?<!\\),/)
		.map((tag) => (compat ? tag : tag.trim()).replaceAll("\\,", ","))
		.filter((tag) => tag !== "");
}

/**
 * Returns the tags of a service: its own, then those of `-tags`, then `udp` for UDP.
 *
 * Each list keeps its order; `compat` reverses both, as the original registrator does.
 */
function serviceTags(own: string, forced: string, protocol: string, compat: boolean): string[] {
	const ordered = (text: string) => (compat ? splitTags(text, compat).reverse() : splitTags(text, compat));
	return [...ordered(own), ...ordered(forced), ...(protocol === "udp" ? ["udp"] : [])];
}
