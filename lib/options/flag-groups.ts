import { type FlagSpecs, flagsHelp } from "./flags.ts";

/** The headings of a help text, each with its options. `vault-*` stands for all options that start with `vault-`. */
export type FlagGroups<Specs extends FlagSpecs> = Readonly<
	Record<string, readonly ((keyof Specs & string) | `${string}*`)[]>
>;

/**
 * Formats the options for a help text, under the headings of `groups`. An option appears in the first group that
 * matches it. Those that match no group come last, under "Other options", so a new option cannot be left out.
 */
export function groupedFlagsHelp<Specs extends FlagSpecs>(
	specs: Specs,
	groups: FlagGroups<NoInfer<Specs>>,
	lineWidth?: number,
): string {
	const remaining = new Map(Object.entries(specs).filter(([, spec]) => spec.hidden !== true));
	const sections: string[] = [];

	for (const [heading, patterns] of Object.entries({ ...groups, "Other options": ["*"] })) {
		const members = patterns.flatMap((pattern) => [...remaining].filter(([name]) => matches(pattern, name)));
		for (const [name] of members) remaining.delete(name);

		if (members.length > 0) sections.push(`${heading}:\n${flagsHelp(Object.fromEntries(members), lineWidth)}`);
	}

	return sections.join("\n\n");
}

function matches(pattern: string, name: string): boolean {
	return pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
}
