import { DiscoError } from "../../lib/errors.ts";
import { findJsonSyntaxError } from "../../lib/json/index.ts";
import type { Container } from "../docker/container.ts";
import { parseDefaultRule } from "./traefik-default-rule.ts";
import { splitList, type TraefikSettings } from "./translation.ts";

/**
 * Parses the `DISCO_TRAEFIK_*` variables, whose values `disco routes import traefik` prints. Throws `OPTION_INVALID` or
 * `TEMPLATE_PARSE`.
 */
export function parseTraefikSettings(environment: Readonly<Record<string, string | undefined>>): TraefikSettings {
	const parseItems = (variable: string, pattern: RegExp, form: string) =>
		splitList(environment[variable]).map((item) => {
			const parts = pattern.exec(item);
			if (parts === null)
				throw new DiscoError("OPTION_INVALID", `${variable}: invalid value "${item}"; expected ${form}`);
			return parts;
		});

	const entryPoints = parseItems(
		"DISCO_TRAEFIK_ENTRY_POINTS",
		/^([^=]+)=(web|websecure)$/,
		"NAME=web or NAME=websecure",
	);
	const logins = parseItems("DISCO_TRAEFIK_LOGINS", /^([\w-]+)=([\w.-]+):(\d{1,5})$/, "SERVICE=CONTAINER:PORT");
	const syntax = parseItems("DISCO_TRAEFIK_RULE_SYNTAX", /^v3$/, "v3");

	return {
		isV3: syntax.length > 0,
		routers: parseRouters(environment["DISCO_TRAEFIK_ROUTERS"] || "{}"),
		defaultRule: parseDefaultRule(environment["DISCO_TRAEFIK_DEFAULT_RULE"] ?? ""),
		entryPoints: new Map(entryPoints.map(([, name = "", role = ""]) => [name.toLowerCase(), role])),
		logins: logins.map(([, service = "", container = "", port = ""]) => ({ service, container, port })),
	};
}

function parseRouters(text: string): TraefikSettings["routers"] {
	const invalidError = (reason: string) =>
		new DiscoError(
			"OPTION_INVALID",
			`DISCO_TRAEFIK_ROUTERS: ${reason}; copy it again from the output of "disco routes import traefik"`,
		);
	if (findJsonSyntaxError(text) !== undefined) throw invalidError("the value is not valid JSON");

	const objectEntries = (value: unknown): [string, unknown][] => {
		if (typeof value === "object" && value !== null && !Array.isArray(value)) return Object.entries(value);
		throw invalidError("expected a map from container names to their labels");
	};
	const parseLabel = ([key, value]: [string, unknown]) => {
		if (typeof value === "string") return [key.toLowerCase(), value] as const;
		throw invalidError("a label's value is not a string");
	};

	return new Map(
		objectEntries(JSON.parse(text)).map(([name, labels]) => [name, new Map(objectEntries(labels).map(parseLabel))]),
	);
}

/**
 * If the settings list the container as a forward auth service, returns a copy with the `SERVICE_<port>_NAME` and the
 * exposed port that register it.
 */
export function withForwardAuthNames(container: Container, settings: TraefikSettings | undefined): Container {
	const forwardAuthServices = settings?.logins.filter((login) => login.container === container.name) ?? [];
	if (forwardAuthServices.length === 0) return container;
	return {
		...container,
		environment: [
			...forwardAuthServices.map(({ service, port }) => `SERVICE_${port}_NAME=${service}`),
			...container.environment,
		],
		exposedPorts: [...new Set([...container.exposedPorts, ...forwardAuthServices.map(({ port }) => `${port}/tcp`)])],
	};
}
