import {
	anyType,
	goFunc,
	goMap,
	goStruct,
	parse,
	stringType,
	structType,
	TemplateError,
} from "../../template/gotmpl/index.ts";
import type { Container } from "../docker/container.ts";
import type { DefaultRule } from "./translation.ts";

const normalizeName = (text: string) => text.match(/[\p{L}\p{N}]+/gu)?.join("-") ?? "";
const twoStringFunc = (call: (first: string, text: string) => string) => goFunc("func(string, string) string", call);

/** The functions that a default rule can use: Traefik's own `normalize`, and the common ones from the sprig library. */
export const ruleFunctions = {
	normalize: goFunc("func(string) string", normalizeName),
	lower: goFunc("func(string) string", (text: string) => text.toLowerCase()),
	default: twoStringFunc((otherwise, text) => text || otherwise),
	trimPrefix: twoStringFunc((start, text) => (text.startsWith(start) ? text.slice(start.length) : text)),
	trimSuffix: twoStringFunc((end, text) => (text.endsWith(end) ? text.slice(0, text.length - end.length) : text)),
};

const dataType = structType("container", { Name: stringType, ContainerName: stringType, Labels: anyType });

/** Returns the name that Traefik gives to the router and the service of a container that defines neither. */
export function defaultName({ name, labels }: Container): string {
	const [service, project] = [labels["com.docker.compose.service"], labels["com.docker.compose.project"]];
	return normalizeName(service && project ? `${service}_${project}` : name);
}

/**
 * Parses a value of `providers.docker.defaultRule`. Returns undefined if it is empty, and throws `TEMPLATE_PARSE` if it
 * is invalid.
 */
export function parseDefaultRule(text: string): DefaultRule | undefined {
	if (text.trim() === "") return undefined;

	const functions = new Map(Object.entries(ruleFunctions));
	const template = parse({ name: "DISCO_TRAEFIK_DEFAULT_RULE", text, functions });

	return (container) => {
		const { name, labels } = container;
		const Name = defaultName(container);
		const data = goStruct(dataType, {
			Name,
			ContainerName: name,
			Labels: goMap(stringType, stringType, new Map(Object.entries(labels))),
		});

		try {
			return { router: Name.toLowerCase(), rule: template.execute({ data, functions }) };
		} catch (error) {
			if (!(error instanceof TemplateError)) throw error;
			return { problem: error.message };
		}
	};
}
