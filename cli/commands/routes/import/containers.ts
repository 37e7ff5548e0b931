/** Extracts information about Traefik and the containers behind it from the output of `docker inspect`. */

import {
	isTraefik,
	Neighbourhood,
	type Settings,
	type TraefikSettings,
} from "../../../../registrator/importers/index.ts";
import {
	type Container,
	type MappingOptions,
	metadataSpelling,
	servicesFromContainer,
} from "../../../../registrator/index.ts";
import { valueAtPath } from "./tree.ts";

/** These options produce the same service names and routes as the registrator in disco-edge. */
const mappingOptions: MappingOptions = {
	owner: "",
	hostAddress: "",
	localOnly: true,
	ip: "",
	internal: true,
	explicit: true,
	addressLabel: "",
	network: "",
	drainMs: 0,
	spelling: metadataSpelling([], false),
	dialects: ["traefik"],
	only: [],
	exclude: [],
	compat: false,
};

/** Matches `--key` or `--key=value`. */
const optionPattern = /^--([^=]+)(?:=(.*))?$/s;
/** Matches the variables that hold the relevant parts of the static configuration, and captures the setting's name. */
const settingVariablePattern = /^TRAEFIK_((?:ENTRYPOINTS|PROVIDERS|CERTIFICATESRESOLVERS|SERVERSTRANSPORT|CORE)_.*)/i;
/** Matches a list index such as `[0]`, which is written as `.0` in a setting's key. */
const listIndexPattern = /\[(\d+)\]/g;
const listOptionPattern = /(?:middlewares|trustedips|sans)$/;

type Setting = readonly [name: string, value: string];

export function parseContainerEnv({ environment }: Container): readonly (readonly [name: string, value: string])[] {
	return environment.map((line) => [line.replace(/=.*/s, ""), line.replace(/^[^=]*=?/, "")]);
}

/**
 * Returns the static configuration from the command line of Traefik's container, or else from its environment
 * variables.
 */
export function readCommandLineSettings(traefik: Container): Settings {
	const options = parseCommandOptions(traefik);
	const variables = parseSettingVariables(traefik);

	const settings = new Map<string, string>();
	for (const [name, value] of options.length > 0 ? options : variables) {
		const key = name.toLowerCase().replaceAll(listIndexPattern, ".$1");
		// List options can be repeated, and their values accumulate. For other options, the last value wins.
		const previous = listOptionPattern.test(key) ? settings.get(key) : undefined;
		settings.set(key, previous === undefined ? value : `${previous},${value}`);
	}

	// This option only points at a file, so it is not a setting by itself.
	settings.delete("configfile");
	return settings;
}

/** Parses the options in a container's command: `--key=value`, `--key value`, or `--key` alone, which means true. */
function parseCommandOptions(traefik: Container): readonly Setting[] {
	const words = [valueAtPath(traefik.inspect, "config", "cmd") ?? []].flat().map(String);

	return words.flatMap((word, at): Setting[] => {
		const [, key, inlineValue] = optionPattern.exec(word) ?? [];
		if (key === undefined) return [];
		if (inlineValue !== undefined) return [[key, inlineValue]];

		const nextWord = words[at + 1];
		if (nextWord === undefined || nextWord.startsWith("-")) return [[key, "true"]];
		return [[key, nextWord]];
	});
}

/** Converts variables such as `TRAEFIK_PROVIDERS_DOCKER` to settings such as `PROVIDERS.DOCKER`. */
function parseSettingVariables(traefik: Container): readonly Setting[] {
	return parseContainerEnv(traefik).flatMap(([name, value]): Setting[] => {
		const key = settingVariablePattern.exec(name)?.[1];
		return key === undefined ? [] : [[key.replaceAll("_", "."), value]];
	});
}

/**
 * Maps the containers to services as the registrator would if no other containers were running. Returns `neighbours`,
 * which resolves the host names of forward auth services, and the names of the option sets (`sets`) and user lists
 * (`users`) that the containers' routes refer to.
 */
export function surveyContainers(containers: readonly Container[], traefik: TraefikSettings) {
	const neighbours = new Neighbourhood();
	const services = containers
		.filter((container) => !isTraefik(container))
		.flatMap(
			(each) =>
				neighbours.visit(each, () => servicesFromContainer(each, each, "", { ...mappingOptions, traefik })).services,
		);

	const pairs = services.flatMap(({ meta }) => Object.entries(meta));
	const collectValues = (pattern: RegExp) =>
		pairs.flatMap(([key, value]) => (pattern.test(key) ? value.split(",") : []));
	return { neighbours, sets: collectValues(/^route(?:_\d+)?_use$/), users: collectValues(/^route(?:_\d+)?_auth$/) };
}
