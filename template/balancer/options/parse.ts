import { DiscoError } from "../../../lib/errors.ts";
import { quoteShort } from "../../../lib/text/index.ts";
import { nearest } from "../../../lib/text/nearest.ts";
import { allOptions, type RouteOptions } from "./list.ts";
import { invalid } from "./values.ts";

/** The labels of one route: `ROUTE` or `ROUTE_2`, and its options without that prefix. */
export interface RouteLabels {
	readonly prefix: string;
	addresses: string | undefined;
	readonly options: Map<string, string>;
	problem?: string;
}

/** Finds the option for a label name without its prefix. */
export function optionNamed(name: string) {
	const upper = name.toUpperCase();
	return allOptions.find(({ label }) =>
		label?.endsWith("*") ? upper.startsWith(label.slice(0, -1)) : upper === label,
	);
}

/** Reads the options of one route, or of a set if the prefix is empty. Error: `ROUTE_INVALID`. */
export function parseOptions({ options: labels, prefix }: Pick<RouteLabels, "options" | "prefix">): RouteOptions {
	const options: Record<string, unknown> = {};
	const fullLabel = (name: string) => (prefix === "" ? name : `${prefix}_${name}`.toUpperCase());

	// The order of the labels must not change the name of a backend.
	for (const name of [...labels.keys()].sort()) {
		const text = labels.get(name) ?? "";
		const { key = "", label = "", read } = optionNamed(name) ?? {};
		const wildcardPart = name.slice(label.length - 1).replaceAll("_", "-");
		if (read === undefined || (label.endsWith("*") && !/^[a-z0-9][a-z0-9-]*$/.test(wildcardPart))) {
			const known = allOptions.flatMap((option) => option.label?.toLowerCase() ?? []);
			const suggestion = nearest(name, known);
			throw invalid(
				`${fullLabel(name)} is not an option${suggestion === undefined ? "" : `; did you mean ${fullLabel(suggestion)}?`}`,
			);
		}

		try {
			options[key] = read(text.trim(), wildcardPart, options[key]);
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			const reason = error.code === "VALUE_WRONG" ? `${quoteShort(text)} is not ${error.message}` : error.message;
			throw invalid(`${fullLabel(name)}: ${reason}`);
		}
	}

	return options;
}
