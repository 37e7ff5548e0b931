/** Extracts information about Traefik and the containers behind it from the output of `docker inspect`. */
import type { Container } from "../../../../registrator/docker/container.ts";
import { Neighbourhood } from "../../../../registrator/mapping/labels/index.ts";
import { isTraefik } from "../../../../registrator/mapping/labels/traefik-labels.ts";
import type { Settings, TraefikSettings } from "../../../../registrator/mapping/labels/translation.ts";
import { metadataSpelling } from "../../../../registrator/mapping/metadata.ts";
import { type MappingOptions, servicesFromContainer } from "../../../../registrator/mapping/services-from-container.ts";
import { valueAtPath } from "./tree.ts";

/** These options produce the same service names and routes as the registrator in disco-edge. */
const mapping: MappingOptions = {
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

export function parseContainerEnv({ environment }: Container): readonly (readonly [name: string, value: string])[] {
	return environment.map((line) => [line.replace(/=.*/s, ""), line.replace(/^[^=]*=?/, "")]);
}

/**
 * Returns the static configuration from the command line of Traefik's container, or else from its environment
 * variables.
 */
export function readCommandLineSettings(traefik: Container): Settings {
	const words = [valueAtPath(traefik.inspect, "config", "cmd") ?? []].flat().map(String);
	const options = words.flatMap((word, at) => {
		const [, key, value] = /^--([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
		const next = words[at + 1] ?? "-";
		return key === undefined ? [] : [[key, value ?? (next.startsWith("-") ? "true" : next)] as const];
	});

	const variables = parseContainerEnv(traefik).flatMap(([name, value]) => {
		const key = /^TRAEFIK_((?:ENTRYPOINTS|PROVIDERS|CERTIFICATESRESOLVERS|SERVERSTRANSPORT|CORE)_.*)/i.exec(name)?.[1];
		return key === undefined ? [] : [[key.replaceAll("_", "."), value] as const];
	});

	const settings = new Map<string, string>();
	for (const [name, value] of options.length > 0 ? options : variables) {
		const key = name.toLowerCase().replaceAll(/\[(\d+)\]/g, ".$1");
		const previous = /(?:middlewares|trustedips|sans)$/.test(key) ? settings.get(key) : undefined;
		settings.set(key, previous === undefined ? value : `${previous},${value}`);
	}

	settings.delete("configfile");
	return settings;
}

/**
 * Maps the containers to services as the registrator would if no other containers were running. Returns their names,
 * for resolving forward auth services, and the option sets and user lists that their routes refer to.
 */
export function surveyContainers(containers: readonly Container[], traefik: TraefikSettings) {
	const neighbours = new Neighbourhood();
	const services = containers
		.filter((container) => !isTraefik(container))
		.flatMap(
			(each) => neighbours.visit(each, () => servicesFromContainer(each, each, "", { ...mapping, traefik })).services,
		);

	const pairs = services.flatMap(({ meta }) => Object.entries(meta));
	const collectValues = (pattern: RegExp) =>
		pairs.flatMap(([key, value]) => (pattern.test(key) ? value.split(",") : []));
	return { neighbours, sets: collectValues(/^route(?:_\d+)?_use$/), users: collectValues(/^route(?:_\d+)?_auth$/) };
}
