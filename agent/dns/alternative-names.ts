import { domainToUnicode } from "node:url";
import { parseService, type ServiceName, splitName } from "./name.ts";

/** Maximum number of dots in a service name. Each dot costs another lookup, and a question can contain 126 dots. */
const dotsMax = 5;

/** Another possible meaning of a service question. */
export interface ServiceCandidate extends ServiceName {
	/** Selects the instances that have a port with this name, and uses that port. In lower case. */
	readonly portName?: string;
}

/**
 * Returns the other possible meanings of a service question, most likely first. They are tried if the usual meaning
 * matches no instance:
 * - a named port of a service (`http.port.orders.service.consul`)
 * - a service with dots in its name (`shop.api.service.consul` can mean the service `api` with the tag `shop`, or the
 *   service `shop.api`)
 * - a name that the client sent as punycode (`xn--...`)
 */
export function otherServiceNames(labels: readonly string[], type: number): readonly ServiceCandidate[] {
	// These are the labels to the left of `.service`.
	const prefixLabels = splitName(labels, type)?.left ?? [];
	const decoded = unicodeLabels(prefixLabels);
	if (decoded === undefined) return [...namedPortCandidates(prefixLabels), ...dottedNameCandidates(prefixLabels)];
	return [parseService(decoded), ...namedPortCandidates(decoded), ...dottedNameCandidates(decoded)];
}

/** Decodes a name that was sent as punycode. Returns undefined if no label is punycode. */
export function unicodeName(name: string): string | undefined {
	return unicodeLabels(name.split("."))?.join(".");
}

/**
 * Interprets the labels as `[TAG.]PORT.port.SERVICE`, like Consul 1.22. As a second choice, all labels before `port`
 * are taken as the port's name, which may contain dots.
 */
function namedPortCandidates(prefixLabels: readonly string[]): readonly ServiceCandidate[] {
	const at = prefixLabels.lastIndexOf("port");
	if (at < 1 || at === prefixLabels.length - 1) return [];
	const service = prefixLabels.slice(at + 1).join(".");
	const usual = { service, tag: prefixLabels.slice(0, at - 1).join("."), portName: prefixLabels[at - 1] ?? "" };
	return at === 1 ? [usual] : [usual, { service, tag: "", portName: prefixLabels.slice(0, at).join(".") }];
}

/** Interprets the last 2, 3, ... labels as the service's name, and the labels before them as the tag. */
function dottedNameCandidates(prefixLabels: readonly string[]): readonly ServiceName[] {
	const last = prefixLabels.at(-1) ?? "";
	if (prefixLabels.length > 2 && prefixLabels[0]?.startsWith("_") === true && last.startsWith("_")) {
		// RFC 2782: `_shop.api._tcp`.
		return prefixLabels.length - 2 > dotsMax ? [] : [parseService([prefixLabels.slice(0, -1).join("."), last])];
	}
	const labelCounts = Array.from({ length: Math.min(prefixLabels.length - 1, dotsMax) }, (_, index) => index + 2);
	return labelCounts.map((count) => ({
		service: prefixLabels.slice(-count).join("."),
		tag: prefixLabels.slice(0, -count).join("."),
	}));
}

function unicodeLabels(labels: readonly string[]): readonly string[] | undefined {
	if (!labels.some(isPunycode)) return undefined;
	return labels.map((label) => {
		if (!isPunycode(label)) return label;
		const prefix = label.startsWith("_") ? "_" : "";
		const text = domainToUnicode(label.slice(prefix.length));
		// `domainToUnicode` returns an empty string if the label only looks like punycode.
		return text === "" ? label : prefix + text;
	});
}

function isPunycode(label: string): boolean {
	return /^_?xn--/.test(label);
}
