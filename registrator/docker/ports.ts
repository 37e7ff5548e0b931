import type { Container, PortBinding } from "./container.ts";

/** A port of a container that can become a service. */
export interface ServicePort {
	/** The port inside the container. */
	readonly innerPort: number;
	/** `tcp`, `udp` or `sctp`. */
	readonly protocol: string;
	/** The host address and port at which it is published, if any. */
	readonly binding: PortBinding | undefined;
}

/**
 * Returns all exposed and published ports, sorted by number and protocol.
 *
 * A container cannot publish ports if it uses the host's network, another container's network, or no network. Each of
 * its exposed ports is then treated as if it were published under the same number.
 *
 * If a port has several bindings, the choice is deterministic: IPv4 before IPv6, then the lowest port. With `compat`,
 * the first binding in Docker's order is used, as in the original registrator.
 */
export function servicePorts(container: Container, compat: boolean): ServicePort[] {
	const names = new Set([...container.exposedPorts, ...Object.keys(container.bindings)]);
	return [...names].flatMap((name) => parsePort(name, container, compat)).sort(byNumberAndProtocol);
}

/** Returns the numbers of the exposed and published TCP ports, sorted. */
export function tcpPorts(container: Container): number[] {
	const compat = false;
	return servicePorts(container, compat).flatMap(({ innerPort, protocol }) => (protocol === "tcp" ? [innerPort] : []));
}

/** Returns whether ports cannot be published in this network mode: `host`, `none` or `container:X`. */
function isUnpublishable(networkMode: string): boolean {
	return networkMode === "host" || networkMode === "none" || networkMode.startsWith("container:");
}

function parsePort(name: string, container: Container, compat: boolean): ServicePort[] {
	const match = /^(\d+)(?:\/(\w+))?$/.exec(name);
	if (match === null) return [];

	const innerPort = Number(match[1]);
	const bindings = container.bindings[name] ?? [];

	// The original registrator treats every port that is not in Docker's list of bindings as a port of the host, whether
	// it is published or not.
	const isHostPort = compat ? container.bindings[name] === undefined : isUnpublishable(container.networkMode);
	const pickBinding = () => (compat ? bindings[0] : [...bindings].sort(byFamilyAndPort)[0]);
	const binding = isHostPort ? { hostAddress: "0.0.0.0", hostPort: innerPort } : pickBinding();
	return [{ innerPort, protocol: match[2] ?? "tcp", binding }];
}

function byNumberAndProtocol(a: ServicePort, b: ServicePort): number {
	return a.innerPort - b.innerPort || (a.protocol < b.protocol ? -1 : 1);
}

function byFamilyAndPort(a: PortBinding, b: PortBinding): number {
	return Number(a.hostAddress.includes(":")) - Number(b.hostAddress.includes(":")) || a.hostPort - b.hostPort;
}
