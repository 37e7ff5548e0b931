import { DiscoError } from "../../../../lib/errors.ts";
import { type Container, parseContainer } from "../../../../registrator/docker/container.ts";
import { shownName } from "../../../../registrator/mapping/labels/rows.ts";
import { isTraefik, settingsText } from "../../../../registrator/mapping/labels/traefik-labels.ts";
import type { Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { CommandIo } from "../../../command.ts";
import { commandSettings, variablesOf } from "./containers.ts";
import { type InputFile, isInspection, parseDocument } from "./document.ts";
import { childOf, entriesOf, invalid, isMap, settingsOf } from "./tree.ts";

const sections = {
	"http.routers": "routers",
	"http.services": "services",
	"http.middlewares": "middlewares",
	"http.serverstransports": "transports",
	"tls.options": "tlsOptions",
} as const;

const reasons: readonly (readonly [section: RegExp, reason: string])[] = [
	[/^tcp\./, "give each service a tcp:// or tls:// route"],
	[/^udp\./, "the balancer does not forward UDP"],
	[/^tls\.(?:certificates|stores)$/, "set DISCO_CERTIFICATES to the directory that contains your certificates"],
];
const dynamicKey = /^(?:http|tcp|udp|tls)$/i;
const staticKey = /^(?:entrypoints|providers|certificatesresolvers|serverstransport|api|log|accesslog|global)$/i;

/** The merged contents of all the files in one import. */
export interface SetUp extends Readonly<Record<(typeof sections)[keyof typeof sections], Map<string, Settings>>> {
	readonly containers: readonly Container[];
	readonly traefik: Container | undefined;
	/** The static configuration. */
	settings: Settings | undefined;
	hasDynamic: boolean;
	readonly acme: unknown[];
	readonly leftOut: string[];
}

/** Classifies the files by their content and merges them. Errors include the file name. */
export function setUpOf(files: readonly InputFile[], env: CommandIo["env"]): SetUp {
	const inspections = files.filter(isInspection);
	const containers = inspections.flatMap(containersIn);
	const [traefik, second] = containers.filter(isTraefik);
	if (second !== undefined)
		throw invalid(`${traefik?.name} and ${second.name} both run Traefik; inspect only one of them`);

	const variables = {
		values: { ...env, ...(traefik && Object.fromEntries(variablesOf(traefik))) },
		isComplete: traefik !== undefined,
	};
	const setUp: SetUp = {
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
			addDocument(setUp, tree, file);
		} catch (error) {
			throw error instanceof DiscoError ? invalid(`${file.name}: ${error.message}`) : error;
		}
	}

	const options = traefik && commandSettings(traefik);
	if (options?.size) setUp.settings ??= options;
	return setUp;
}

function containersIn(file: InputFile): readonly Container[] {
	const containers = [parseDocument(file, { values: {}, isComplete: false })].flat().map(parseContainer);
	if (containers.length > 0 && containers.every(({ id, name }) => id && name)) return containers;
	throw invalid(`${file.name} is a list, but not the output of "docker inspect" for containers`);
}

function addDocument(setUp: SetUp, tree: unknown, file: InputFile): void {
	const top = entriesOf(tree);
	const has = (pattern: RegExp) => top.some(([key]) => pattern.test(key));

	const isAcmeStore = top.some(
		([, value]) => childOf(value, "account") !== undefined || (!has(dynamicKey) && childOf(value, "certificates")),
	);
	if (isAcmeStore) {
		setUp.acme.push(tree);
		return;
	}

	if (has(/^(?:frontends|backends|defaultentrypoints|account)$/i))
		throw invalid("it is a Traefik 1 file, but only Traefik 2 and 3 are supported");

	if (!has(staticKey) && !has(dynamicKey)) {
		const reason =
			has(/^services$/) && !has(/^routers$/)
				? 'it is a Compose file; pass the output of "docker inspect $(docker ps -q)" instead'
				: tree === null
					? "it is empty"
					: "it has none of Traefik's sections, such as http or entryPoints";
		if (!file.isInDir) throw invalid(reason);
		setUp.leftOut.push(`${file.name}: ${reason}`);
		return;
	}

	if (has(staticKey)) {
		const settings = settingsOf(Object.fromEntries(top.filter(([key]) => !dynamicKey.test(key))));
		if (settingsText(setUp.settings ?? settings) !== settingsText(settings))
			throw invalid("it is a second static configuration file; pass only the one that Traefik reads");
		setUp.settings = settings;
	}

	for (const [key, value] of top) {
		if (dynamicKey.test(key))
			for (const [name, section] of mapAt(key, value)) addSection(setUp, `${key}.${name}`, section);
		else if (!has(staticKey) && !key.startsWith("x-")) throw unknownSection(key);
	}
	setUp.hasDynamic ||= has(dynamicKey);
}

function addSection(setUp: SetUp, path: string, tree: unknown): void {
	const key = path.toLowerCase();
	if (!(key in sections)) {
		const [, reason] = reasons.find(([pattern]) => pattern.test(key)) ?? [];
		if (reason === undefined) throw unknownSection(path);
		const names = entriesOf(tree).map(([name]) => ` ${shownName(name)}`);
		if (Object.keys(tree ?? {}).length > 0) setUp.leftOut.push(`${shownName(path)}${names.join()}: ${reason}`);
		return;
	}

	const known = setUp[sections[key as keyof typeof sections]];
	for (const [name, value] of mapAt(path, tree)) {
		const settings = settingsOf(Object.fromEntries(mapAt(`${path}.${name}`, value)));
		if (settingsText(known.get(name) ?? settings) !== settingsText(settings))
			throw invalid(
				`${path}.${shownName(name)} has different settings in an earlier file; remove one of the definitions`,
			);
		known.set(name, settings);
	}
}

function mapAt(path: string, tree: unknown) {
	if (tree === null || isMap(tree)) return entriesOf(tree);
	throw invalid(`${shownName(path)} must be a map; check its indentation and dashes`);
}

function unknownSection(path: string): DiscoError {
	return invalid(`${shownName(path)} is not a section of a dynamic file; check its spelling and indentation`);
}
