import { randomBytes } from "node:crypto";
import { posix } from "node:path";
import { encodeTar } from "../../lib/formats/tar.ts";
import { type Container, shortId } from "../plan/container.ts";
import { findImageName } from "./releases.ts";
import type { Target } from "./target.ts";

const tarNameBytesMax = 100;
const containerIdPattern = /[0-9a-f]{64}/;

/** Everything that is needed to recreate a container. It contains secrets, so it is kept only in memory. */
export interface SavedContainer {
	readonly container: Container;
	/** The configs and secrets that Compose has copied into it, as a tar archive for each path. */
	readonly files: ReadonlyMap<string, Buffer>;
}

/** Saves what is needed to recreate a container after Compose has removed it. */
export async function saveContainer({ host, service }: Target, container: Container): Promise<SavedContainer> {
	const { configs = [], secrets = [] } = service.definition;
	const paths = [
		...configs.map(({ source, target = source }) => posix.resolve("/", target)),
		...secrets.map(({ source, target = source }) => posix.resolve("/run/secrets", target)),
	];

	const files = new Map<string, Buffer>();
	for (const path of paths) {
		const isMounted = container.Mounts.some(({ Destination }) => Destination === path);
		const archive = isMounted ? undefined : await host.engine.download(container.Id, path);
		if (archive !== undefined) files.set(path, archive);
	}
	return { container, files };
}

/**
 * Recreates a saved container without starting it, and returns the new ID. The copy has a temporary name in the format
 * that Compose uses, `HEX_NAME`, because the original name is still taken.
 */
export async function restoreContainer(
	{ host: { engine }, projectContainers }: Target,
	{ container, files }: SavedContainer,
): Promise<string> {
	const { Config, HostConfig, NetworkSettings } = container;
	const project = Config.Labels?.["com.docker.compose.project"] ?? "";
	const image = await findImageName(engine, project, { Name: Config.Image, Id: container.Image });

	// By default, the hostname is the container's ID, or comes from the container whose network it shares. Do not copy
	// that.
	const sharesNetwork = HostConfig.NetworkMode.startsWith("container:");
	const hasCustomHostname = Config.Hostname !== shortId(container) && !sharesNetwork;

	// A container whose network or volumes this one shares may have been recreated too, so refer to it by name.
	const replaceIdWithName = (reference: string) =>
		reference.replace(containerIdPattern, (id) => projectContainers.find(({ Id }) => Id === id)?.Name ?? id);

	const endpoints = Object.entries(NetworkSettings.Networks).map(
		([network, { IPAMConfig, Links, Aliases, DriverOpts, GwPriority, MacAddress }]) =>
			[
				network,
				{ IPAMConfig, Links, Aliases, DriverOpts, GwPriority, MacAddress: keepCustomMacAddress(MacAddress) },
			] as const,
	);

	const id = await engine.create(`${randomBytes(6).toString("hex")}_${container.Name}`, {
		...Config,
		Image: image ?? container.Image,
		Hostname: hasCustomHostname ? Config.Hostname : "",
		// Docker lists the ports of the image here, but refuses any for a container in the network of another.
		...(sharesNetwork && { ExposedPorts: undefined }),
		HostConfig: {
			...HostConfig,
			NetworkMode: replaceIdWithName(HostConfig.NetworkMode),
			PidMode: replaceIdWithName(HostConfig.PidMode),
			IpcMode: replaceIdWithName(HostConfig.IpcMode),
			VolumesFrom: HostConfig.VolumesFrom?.map(replaceIdWithName),
			Mounts: mountsWithVolumeNames(container),
		},
		NetworkingConfig: { EndpointsConfig: Object.fromEntries(endpoints) },
	});

	for (const [path, archive] of files) {
		// Upload an empty file first, so that Docker creates the parent directories. This works only if the path fits into
		// a tar header.
		if (Buffer.byteLength(path) <= tarNameBytesMax)
			await engine.upload(id, "/", Buffer.concat([...encodeTar([{ name: path.slice(1), pieces: [] }], 0)]));
		await engine.upload(id, posix.dirname(path), archive);
	}
	return id;
}

/**
 * Returns the MAC address, or undefined if Docker derived it from the IP address, as it did before version 28. A
 * derived address must not be reused, because another container may have that IP address now.
 */
function keepCustomMacAddress(macAddress: unknown): unknown {
	return String(macAddress).startsWith("02:42:") ? undefined : macAddress;
}

/**
 * Returns the mounts with an explicit name for each anonymous volume, because Docker would otherwise create an empty
 * one.
 */
function mountsWithVolumeNames({ HostConfig, Mounts }: Container) {
	const explicitMounts = (HostConfig.Mounts ?? []).filter(({ Type, Source }) => Type !== "volume" || Source);
	const targets = [
		...explicitMounts.map(({ Target }) => Target),
		...(HostConfig.Binds ?? []).map((bind) => bind.split(":")[1] ?? ""),
	];
	const explicitTargets = new Set(targets.map((path) => posix.resolve("/", path)));

	const anonymousVolumes = Mounts.filter(
		({ Type, Destination }) => Type === "volume" && !explicitTargets.has(Destination),
	);
	return [
		...explicitMounts,
		...anonymousVolumes.map(({ Type, Name, Destination, RW }) => ({
			Type,
			Source: Name,
			Target: Destination,
			ReadOnly: !RW,
		})),
	];
}
