import { isDeepStrictEqual } from "node:util";
import { DiscoError } from "../../../lib/errors.ts";
import { parseBool } from "../../../lib/options/flags.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import type { Config, Container, ContainerOptions, EdgeEngine, HostConfig, Image } from "./engine.ts";
import { isEdgeImage } from "./image.ts";

/** New values of variables, or an upgrade. An upgrade without an image looks up the name of the present one. */
export type Change = { readonly variables: ReadonlyMap<string, string> } | { readonly image: string | undefined };

export interface Replacement {
	readonly next: ContainerOptions;
	/** The options that create the present container again. Undefined if Docker no longer has its image. */
	readonly present: ContainerOptions | undefined;
}

/** Keeps the image's name for the next upgrade, while a container has to refer to its image by the ID. */
const imageNameLabel = "disco.edge.image";

/** Fails with `HANDOVER_FAILED` unless a copy of this container can take over from it, and remain. */
export function requireReplaceable(container: Container | undefined, name: string): asserts container is Container {
	if (container === undefined) throw refusal(`no container "${name}" exists; specify its name with -container`);

	const { Config, HostConfig, State } = container;
	if (!isEdgeImage(Config))
		throw refusal(`container "${name}" is not disco-edge; specify the correct container with -container`);

	const composeLabel = (key: string) => Config.Labels?.[`com.docker.compose.${key}`];
	const project = composeLabel("project");
	if (project !== undefined) {
		const files = composeLabel("project.config_files")?.split(",") ?? [];
		const words = ["-p", project, ...files.flatMap((file) => ["-f", file]), "up", "-d", composeLabel("service") ?? ""];
		throw refusal(
			`Compose manages "${name}", and would undo the change. Edit its file, and run: docker compose ${words.map(shellWord).join(" ")}. That interrupts the sites for a few seconds, unless you follow docs/reference/edge.md#upgrade-with-compose`,
		);
	}

	if (HostConfig.AutoRemove)
		throw refusal(`"${name}" was started with --rm, so the change would not last; edit the command that starts it`);
	if (HostConfig.NetworkMode !== "host")
		throw refusal(`a handover needs --network host; remove "${name}", and start it again with the new options`);
	if (!State.Running || State.Restarting)
		throw refusal(`container "${name}" is not running; start it, or remove it and create it with the new options`);
}

/**
 * Returns the options of the container that replaces this one, or undefined if they would be the same. Error:
 * `HANDOVER_FAILED`.
 */
export async function planReplacement(
	container: Container,
	change: Change,
	engine: Pick<EdgeEngine, "inspectImage" | "pull">,
): Promise<Replacement | undefined> {
	const presentImage = await engine.inspectImage(container.Image);
	const imageName = container.Config.Labels?.[imageNameLabel] ?? container.Config.Image;

	// If a build has given the name to a newer image, changing a variable must not upgrade.
	const hasItsName = (await engine.inspectImage(imageName))?.Id === container.Image;
	const present = presentImage && withImage(ownOptions(container, presentImage.Config), imageName, hasItsName);

	if ("variables" in change) {
		if (present === undefined) throw refusal("Docker no longer has the container's image; run disco edge upgrade");
		const values = variablesOf(container.Config);
		const isChanged = [...change.variables].some(([name, value]) => (values.get(name) ?? "") !== value);
		return isChanged ? { present, next: withVariables(present, change.variables) } : undefined;
	}

	const name = change.image ?? imageName;
	const image = await requireEdgeImage(name, engine);
	const options = present ?? ownOptions(container, guessDefaults(container.Config, image.Config));
	const next = withLeases(withImage(options, name, true));
	const isSame = image.Id === container.Image && isDeepStrictEqual(next, present);
	return isSame ? undefined : { present, next };

	function withImage(own: ContainerOptions, wantedName: string, usesName: boolean): ContainerOptions {
		const { [imageNameLabel]: _, ...labels } = own.Labels ?? {};
		if (usesName) return { ...own, Image: wantedName, Labels: labels };
		return { ...own, Image: container.Image, Labels: { ...labels, [imageNameLabel]: wantedName } };
	}
}

