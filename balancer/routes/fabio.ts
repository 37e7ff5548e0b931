import { quoteShort } from "../../lib/text/index.ts";
import type { RouteLabels } from "../options/parse.ts";

const fabioPrefix = "urlprefix-";

/** fabio's weights are fractions of 1, and are multiplied by this factor to get a `ROUTE_WEIGHT`. */
const weightFactor = 100;

/** Matches `[HOST][:PORT][/PATH]`, and captures the three parts. */
const targetPattern = /^([^/:]*)(?::(\d+))?(\/.*)?$/;
/** Matches a decimal number from 0 to 1, such as `.25` or `1.0`. */
const fractionPattern = /^(?:0?\.\d+|1(?:\.0*)?)$/;

/**
 * Translates the routing tags of the fabio load balancer, such as `urlprefix-example.com/api strip=/api`, into route
 * labels.
 */
export function fabioLabels(tags: readonly string[]): readonly RouteLabels[] {
	return tags.filter((tag) => tag.trim().startsWith(fabioPrefix)).map(translateTag);
}

function translateTag(tag: string): RouteLabels {
	const [target = "", ...words] = tag.trim().slice(fabioPrefix.length).split(/\s+/);
	const fabioOptions = new Map(words.map(splitOption));
	const { address, path } = translateTarget(target, fabioOptions.get("proto") ?? "http");

	const labels: RouteLabels = { prefix: "route", addresses: address, options: new Map() };
	for (const [name, value] of fabioOptions) {
		const option = translateOption(name, value, path);
		if (option === undefined) labels.problem ??= `fabio's option ${quoteShort(`${name}=${value}`)} is not supported`;
		else if (option.length === 2) labels.options.set(...option);
	}
	return labels;
}

/** Splits an option of the form `NAME=VALUE` or `NAME`. In the second form, the value is empty. */
function splitOption(word: string): [name: string, value: string] {
	return [word.replace(/=.*/, ""), word.replace(/^[^=]*=?/, "")];
}

/** Translates a tag's target, such as `example.com/api`, into a route address. Also returns the target's path. */
function translateTarget(target: string, protocol: string): { address: string; path: string } {
	const [, host = "", port, path = ""] = targetPattern.exec(target) ?? [];
	if (protocol === "tcp") return { address: host === "" ? `tcp://:${port}` : `tls://${host}`, path };

	const scheme = port === "443" ? "https" : "http";
	return { address: `${scheme}://${host}${path}`, path };
}

/** Returns the equivalent disco option, an empty array if none is needed, or undefined if there is no equivalent. */
function translateOption(name: string, value: string, path: string): [string, string] | [] | undefined {
	const withoutSlash = (text: string) => text.replace(/\/$/, "");

	switch (name) {
		case "strip":
			// Only stripping the route's whole path can be expressed as a rewrite.
			return withoutSlash(value) === withoutSlash(path) ? ["rewrite", "/"] : undefined;
		case "weight":
			return fractionPattern.test(value) ? ["weight", String(Math.ceil(Number(value) * weightFactor))] : undefined;
		case "proto":
			return value === "tcp" ? [] : ["protocol", value === "grpc" ? "h2c" : value];
		case "tlsskipverify":
			return [];
		case "allow":
			return ["allow", value.replaceAll("ip:", "")];
		default:
			return undefined;
	}
}
