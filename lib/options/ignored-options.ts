import type { FlagSpecs } from "./flags.ts";

/** Options of consul-template and envconsul that tune Go's HTTP client, and have no equivalent here. */
const goTransportOption =
	/-transport-(?:dial-keep-alive|max-idle-conns|tls-handshake-timeout)|^consul-transport-max-conns/;

/**
 * Returns a warning for each option on the command line that is deprecated, has no effect, or is overridden by a later
 * occurrence. The warnings omit the values, which can be secret.
 */
export function ignoredOptionWarnings(
	options: readonly { readonly name: string; readonly text: string; readonly alias?: string }[],
	specs: FlagSpecs,
): readonly string[] {
	const lastValues = new Map(options.map(({ name, text }) => [name, text]));

	const warnings = options.flatMap(({ name, text, alias }) => {
		if (alias === "consul") return `option -${alias} is deprecated; use -${name}`;

		const spec = specs[name];
		if (goTransportOption.test(name) || spec?.usage === noEffectUsage)
			return `option -${name} has no effect: it tunes Go's HTTP client`;

		// Warn about repetition only for options that specify an action, because the user probably expects all of those
		// actions to happen. Other options are often repeated on purpose, to override the defaults of a script.
		const isAction = name === "exec" || name === "file" || name === "on-change";
		return isAction && lastValues.get(name) !== text
			? `option -${name} was given more than once; only the last value is used`
			: [];
	});

	return [...new Set(warnings)];
}

/** The help text of an option that is accepted but ignored. */
export const noEffectUsage = "Accepted for compatibility; has no effect";
