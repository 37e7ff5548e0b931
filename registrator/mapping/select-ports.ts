import type { Container } from "../docker/container.ts";
import { type ServicePort, servicePorts } from "../docker/ports.ts";
import { selectNetwork } from "./addresses.ts";
import { withDefaultTcpCheck } from "./checks.ts";
import { type ContainerMetadata, isOff, type Metadata, metadataValue } from "./metadata.ts";
import type { MappingOptions } from "./options.ts";
import type { ContainerRoutes, PortRoutes } from "./routes.ts";
import { findOptOut, type Settings } from "./settings.ts";

/** A port that may become a service. */
export interface Candidate {
	readonly port: ServicePort;
	readonly metadata: Metadata;
	/** The network that `SERVICE_NETWORK` or `-network` selects for it. */
	readonly network: string | undefined;
	/** The routes of the container. */
	readonly routes: ContainerRoutes | undefined;
	/** The routes of this port. */
	readonly portRoutes: PortRoutes | undefined;
	readonly isRouted: boolean;
	/** True if the port is declared only in the settings, and is neither exposed nor published. */
	readonly isDeclared: boolean;
}

export interface SelectedPort extends Candidate {
	/**
	 * True if the container has several services. The port number is then appended to the name, unless the port has its
	 * own name.
	 */
	readonly needsSuffix: boolean;
}

export interface PortSelection {
	readonly all: readonly Candidate[];
	/** The ports that clients can reach. */
	readonly usable: readonly SelectedPort[];
}

/** Finds the ports of a container, and selects those that clients can reach. */
export function selectPorts(container: Container, settings: Settings, options: MappingOptions): PortSelection {
	const { metadata, routes, exposedPorts } = settings;
	const listPortsIncluding = (numbers: readonly number[]) => {
		const declared = numbers.map((port) => `${port}/tcp`);
		return servicePorts({ ...container, exposedPorts: [...exposedPorts, ...declared] }, options.compat);
	};

	const routedPorts = [...(routes?.ports?.keys() ?? [])];
	const implied = options.compat ? [] : impliedPorts(metadata, listPortsIncluding(routedPorts));
	const all = listPortsIncluding([...routedPorts, ...implied]).map((port) => {
		const candidate = toCandidate(port, container, settings, options);
		// Nothing shows that the container listens there. The setting may come from a file that all containers share.
		const isImplied = implied.includes(port.innerPort);
		return isImplied ? { ...candidate, metadata: withDefaultTcpCheck(candidate.metadata) } : candidate;
	});

	const reachable = all.filter(
		({ port, network, isRouted }) => options.internal || isRouted || (network ?? port.binding) !== undefined,
	);
	// `direct` ports are reached at a registered address, and `linked` ports only through the mTLS link.
	const direct = reachable.length > 0 ? reachable : portlessCandidates(container, settings, options);
	const linked = options.hasLink ? linkedCandidates(all, direct) : [];

	// If a container has several services, their names get the port as a suffix. To keep names stable, the count must not
	// change when a port is ignored, when one is added through the mTLS link or by a setting, or when a new image of a
	// routed service exposes another port. So ignored ports are counted, linked and implied ports are not, and a routed
	// service counts only the routed ports.
	const isCounted = ({ port }: Candidate) => !implied.includes(port.innerPort);
	const count = direct.filter(isCounted).length || all.filter(isCounted).length;
	const usable = [...direct, ...linked].map((candidate) => {
		const hasRouteName = candidate.isRouted && routes?.name !== undefined;
		return { ...candidate, needsSuffix: (hasRouteName ? routedPorts.length : count) > 1 };
	});

	return { all, usable };
}

function toCandidate(port: ServicePort, container: Container, settings: Settings, options: MappingOptions): Candidate {
	const { innerPort, protocol } = port;
	const { routes, exposedPorts } = settings;
	const metadata = settings.metadata.forPort(innerPort, protocol);
	const network = options.compat ? undefined : selectNetwork(container, metadataValue(metadata, "network"), options);

	const isKnown = (name: string) => exposedPorts.includes(name) || container.bindings[name] !== undefined;
	const isDeclared = !isKnown(`${innerPort}/${protocol}`) && !isKnown(String(innerPort));
	const portRoutes = protocol === "tcp" ? routes?.ports?.get(innerPort) : undefined;
	return { port, metadata, network, routes, portRoutes, isRouted: portRoutes !== undefined, isDeclared };
}

/**
 * Returns the TCP ports that exist only because `SERVICE_<port>_NAME` or `SERVICE_<port>_REGISTER` mentions them. The
 * host side of a published port does not count, because nothing listens on that port inside the container.
 */
function impliedPorts(metadata: ContainerMetadata, known: readonly ServicePort[]): number[] {
	const taken = new Set(known.flatMap(({ innerPort, binding }) => [innerPort, binding?.hostPort]));
	const mentionedPorts = metadata.namedPorts((key) => key === "name" || key === "register");

	return mentionedPorts.filter((innerPort) => {
		const merged = metadata.forPort(innerPort);
		const portSpecificValue = (key: string) =>
			merged.portSpecificKeys.has(key) ? metadataValue(merged, key) : undefined;
		const isRequested = portSpecificValue("name") !== undefined || !isOff(portSpecificValue("register") ?? "false");
		return isRequested && !taken.has(innerPort) && !duplicatesOnlyPortName(portSpecificValue("name"), metadata, known);
	});
}

/**
 * Returns whether `SERVICE_NAME` already gives this name to the container's only port. If so, the same name on another
 * port is left over from a previous image, and would add a dead instance to a healthy service.
 */
function duplicatesOnlyPortName(
	name: string | undefined,
	metadata: ContainerMetadata,
	known: readonly ServicePort[],
): boolean {
	const [onlyPort] = known;
	if (name === undefined || onlyPort?.protocol !== "tcp" || known.length > 1) return false;

	const onlyPortMetadata = metadata.forPort(onlyPort.innerPort);
	const compat = false;
	return (
		!onlyPortMetadata.portSpecificKeys.has("name") &&
		metadataValue(onlyPortMetadata, "name") === name &&
		findOptOut(onlyPortMetadata, compat) === undefined
	);
}

/** Implements `SERVICE_REGISTER=ip`, which gives a container without a usable port a service with port 0. */
function portlessCandidates(container: Container, settings: Settings, options: MappingOptions): readonly Candidate[] {
	const register = metadataValue(settings.metadata.forPort(0), "register");
	if (options.compat || register?.toLowerCase() !== "ip") return [];
	return [toCandidate({ innerPort: 0, protocol: "tcp", binding: undefined }, container, settings, options)];
}

/**
 * Returns the unpublished ports that balancers reach through the mTLS link between machines. These are the ports that
 * have a port-specific name, or all ports if none can be reached directly.
 */
function linkedCandidates(all: readonly Candidate[], direct: readonly Candidate[]): readonly Candidate[] {
	if (direct.length === 0) return all;
	return all.filter((candidate) => !direct.includes(candidate) && candidate.metadata.portSpecificKeys.has("name"));
}
