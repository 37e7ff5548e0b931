import { type Container, serviceName } from "./container.ts";
import { listNewVersionLabels, routeLabelPattern } from "./labels.ts";
import { anonymousVolumes, hasConcurrentWriters, type Versions, writablePaths } from "./mounts.ts";
import { findNetworkOwner } from "./network-users.ts";
import type { Project, Service } from "./project.ts";

const automaticPortPattern = /^0?$/;
/** Matches `SERVICE_ID`, and `SERVICE_80_ID` for a single port. */
const serviceIdLabelPattern = /^SERVICE_(?:\d+_)?ID$/i;
/** Matches a TCP route with a name, such as `tcp://db`, but not one with only a port, such as `tcp://:5432`. */
const tcpNamePattern = /tcp:\/\/[^:]/i;
const balanceLabelPattern = /^SERVICE_.*_BALANCE$/i;
const enabledValuePattern = /^(?:true|1|on|yes)$/i;

/**
 * Returns why the two versions must not run at the same time, or undefined if they may. `peers` are the containers on
 * the same host; if one of them already writes to the same data, the application can evidently share it.
 */
export function overlapObstacle(
	versions: Versions,
	isServed: boolean,
	peers: readonly Container[],
): string | undefined {
	const { service } = versions;
	const other = findObstacle(versions, isServed, peers);
	if (!service.definition.ports?.some(({ published = "" }) => isFixedPort(published))) return other;

	const advice = isServed && other === undefined ? ", which a service with a route or a name does not need" : "";
	return `it publishes a fixed port${advice}`;
}

/**
 * Returns an obstacle if another service uses this one's network, or is about to. It can be in only one network, and
 * the new version may not work without it, as with a VPN container that has the route of an application.
 */
export function sharedNetworkObstacle(
	{ name }: Service,
	{ services }: Project,
	users: readonly Container[],
): string | undefined {
	const selected = services.filter((service) => findNetworkOwner(service) === name && service.replicas > 0);
	const [user] = [...selected.map((service) => service.name), ...users.map(serviceName)];
	return user && `${user} uses its network`;
}

function findObstacle(versions: Versions, isServed: boolean, peers: readonly Container[]): string | undefined {
	const { order } = versions.service;
	const conflict = findConflict(versions);
	if (conflict !== undefined || order === "start-first") return conflict;
	if (order === "stop-first") return "its update_config requires it";

	const advice = "(order: start-first overrides this)";
	const path = writablePaths(versions).find((each) => !hasConcurrentWriters(each, versions, peers));
	if (path !== undefined) return `it can write to ${path} ${advice}`;

	// Only a route or the catalog can keep a new container in standby. A worker would be active twice.
	return isServed ? undefined : `it has no route, and no template uses it ${advice}`;
}

/**
 * Returns why Docker or the balancer cannot run both versions side by side. `order: start-first` does not override
 * these reasons.
 */
function findConflict(versions: Versions): string | undefined {
	const { container_name, network_mode = "", networks, mac_address, pre_start } = versions.service.definition;
	if (container_name !== undefined) return "it has a container_name";
	if (network_mode === "host") return "it uses the host's network";
	if (network_mode.includes(":")) return "it uses the network of another container";

	const hasFixedAddress = Object.values(networks ?? {}).some(
		(network) => network?.ipv4_address ?? network?.ipv6_address ?? network?.mac_address,
	);
	if (hasFixedAddress || mac_address !== undefined) return "it has a fixed address";

	const [volume] = anonymousVolumes(versions);
	if (volume !== undefined) return `an additional container would not get its anonymous volume ${volume}`;
	if (pre_start !== undefined) return "Compose skips pre_start while a replica is running";

	return findLabelConflict(versions);
}

/** Docker picks a free host port if `published` is empty or 0. */
function isFixedPort(published: string): boolean {
	return !automaticPortPattern.test(published);
}

/** Returns why the new version's labels allow only one instance at a time, or undefined if they allow more. */
function findLabelConflict(versions: Versions): string | undefined {
	const labels = listNewVersionLabels(versions);
	if (labels.some(([name]) => serviceIdLabelPattern.test(name))) return "it has a fixed SERVICE_ID";

	// An internal TCP name, such as `tcp://db`, points to one instance at a time unless load balancing is enabled for it.
	const hasTcpName = labels.some(([name, value]) => routeLabelPattern.test(name) && tcpNamePattern.test(value));
	const isBalanced = labels.some(([name, value]) => balanceLabelPattern.test(name) && enabledValuePattern.test(value));
	return hasTcpName && !isBalanced ? "its TCP name points to a single instance" : undefined;
}
