import { DiscoError } from "../../lib/errors.ts";
import { quoteShort } from "../../lib/text/index.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { allOptions, type RouteOptions } from "./list.ts";
import { invalidOption } from "./values.ts";

/** The labels of one route, with their names in lower case. */
export interface RouteLabels {
	/** The name of the label that defines the route, such as `route` or `route_2`. */
	readonly prefix: string;
	/** The value of that label. */
	addresses: string | undefined;
	/** The values of the route's option labels, by their names without the prefix. */
	readonly options: Map<string, string>;
	problem?: string;
}

/** Finds the option for a label name without its prefix. */
export function findOption(name: string) {
	const upper = name.toUpperCase();
	return allOptions.find(({ label }) =>
		label?.endsWith("*") ? upper.startsWith(label.slice(0, -1)) : upper === label,
	);
}

/**
 * Parses the option labels of one route, or the lines of an option set if the prefix is empty. Error: `ROUTE_INVALID`.
 */
export function parseOptions({ options: labels, prefix }: Pick<RouteLabels, "options" | "prefix">): RouteOptions {
	const options: Record<string, unknown> = {};
	const fullLabel = (name: string) => (prefix === "" ? name : `${prefix}_${name}`.toUpperCase());

	// Sort the labels, because backend names include a checksum of the options, which must not depend on the labels'
	// order.
	for (const name of [...labels.keys()].sort()) {
		const text = labels.get(name) ?? "";
		const { key = "", label = "", read, mayBeSecret } = findOption(name) ?? {};

		// For a label such as `HEADER_*`, the rest of the name is a header name.
		const wildcardPart = name.slice(label.length - 1).replaceAll("_", "-");
		const hasInvalidWildcardPart = label.endsWith("*") && !/^[a-z0-9][a-z0-9-]*$/.test(wildcardPart);
		if (read === undefined || hasInvalidWildcardPart) {
			const knownLabels = allOptions.flatMap((option) => option.label?.toLowerCase() ?? []);
			const suggestion = nearest(name, knownLabels);
			const hint = suggestion === undefined ? "" : `; did you mean ${fullLabel(suggestion)}?`;
			throw invalidOption(`${fullLabel(name)} is not an option${hint}`);
		}

		try {
			options[key] = read(text.trim(), wildcardPart, options[key]);
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;

			// The message of a `VALUE_WRONG` error describes only what was expected.
			const isWrongValue = error.code === "VALUE_WRONG";
			const quotedValue = mayBeSecret === true ? "" : ` ${quoteShort(text)}`;
			const reason = isWrongValue ? `invalid value${quotedValue}; expected ${error.message}` : error.message;
			throw invalidOption(`${fullLabel(name)}: ${reason}`);
		}
	}

	return options;
}
