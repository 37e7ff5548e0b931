import type { Steps } from "../async/steps.ts";

const matchesPerStep = 512;

/**
 * Replaces commas before a closing bracket in JSON with spaces, so that positions in errors stay correct. Such commas
 * must be accepted because HCL 1 accepts them, and Consul's policies and the configuration of consul-template and
 * envconsul are read as HCL 1.
 */
export function* withoutTrailingCommas(text: string): Steps<string> {
	if (!/^\ufeff?\s*\{/.test(text)) return text;

	const pieces: string[] = [];
	let from = 0;
	let count = 0;

	// The pattern matches whole strings, so that commas inside them are skipped, and trailing commas. An unterminated
	// string matches up to the end of the text, so that no part of the text is scanned twice.
	for (const found of text.matchAll(/"(?:[^"\\]|\\[\s\S])*(?:"|\\?$)|,(?=\s*[}\]])/g)) {
		if (++count % matchesPerStep === 0) yield;
		if (found[0] !== ",") continue;
		pieces.push(text.slice(from, found.index));
		from = found.index + 1;
	}
	return [...pieces, text.slice(from)].join(" ");
}
