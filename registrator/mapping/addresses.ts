import { type Container, findNetwork } from "../docker/container.ts";
import type { ServicePort } from "../docker/ports.ts";

export interface AddressOptions {
	/** Whether to register the container's own address and port (`-internal`). */
	readonly internal: boolean;
	/** The value of `-ip`, or empty if not given. */
	readonly ip: string;
	/** The name of the label that contains the address (`-useIpFromLabel`), or empty if not given. */
	readonly addressLabel: string;
	/** The network in which containers are reached at their own addresses (`-network`), or empty if not given. */
	readonly network: string;
	/** The network to use when a container is reached at its own address and no other option selects a network. */
	readonly preferredNetwork?: string | undefined;
	/**
	 * Returns whether an address is on a bridge of this machine. It is set only if the balancer runs next to the
	 * registrator.
	 */
	readonly isBridged?: ((address: string) => boolean) | undefined;
	/** The address that the hostname resolves to, or empty if it does not resolve. */
	readonly hostAddress: string;
	/** The reason why `hostAddress` is probably not the host's real address, if there is one. */
	readonly hostAddressWarning?: string | undefined;
	/** True if only this machine can reach the containers, in which case a loopback address is correct. */
	readonly localOnly: boolean;
	/** Whether to behave exactly like the original registrator, including its bugs. */
	readonly compat: boolean;
}

/** The address and port of a service. An empty address stands for the address of the agent's node. */
export interface Endpoint {
	readonly address: string;
	readonly port: number;
}

/**
 * Returns the address and port to register for a container's port, or undefined if the port cannot be reached.
 *
 * `peer` is the container whose network this one uses (`--net=container:X`), if any. `network` is the result of
 * `selectNetwork`. If it is set, the container is reached at its own address and port in that network, even if the port
 * is not published.
 *
 * By default, the container's address is paired with the container's port, and the host's address with the published
 * port. `compat` reproduces two bugs of the original registrator: a published port in a user-defined network gets the
 * container's address but the host's port, which no client can reach, and a container without a network is registered
 * with an empty address.
 */
export function resolveEndpoint(
	container: Container,
	port: ServicePort,
	peer: Container | undefined,
	network: string | undefined,
	options: AddressOptions,
): Endpoint | undefined {
	const registeredPort = options.internal || network !== undefined ? port.innerPort : port.binding?.hostPort;
	if (registeredPort === undefined) return undefined;

	const labelAddress = addressFromLabel(container, options.addressLabel);
	const networkAddress = network === undefined ? undefined : addressIn(container, network);
	if (options.compat) {
		return { address: resolveCompatAddress(container, port, peer, labelAddress, options), port: registeredPort };
	}

	const address = labelAddress ?? networkAddress ?? resolvePortAddress(container, port, peer, options);
	return address === undefined ? undefined : { address, port: registeredPort };
}

/**
 * Returns the network through which a service is reached: the one in its metadata, or else `-network`. Returns
 * undefined if the container is in neither of them.
 */
export function selectNetwork(
	container: Container,
	requested: string | undefined,
	options: AddressOptions,
): string | undefined {
	const fullName = requested === undefined ? undefined : findNetwork(container, requested);
	if (fullName !== undefined) return fullName;

	return options.network !== "" && addressIn(container, options.network) !== undefined ? options.network : undefined;
}

/**
 * Returns a warning if the container is not in the network that its metadata specifies, or if it is in several networks
 * and no option selects one.
 */
export function networkWarnings(
	container: Container,
	requested: string | undefined,
	options: AddressOptions,
): readonly string[] {
	const networks = listNetworks(container);
	const list = networks.join(", ") || "none";
	if (requested !== undefined) {
		if (findNetwork(container, requested) !== undefined) return [];
		return [`SERVICE_NETWORK: the container is not in the network "${requested}"; its networks: ${list}`];
	}

	const isChosen = networks.includes(options.network) || networks.includes(options.preferredNetwork ?? "");
	const isAmbiguous = options.internal && !isChosen && networks.length >= 2;
	if (!isAmbiguous || container.networkMode.startsWith("container:")) return [];

	const used = mainNetwork(container, options);
	return [
		`it is in several networks (${list}) and is registered with its address in ${used}; choose another network with SERVICE_NETWORK or -network`,
	];
}

/**
 * Returns a bridge network to use for routes if the container's main network is not a bridge, because a machine cannot
 * reach its own containers through macvlan, ipvlan or overlay networks. Returns undefined if the main network is a
 * bridge, or if the container is in no bridge network.
 */
export function fallbackBridge(container: Container, options: AddressOptions): string | undefined {
	const { isBridged } = options;
	const networks = listNetworks(container);
	if (isBridged === undefined || networks.length < 2) return undefined;

	const bridges = networks.filter((network) => isBridged(addressIn(container, network) ?? ""));
	return bridges.includes(mainNetwork(container, options) ?? "") ? undefined : bridges[0];
}

