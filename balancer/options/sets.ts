import { DiscoError } from "../../lib/errors.ts";
import { showInvisible, stripByteOrderMark } from "../../lib/text/index.ts";
import type { RouteOptions } from "./list.ts";
import { parseOptions } from "./parse.ts";
import { invalidOption } from "./values.ts";

/**
 * A named group of route options that is stored in the KV store and shared by routes. If the set has a problem, the
 * routes that use it are disabled.
 */
export interface OptionSet {
	readonly options: RouteOptions;
	readonly problem?: string | undefined;
	readonly warning?: string | undefined;
}

/** The set that applies to all routes. */
export const defaultSet = "default";

const linesMax = 100;
const lineLengthMax = 4_000;

/** Parses `OPTION=VALUE` items. Errors never quote an item, because it may contain a secret. Error: `ROUTE_INVALID`. */
export function readAssignments(items: readonly string[]): Map<string, string> {
	if (items.length > linesMax) throw invalidOption(`it has more than ${linesMax} options`);

	const options = new Map<string, string>();
	for (const [at, item] of items.entries()) {
		if (item.length > lineLengthMax) throw invalidOption(`option ${at + 1} is longer than ${lineLengthMax} characters`);
		const [, rawName, value = ""] = /^([\w-]+)\s*=(.*)$/.exec(item.trim()) ?? [];
		if (rawName === undefined) throw invalidOption(`option ${at + 1} must be OPTION=VALUE on a single line`);

		// Option names may be written like labels, such as `ROUTE_BODY_MAX`, or like flags, such as `body-max`.
		const name = rawName
			.toLowerCase()
			.replaceAll("-", "_")
			.replace(/^route_/, "");
		if (options.has(name)) throw invalidOption(`${name} is set twice`);
		options.set(name, value.trim());
	}

	return options;
}

/**
 * Formats options as the value of a set's KV key. The lines are parsed again, which validates them and normalizes the
 * names. Error: `ROUTE_INVALID`.
 */
export function formatOptionSet(options: ReadonlyMap<string, string>): string {
	const lines = [...options].map(([name, value]) => `${name}=${value}`);
	return [...readAssignments(lines)].map((pair) => `${pair.join("=")}\n`).join("");
}

/** Splits the value of a set's KV key into lines, without blank lines and comments. */
export function optionSetLines(text: string): readonly string[] {
	return stripByteOrderMark(text)
		.split(/\r\n?|\n/)
		.filter((line) => !/^\s*(?:#|$)/.test(line));
}

/**
 * Parses the value of a set's KV key. Besides options, it may have `problem=` and `warning=` lines, with which
 * `disco routes import` records what it could not translate.
 */
export function parseSet(text: string): OptionSet {
	try {
		const labels = readAssignments(optionSetLines(text));
		const [problem, warning] = ["problem", "warning"].map((name) => {
			const value = labels.get(name) ?? "";
			const wasPresent = labels.delete(name);
			if (!wasPresent) return undefined;
			return showInvisible(value) || `${name} is set`;
		});

		if (labels.has("redirect_from"))
			throw invalidOption("redirect_from applies to a single route, so it cannot be in a set");
		return { options: parseOptions({ options: labels, prefix: "" }), problem, warning };
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		return { options: {}, problem: error.message };
	}
}
