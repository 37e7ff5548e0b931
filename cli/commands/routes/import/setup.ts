import { DiscoError } from "../../../../lib/errors.ts";
import { displayName, isTraefik, type Settings, serializeSettings } from "../../../../registrator/importers/index.ts";
import { type Container, parseContainer } from "../../../../registrator/index.ts";
import type { CommandIo } from "../../../command.ts";
import { parseContainerEnv, readCommandLineSettings } from "./containers.ts";
import { type InputFile, isDockerInspectOutput, parseDocument } from "./document.ts";
import { flattenSettings, invalidImport, isMap, mapEntries, valueAtPath } from "./tree.ts";

/** Maps each supported section of a dynamic file to the `TraefikSetup` field that collects its entries. */
const sections = {
	"http.routers": "routers",
	"http.services": "services",
	"http.middlewares": "middlewares",
	"http.serverstransports": "transports",
	"tls.options": "tlsOptions",
} as const;

const unsupportedSections: readonly (readonly [section: RegExp, reason: string])[] = [
	[/^tcp\./, "give each service a tcp:// or tls:// route"],
	[/^udp\./, "the balancer does not forward UDP"],
	[/^tls\.(?:certificates|stores)$/, "set DISCO_CERTIFICATES to the directory that contains your certificates"],
];
/**
 * These match the top-level keys of Traefik's dynamic configuration (routers, services and so on) and of its static
 * configuration (startup settings).
 */
const dynamicKeyPattern = /^(?:http|tcp|udp|tls)$/i;
const staticKeyPattern = /^(?:entrypoints|providers|certificatesresolvers|serverstransport|api|log|accesslog|global)$/i;
/** Matches the top-level keys that only files of Traefik 1 have. */
const traefikV1KeyPattern = /^(?:frontends|backends|defaultentrypoints|account)$/i;

/** The merged contents of all the files in one import. */
export interface TraefikSetup
	extends Readonly<Record<(typeof sections)[keyof typeof sections], Map<string, Settings>>> {
	/** The containers from the output of `docker inspect`. */
	readonly containers: readonly Container[];
	/** Traefik's own container, if it is one of them. */
	readonly traefik: Container | undefined;
	/** The static configuration, or undefined if none was provided. */
	settings: Settings | undefined;
	// Whether any file contains dynamic configuration.
	hasDynamic: boolean;
	/** The parsed `acme.json` files. */
	readonly acme: unknown[];
	/** Messages about the files and sections that were skipped. */
	readonly leftOut: string[];
}

/** Classifies the files by their content and merges them. Errors include the file name. */
export function parseTraefikSetup(files: readonly InputFile[], env: CommandIo["env"]): TraefikSetup {
	const inspections = files.filter(isDockerInspectOutput);
	const containers = inspections.flatMap(parseContainers);
	const [traefik, second] = containers.filter(isTraefik);
	if (second !== undefined)
		throw invalidImport(`${traefik?.name} and ${second.name} both run Traefik; inspect only one of them`);

	const variables = {
		values: { ...env, ...(traefik && Object.fromEntries(parseContainerEnv(traefik))) },
		isComplete: traefik !== undefined,
	};
	const setup: TraefikSetup = {
		routers: new Map(),
		services: new Map(),
		middlewares: new Map(),
		transports: new Map(),
		tlsOptions: new Map(),
		containers,
		traefik,
		settings: undefined,
		hasDynamic: false,
		acme: [],
		leftOut: [],
	};

	for (const file of files.filter((each) => !inspections.includes(each))) {
		const tree = parseDocument(file, variables);
		try {
			addDocument(setup, tree, file);
		} catch (error) {
			throw error instanceof DiscoError ? invalidImport(`${file.name}: ${error.message}`) : error;
		}
	}

	// Like Traefik, use the command line only if there is no static configuration file.
	const commandLineSettings = traefik && readCommandLineSettings(traefik);
	if (commandLineSettings?.size) setup.settings ??= commandLineSettings;
	return setup;
}

function parseContainers(file: InputFile): readonly Container[] {
	const containers = [parseDocument(file, { values: {}, isComplete: false })].flat().map(parseContainer);
	if (containers.length > 0 && containers.every(({ id, name }) => id && name)) return containers;
	throw invalidImport(`${file.name} is a list, but not the output of "docker inspect" for containers`);
}