/**
 * Returns the address in a label, without a prefix length such as the `/24` in `10.1.2.3/24`. Returns undefined if the
 * container does not have this label.
 */
function addressFromLabel(container: Container, label: string): string | undefined {
	const value = label === "" ? undefined : container.labels[label];
	if (value === undefined || value === "") return undefined;
	const slash = value.lastIndexOf("/");
	return slash < 0 ? value : value.slice(0, slash);
}

/**
 * Returns the address of a port if neither a label nor a selected network determines it, or undefined if the port
 * cannot be reached.
 */
function resolvePortAddress(
	container: Container,
	port: ServicePort,
	peer: Container | undefined,
	options: AddressOptions,
): string | undefined {
	const mode = container.networkMode;
	if (mode.startsWith("container:")) return peer && sharedAddress(container, peer, options);
	if (mode === "none") return undefined;
	if (mode === "host") return options.ip || options.hostAddress;
	if (options.internal) return isDisconnected(container) ? undefined : mainNetworkAddress(container, options);
	if (options.ip !== "") return options.ip;

	const bound = port.binding?.hostAddress ?? "";
	return bound === "" || bound === "0.0.0.0" || bound === "::" ? options.hostAddress : bound;
}

/**
 * Returns the address of a container that uses the network of `owner`, or undefined if it cannot be reached. An empty
 * address stands for the agent's node.
 */
function sharedAddress(container: Container, owner: Container, options: AddressOptions): string | undefined {
	if (owner.networkMode === "host") return "";

	// A restart gives the owner a new network namespace. The container stays in the old one, so the owner's address no
	// longer leads to it.
	const hasRestarted = owner.startedAtMs > container.startedAtMs;
	if (hasRestarted || hasUserModeNetwork(owner) || isDisconnected(owner)) return undefined;
	return mainNetworkAddress(owner, options);
}

/**
 * Returns whether a started container is not in any network. It must not be registered, because its empty address would
 * stand for the machine's address, where another program may be using the port. Services from files have no network
 * either, but the machine's address is correct for them. They are recognized by having no start time.
 */
function isDisconnected(container: Container): boolean {
	return container.startedAtMs > 0 && listNetworks(container).length === 0;
}

/**
 * Returns the address that the original registrator would use. The peer's address in the default bridge network
 * overrides everything else, and a published port in a user-defined network gets the container's address in that
 * network.
 */
function resolveCompatAddress(
	container: Container,
	port: ServicePort,
	peer: Container | undefined,
	labelAddress: string | undefined,
	options: AddressOptions,
): string {
	const mode = container.networkMode;
	if (mode.startsWith("container:") && peer !== undefined) return peer.addresses["bridge"] ?? "";
	if (labelAddress !== undefined) return labelAddress;

	if (options.internal) return mainNetworkAddress(container, options);
	if (options.ip !== "") return options.ip;
	if (!["bridge", "default", "host"].includes(mode)) return container.addresses[mode] ?? "";

	const bound = port.binding?.hostAddress ?? "";
	return bound === "" || bound === "0.0.0.0" ? options.hostAddress : bound;
}

/** Returns the container's address in its main network; empty if it has none. */
function mainNetworkAddress(container: Container, options: AddressOptions): string {
	return addressIn(container, mainNetwork(container, options) ?? "") ?? "";
}

/**
 * Returns the container's main network. This is the preferred network if the container is connected to it, or else the
 * network that the container was started with, or else its first network by name.
 */
function mainNetwork(container: Container, { preferredNetwork = "" }: AddressOptions): string | undefined {
	const mode = container.networkMode === "default" ? "bridge" : container.networkMode;
	return (
		[preferredNetwork, mode].find((each) => addressIn(container, each) !== undefined) ?? listNetworks(container)[0]
	);
}

/** Returns the container's IPv4 address in a network, or else its IPv6 address. */
function addressIn(container: Container, network: string): string | undefined {
	return container.addresses[network] ?? container.addresses6[network];
}

/** Returns the names of the networks in which the container has an address, sorted. */
function listNetworks(container: Container): string[] {
	return [...new Set([...Object.keys(container.addresses), ...Object.keys(container.addresses6)])].sort();
}

/**
 * Returns whether a container is in the default network of rootless Podman, where only its published ports can be
 * reached.
 */
export function hasUserModeNetwork({ networkMode }: Container): boolean {
	return /^(?:slirp4netns|pasta)(?::|$)/.test(networkMode);
}

/** Returns `address:port`, with brackets around an IPv6 address. */
export function hostAndPort(endpoint: Endpoint): string {
	const address = endpoint.address.includes(":") ? `[${endpoint.address}]` : endpoint.address;
	return `${address}:${endpoint.port}`;
}
