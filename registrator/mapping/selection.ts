import { DiscoError } from "../../lib/errors.ts";
import { globExpression } from "../../lib/text/glob.ts";
import type { Container } from "../docker/container.ts";

/** One value of `-only` or `-exclude`. */
export interface ContainerPattern {
	readonly subject: "image" | "name" | "label";
	/** Name of the label, if `subject` is `label`. */
	readonly label: string;
	/** Expression that must match the whole value. */
	readonly value: RegExp;
}

/**
 * Parses `image=GLOB`, `name=GLOB`, `label=KEY` (the label exists) or `label=KEY=GLOB`. In a glob, `*` matches any
 * number of characters and `?` exactly one. Throws `OPTION_INVALID` with `option` in the message.
 */
export function parsePattern(option: string, text: string): ContainerPattern {
	const match = /^(image|name|label)=(.+)$/s.exec(text);
	if (match?.[1] === undefined || match[2] === undefined) {
		throw new DiscoError(
			"OPTION_INVALID",
			`-${option}: "${text}" is not a valid pattern; use a form such as image=team/*, name=web-?, label=internal or label=tier=front`,
		);
	}

	const subject = match[1] as ContainerPattern["subject"];
	if (subject !== "label") return { subject, label: "", value: globExpression(match[2], "stars") };

	const equals = match[2].indexOf("=");
	return equals < 0
		? { subject, label: match[2], value: /^/ }
		: { subject, label: match[2].slice(0, equals), value: globExpression(match[2].slice(equals + 1), "stars") };
}

/**
 * Returns whether to register a container: it must match at least one pattern in `only` (if there are any) and none in
 * `exclude`.
 */
export function isSelected(
	container: Container,
	only: readonly ContainerPattern[],
	exclude: readonly ContainerPattern[],
): boolean {
	const matches = ({ subject, label, value }: ContainerPattern) => {
		const text = subject === "label" ? container.labels[label] : container[subject];
		return text !== undefined && value.test(text);
	};
	return (only.length === 0 || only.some(matches)) && !exclude.some(matches);
}
