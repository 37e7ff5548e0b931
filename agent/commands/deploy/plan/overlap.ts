import { type Container, type Image, variablesOf } from "./container.ts";
import type { Service } from "./project.ts";

/** The new and the previous version of a service on one host. */
export interface Versions {
	readonly service: Service;
	readonly image: Image | undefined;
	readonly containers: readonly Container[];
}

const routeLabel = /^SERVICE_(?:\d+_)?ROUTE(?:_\d+)?$/i;

/** Returns why two versions must not run at the same time, or undefined if they may. */
export function overlapObstacle(versions: Versions, hasRoute: boolean): string | undefined {
	const { order } = versions.service;
	const conflict = findConflict(versions);
	if (conflict !== undefined || order === "start-first") return conflict;
	if (order === "stop-first") return "its update_config says so";

	const advice = "(order: start-first overrides this)";
	const mount = writableMount(versions);
	if (mount !== undefined) return `it can write to ${mount} ${advice}`;
	return hasRoute ? undefined : `it has no route ${advice}`;
}

/** Returns a path at which one of the versions may keep data. */
export function writableMount(versions: Versions): string | undefined {
	const { volumes = [], volumes_from = [] } = versions.service.definition;
	const declared = volumes.find(({ type, read_only }) => !read_only && type !== "tmpfs" && type !== "image");
	const mounted = versions.containers.flatMap(({ Mounts }) => Mounts).find(({ Type, RW }) => RW && Type !== "tmpfs");
	const lender = volumes_from.find((source) => !source.endsWith(":ro"));

	return (
		declared?.target ?? mounted?.Destination ?? anonymousVolume(versions) ?? (lender && `the volumes of ${lender}`)
	);
}

export function declaresRoute(versions: Versions): boolean {
	return labelsOf(versions).some(([name]) => routeLabel.test(name));
}

function findConflict(versions: Versions): string | undefined {
	const { container_name, network_mode = "", ports, networks, mac_address, pre_start } = versions.service.definition;
	if (container_name !== undefined) return "it has a container_name";
	if (network_mode === "host") return "it uses the host's network";
	if (network_mode.includes(":")) return "it uses the network of another container";
	if (ports?.some(({ published = "" }) => !/^0?$/.test(published))) return "it publishes a fixed port";

	const hasAddress = Object.values(networks ?? {}).some(
		(to) => to?.ipv4_address ?? to?.ipv6_address ?? to?.mac_address,
	);
	if (hasAddress || mac_address !== undefined) return "it has a fixed address";

	const volume = anonymousVolume(versions);
	if (volume !== undefined) return `an additional container would not get its anonymous volume ${volume}`;
	if (pre_start !== undefined) return "Compose skips pre_start while a replica runs";

	const labels = labelsOf(versions);
	if (labels.some(([name]) => /^SERVICE_(?:\d+_)?ID$/i.test(name))) return "it has a fixed SERVICE_ID";

	const hasTcpName = labels.some(([name, value]) => routeLabel.test(name) && /tcp:\/\/[^:]/i.test(value));
	const isBalanced = labels.some(
		([name, value]) => /^SERVICE_.*_BALANCE$/i.test(name) && /^(?:true|1|on|yes)$/i.test(value),
	);
	return hasTcpName && !isBalanced ? "its TCP name leads to a single instance" : undefined;
}

function anonymousVolume({ service, image }: Versions): string | undefined {
	const { volumes = [], tmpfs = [] } = service.definition;
	const declared = volumes.find(({ type, source }) => type === "volume" && !source);

	const plainPath = (path: string) => path.replace(/\/*(?::.*)?$/, "");
	const covered = [...volumes.map(({ target }) => target), ...tmpfs].map(plainPath);
	return (
		declared?.target ?? Object.keys(image?.Config?.Volumes ?? {}).find((path) => !covered.includes(plainPath(path)))
	);
}

/** Returns the variables and labels of the new version that have a value. The registrator reads both. */
function labelsOf({ service: { definition }, image }: Versions): readonly (readonly [string, string])[] {
	const all = {
		...variablesOf(image?.Config),
		...definition.environment,
		...image?.Config?.Labels,
		...definition.labels,
	};
	return Object.entries(all).flatMap(([name, value]) => (value ? [[name, value] as const] : []));
}
