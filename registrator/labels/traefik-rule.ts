/** A host with a path that a rule matches. The path is empty for the root. */
export interface RuleMatch {
	readonly host?: string | undefined;
	readonly path: string;
}

export interface Rule {
	/** If the rule has a problem, these are only the closest addresses. */
	readonly matches: readonly RuleMatch[];
	readonly problem: string | undefined;
}

/** Limits the length of a rule, and the combinations of its hosts and paths. */
const tokensMax = 1_000;
const matchesMax = 100;

/** Reads a rule that consists of `Host`, `PathPrefix`, `&&`, `||` and parentheses. */
export function parseRule(text: string): Rule {
	const tokens = text.match(/`[^`]*`|"[^"]*"|&&|\|\||\w+|\S/g) ?? [];
	if (tokens.length > tokensMax) return { matches: [], problem: "it is too long" };
	let at = 0;
	let problem: string | undefined;
	const refuse = (reason: string): readonly RuleMatch[] => {
		problem ??= reason;
		return [{ path: "" }];
	};
	const takes = (token: string) => tokens[at] === token && ++at > 0;

	const either = (): readonly RuleMatch[] => {
		const matches = [...both()];
		while (takes("||")) matches.push(...both());
		return matches;
	};
	const both = (): readonly RuleMatch[] => {
		let matches = single();
		while (takes("&&")) {
			const others = single();
			if (matches.length * others.length > matchesMax) return refuse(`it has more than ${matchesMax} addresses`);
			matches = matches.flatMap((a) => others.map((b) => combined(a, b)));
		}
		return matches;
	};
	const combined = (a: RuleMatch, b: RuleMatch): RuleMatch => {
		if ((a.host && b.host) || (a.path && b.path)) refuse("it joins two hosts or two paths with &&");
		return { host: a.host ?? b.host, path: a.path || b.path };
	};
	const single = (): readonly RuleMatch[] => {
		if (takes("!")) {
			single();
			return refuse("! is not supported");
		}
		if (!takes("(")) return matcher();
		const matches = either();
		if (!takes(")")) refuse("a parenthesis is not closed");
		return matches;
	};
	const matcher = (): readonly RuleMatch[] => {
		const name = tokens[at++] ?? "";
		const values: string[] = [];
		if (!takes("(")) return refuse("its syntax is wrong");
		do {
			if (/^[`"]./s.test(tokens[at] ?? "")) values.push(tokens[at++]?.slice(1, -1) ?? "");
		} while (takes(","));
		if (!takes(")") || values.length === 0) return refuse("its syntax is wrong");
		const kind = name.toLowerCase();
		if (!["host", "pathprefix", "path"].includes(kind)) return refuse(`${name} is not supported`);
		if (values.some((value) => !(kind === "host" ? /^[^\s,/{]+$/ : /^\/[^\s,{]*$/).test(value))) {
			return refuse(`${name} has a value that is not a plain ${kind === "host" ? "host name" : "path"}`);
		}
		if (kind === "path") refuse("Path is not supported");
		return values.map((value) =>
			kind === "host" ? { host: value.toLowerCase(), path: "" } : { path: value === "/" ? "" : value },
		);
	};

	const matches = either();
	if (at < tokens.length) refuse("its syntax is wrong");
	if (matches.some(({ host }) => host === undefined)) refuse("it has no Host");
	return { matches, problem };
}