/** Returns an image, and pulls it if it is missing. Any other image than disco-edge must not get the secrets. */
async function requireEdgeImage(name: string, engine: Pick<EdgeEngine, "inspectImage" | "pull">): Promise<Image> {
	const image = (await engine.inspectImage(name)) ?? (await engine.pull(name));
	if (image === undefined || !isEdgeImage(image.Config)) throw refusal(`the image ${name} is not disco-edge`);
	return image;
}

/**
 * Returns the options that the user has chosen. Docker merges them with the image's defaults, which must not be copied,
 * because the next image may have another entry point or health check.
 */
function ownOptions({ Config: config, HostConfig: host, Mounts: mounts }: Container, defaults: Config) {
	const differences = <Value>(own: Readonly<Record<string, Value>>, inherited: Readonly<Record<string, unknown>>) =>
		Object.fromEntries(Object.entries(own).filter(([key, value]) => !isDeepStrictEqual(value, inherited[key])));

	const options: ContainerOptions = {
		...differences(config, defaults),
		Image: config.Image,
		Env: (config.Env ?? []).filter((entry) => !defaults.Env?.includes(entry)),
		Labels: differences(config.Labels ?? {}, defaults.Labels ?? {}),
		Healthcheck: differences(config.Healthcheck ?? {}, defaults.Healthcheck ?? {}),
		// The volume no longer needs a join token, which would appear in the process list while the container starts.
		Cmd: (config.Cmd ?? []).filter((word) => !word.startsWith("disco-join-")),
		// Docker rejects a host name for a container that shares the machine's.
		...(host.UTSMode === "host" && { Hostname: "" }),
		HostConfig: withNamedVolumes(host, mounts),
	};
	return options;
}

/** Without the old image, everything that the new one sets counts as inherited, except for the arguments. */
function guessDefaults(config: Config, newDefaults: Config): Config {
	const names = variablesOf(newDefaults);
	return {
		...Object.fromEntries(Object.keys(newDefaults).map((key) => [key, config[key]])),
		Env: (config.Env ?? []).filter((entry) => names.has(entry.replace(/=.*/s, ""))),
		Labels: newDefaults.Labels ?? {},
	};
}

/** Names the anonymous volumes, because the next container would otherwise get empty ones. */
function withNamedVolumes(host: HostConfig, mounts: Container["Mounts"]): HostConfig {
	const volumes = new Map(mounts.flatMap(({ Name, Destination }) => (Name ? [[Destination, Name] as const] : [])));
	const binds = host.Binds ?? [];
	const Mounts = (host.Mounts ?? []).map((mount) =>
		mount.Source || !volumes.has(mount.Target) ? mount : { ...mount, Source: volumes.get(mount.Target) ?? "" },
	);

	const isListed = (name: string) =>
		binds.some((bind) => bind.startsWith(`${name}:`)) || Mounts.some(({ Source }) => Source === name);
	const unlisted = [...volumes].filter(([, name]) => !isListed(name)).map(([path, name]) => `${name}:${path}`);
	return { ...host, Mounts, Binds: [...binds, ...unlisted] };
}

function variablesOf({ Env }: Config): ReadonlyMap<string, string> {
	return new Map((Env ?? []).map((entry) => [entry.replace(/=.*/s, ""), entry.replace(/^[^=]*=?/, "")]));
}

function withVariables(options: ContainerOptions, variables: ReadonlyMap<string, string>): ContainerOptions {
	const kept = (options.Env ?? []).filter((entry) => !variables.has(entry.replace(/=.*/s, "")));
	return { ...options, Env: [...kept, ...[...variables].map(([name, value]) => `${name}=${value}`)] };
}

/** Adds the capability that leases need, unless they are turned off. */
function withLeases(options: ContainerOptions): ContainerOptions {
	const { CapAdd, Privileged } = options.HostConfig;
	const hasCapability = Privileged === true || CapAdd?.some((name) => /^(?:CAP_)?(?:NET_ADMIN|ALL)$/i.test(name));
	if (hasCapability || parseBool(variablesOf(options).get("DISCO_LEASES") || "true") === false) return options;
	return { ...options, HostConfig: { ...options.HostConfig, CapAdd: [...(CapAdd ?? []), "NET_ADMIN"] } };
}

function refusal(message: string): DiscoError {
	return new DiscoError("HANDOVER_FAILED", message);
}