/** Determines what kind of file a parsed document is, and merges it into `setup`. */
function addDocument(setup: TraefikSetup, tree: unknown, file: InputFile): void {
	const topLevelEntries = mapEntries(tree);
	const hasKey = (pattern: RegExp) => topLevelEntries.some(([key]) => pattern.test(key));
	const hasStaticKeys = hasKey(staticKeyPattern);
	const hasDynamicKeys = hasKey(dynamicKeyPattern);

	// `acme.json` maps the name of each certificate resolver to its account and certificates. A dynamic file also has
	// `tls.certificates`, so that key alone is not enough.
	const isAcmeStore = topLevelEntries.some(
		([, value]) =>
			valueAtPath(value, "account") !== undefined || (!hasDynamicKeys && valueAtPath(value, "certificates")),
	);
	if (isAcmeStore) {
		setup.acme.push(tree);
		return;
	}

	if (hasKey(traefikV1KeyPattern))
		throw invalidImport("it is a Traefik 1 file, but only Traefik 2 and 3 are supported");

	if (!hasStaticKeys && !hasDynamicKeys) {
		const isComposeFile = hasKey(/^services$/) && !hasKey(/^routers$/);
		const reason = explainUnrecognizedFile(tree, isComposeFile);

		// A directory may contain unrelated files, so those are skipped instead of rejected.
		if (!file.isInDir) throw invalidImport(reason);
		setup.leftOut.push(`${file.name}: ${reason}`);
		return;
	}

	if (hasStaticKeys) {
		const staticEntries = topLevelEntries.filter(([key]) => !dynamicKeyPattern.test(key));
		setStaticSettings(setup, flattenSettings(Object.fromEntries(staticEntries)));
	}

	for (const [key, value] of topLevelEntries) {
		// Keys that begin with `x-` conventionally hold YAML anchors.
		const holdsAnchors = key.startsWith("x-");
		if (dynamicKeyPattern.test(key)) {
			for (const [name, section] of requireMapEntries(key, value)) addSection(setup, `${key}.${name}`, section);
		} else if (!hasStaticKeys && !holdsAnchors) {
			throw unknownSectionError(key);
		}
	}
	setup.hasDynamic ||= hasDynamicKeys;
}

function explainUnrecognizedFile(tree: unknown, isComposeFile: boolean): string {
	if (isComposeFile) return 'it is a Compose file; pass the output of "docker inspect $(docker ps -q)" instead';
	if (tree === null) return "it is empty";
	return "it has none of Traefik's sections, such as http or entryPoints";
}

/** Stores the static configuration. Fails if an earlier file contained a different one. */
function setStaticSettings(setup: TraefikSetup, settings: Settings): void {
	if (conflictsWithEarlier(settings, setup.settings))
		throw invalidImport("it is a second static configuration file; pass only the one that Traefik reads");
	setup.settings = settings;
}

function conflictsWithEarlier(settings: Settings, earlier: Settings | undefined): boolean {
	return earlier !== undefined && serializeSettings(earlier) !== serializeSettings(settings);
}

function addSection(setup: TraefikSetup, path: string, tree: unknown): void {
	const key = path.toLowerCase();
	if (!(key in sections)) {
		const [, reason] = unsupportedSections.find(([pattern]) => pattern.test(key)) ?? [];
		if (reason === undefined) throw unknownSectionError(path);
		const names = mapEntries(tree).map(([name]) => ` ${displayName(name)}`);
		if (Object.keys(tree ?? {}).length > 0) setup.leftOut.push(`${displayName(path)}${names.join()}: ${reason}`);
		return;
	}

	const definitions = setup[sections[key as keyof typeof sections]];
	for (const [name, value] of requireMapEntries(path, tree)) {
		const settings = flattenSettings(Object.fromEntries(requireMapEntries(`${path}.${name}`, value)));
		if (conflictsWithEarlier(settings, definitions.get(name)))
			throw invalidImport(
				`${path}.${displayName(name)} has different settings in an earlier file; remove one of the definitions`,
			);
		definitions.set(name, settings);
	}
}

function requireMapEntries(path: string, tree: unknown) {
	if (tree === null || isMap(tree)) return mapEntries(tree);
	throw invalidImport(`${displayName(path)} must be a map; check its indentation and dashes`);
}

function unknownSectionError(path: string): DiscoError {
	return invalidImport(`${displayName(path)} is not a section of a dynamic file; check its spelling and indentation`);
}
