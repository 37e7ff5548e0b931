import { parseDurationMs } from "../../lib/duration.ts";
import { plainYaml, readYaml } from "../../lib/yaml/index.ts";
import { deployError } from "../errors.ts";

export type Variables = Readonly<Record<string, string | null>>;

export interface Hook {
	readonly command: readonly string[];
	readonly user?: string;
	readonly privileged?: boolean;
	readonly working_dir?: string;
	readonly environment?: Variables;
}

type FileReferences = readonly { readonly source: string; readonly target?: string }[];

/** The fields that we read from a service in `docker compose config`. */
export interface Definition {
	readonly image?: string;
	readonly build?: { readonly args?: Variables };
	readonly command?: readonly string[] | null;
	readonly pull_policy?: string;
	readonly provider?: unknown;
	readonly restart?: string;
	readonly scale?: number;
	readonly container_name?: string;
	readonly network_mode?: string;
	readonly mac_address?: string;
	readonly environment?: Variables;
	readonly labels?: Variables;
	readonly ports?: readonly { readonly published?: string }[];
	readonly networks?: Readonly<Record<string, Partial<Record<`${"ipv4" | "ipv6" | "mac"}_address`, string>> | null>>;
	readonly volumes?: readonly { type: string; source?: string; target: string; read_only?: boolean }[];
	readonly volumes_from?: readonly string[];
	readonly tmpfs?: readonly string[];
	readonly configs?: FileReferences;
	readonly secrets?: FileReferences;
	readonly depends_on?: Readonly<Record<string, { condition: string; restart?: boolean; required?: boolean }>>;
	readonly stop_grace_period?: string;
	readonly pre_start?: readonly unknown[];
	readonly post_start?: readonly Hook[];
	readonly pre_stop?: readonly Hook[];
	readonly deploy?: {
		readonly replicas?: number;
		readonly restart_policy?: unknown;
		readonly update_config?: { order?: string; monitor?: string; parallelism?: number; failure_action?: string };
	};
}

export interface Service {
	readonly name: string;
	readonly image: string;
	readonly replicas: number;
	/** Whether another service waits for it to exit, as for a migration. */
	readonly isJob: boolean;
	readonly order: "start-first" | "stop-first" | undefined;
	readonly failureAction: "rollback" | "pause" | "continue" | undefined;
	/** How long a new version is watched after it has begun to serve (`update_config.monitor`). */
	readonly monitorMs: number;
	/** How many containers are started at a time. */
	readonly parallelism: number;
	/** How long a container may take to stop (`stop_grace_period`). */
	readonly graceMs: number;
	/** Maps each path in the container to a host path or a Docker volume name. */
	readonly sources: ReadonlyMap<string, string>;
	readonly definition: Definition;
}

export interface Project {
	readonly name: string;
	/** The services to deploy. Each one comes after its dependencies. */
	readonly services: readonly Service[];
	/** All active services, including unselected ones, also in dependency order. */
	readonly all: readonly Service[];
	/** The paths of file-based secrets, by name. */
	readonly secretFiles: ReadonlyMap<string, string>;
}

interface Config {
	readonly name: string;
	readonly services?: Readonly<Record<string, Definition>>;
	readonly secrets?: Readonly<Record<string, { readonly file?: string }>>;
	readonly volumes?: Readonly<Record<string, { readonly name?: string } | null>>;
}

/**
 * Parses the output of `docker compose config`. `selectedText` describes the selected services, and `entireText` the
 * entire project. Each is JSON or YAML.
 */
export function parseProject(selectedText: string, entireText = "{}"): Project {
	const [selected, entire] = [parseConfig(selectedText), parseConfig(entireText)];
	const services = { ...entire.services, ...selected.services };
	const config = { name: selected.name, services, volumes: { ...entire.volumes, ...selected.volumes } };

	const definitions = new Map(Object.entries(services));
	const names = Object.keys(selected.services ?? {});
	if (names.length === 0) throw deployError("the Compose file has no active services");

	const providerService = names.find((name) => definitions.get(name)?.provider !== undefined);
	if (providerService !== undefined)
		throw deployError(
			`service ${providerService} uses a provider instead of containers; start it with docker compose up -d`,
		);

	// Sort the services by dependency. Compose has already rejected cycles.
	const ordered = new Map<string, Service>();
	const visit = (name: string) => {
		const definition = definitions.get(name);
		if (definition === undefined || ordered.has(name)) return;
		for (const dependency of Object.keys(definition.depends_on ?? {})) visit(dependency);
		ordered.set(name, parseService(name, definition, config));
	};
	for (const name of definitions.keys()) visit(name);

	const all = [...ordered.values()];
	const secrets = Object.entries(selected.secrets ?? {});
	const secretFiles = new Map(
		secrets.flatMap(([name, { file }]) => (file === undefined ? [] : [[name, file] as const])),
	);
	return { name: config.name, services: all.filter(({ name }) => names.includes(name)), all, secretFiles };
}

function parseConfig(printed: string): Config {
	// Compose escapes each dollar sign in its output by doubling it.
	const text = printed.replaceAll("$$", "$");
	return text.startsWith("{") ? JSON.parse(text) : (plainYaml(readYaml(text)) as unknown as Config);
}

/** Returns the services that depend on this one, directly or indirectly, in the project's order. */
export function findDependents({ all }: Project, name: string): readonly Service[] {
	// One pass is enough, because `all` lists each service after its dependencies.
	const reached = new Set([name]);
	for (const { name, definition } of all)
		if (Object.keys(definition.depends_on ?? {}).some((dependency) => reached.has(dependency))) reached.add(name);

	return all.filter((service) => service.name !== name && reached.has(service.name));
}

function parseService(name: string, definition: Definition, config: Config): Service {
	const settings = definition.deploy?.update_config ?? {};
	const parseChoice = <Word extends string>(key: "order" | "failure_action", words: readonly Word[]) => {
		const word = words.find((each) => each === settings[key]);
		if (word === undefined && settings[key] !== undefined)
			throw deployError(`service ${name}: deploy.update_config.${key} must be one of ${words.join(", ")}`);
		return word;
	};
	const awaitsExit = ({ depends_on }: Definition) => depends_on?.[name]?.condition === "service_completed_successfully";

	const sources = (definition.volumes ?? []).flatMap(({ type, source, target }) => {
		if (!source || (type !== "bind" && type !== "volume")) return [];
		return [[target, type === "bind" ? source : (config.volumes?.[source]?.name ?? source)] as const];
	});

	return {
		name,
		image: definition.image ?? `${config.name}-${name}`,
		replicas: definition.scale ?? definition.deploy?.replicas ?? 1,
		isJob: Object.values(config.services ?? {}).some(awaitsExit),
		order: parseChoice("order", ["start-first", "stop-first"]),
		failureAction: parseChoice("failure_action", ["rollback", "pause", "continue"]),
		monitorMs: parseDurationMs(settings.monitor ?? "10s", `monitor of ${name}`),
		// In Compose, a parallelism of 0 means all containers at the same time.
		parallelism: settings.parallelism === 0 ? Number.POSITIVE_INFINITY : (settings.parallelism ?? 1),
		graceMs: parseDurationMs(definition.stop_grace_period ?? "10s", `stop_grace_period of ${name}`),
		sources: new Map(sources),
		definition,
	};
}
