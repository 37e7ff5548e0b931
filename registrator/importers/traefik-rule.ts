import type { RouterMatch } from "../../protocol/routes/translated-routers.ts";

/** One alternative of a rule, which consists of a host and a path. The host is `anyHost` if the rule specifies none. */
export type RuleMatch = Omit<RouterMatch, "isClaimed">;

/** Matches every host. In general, `~` followed by text stands for all hosts that contain that text. */
export const anyHost = "~";

export interface Rule {
	/** The alternatives of the rule. If the rule has a problem, they cover every request that it might match. */
	readonly matches: readonly RuleMatch[];
	readonly problem: string | undefined;
	/** Whether Traefik cannot parse it either, in which case it affects no other container. */
	readonly isBroken: boolean;
}

/** These limit the length of a rule, and the number of combinations of its hosts and paths. */
const tokensMax = 1_000;
const matchesMax = 100;
/** A longer host pattern is treated as matching every host. */
const patternLengthMax = 300;

const quotedTokenPattern = /^[`"]./s;
const hostNamePattern = /^[^\s,/{~]+$/;

const matchAll = [{ host: anyHost, path: "" }];
/** Matchers that Traefik supports, but that restrict neither the host nor the path. */
const otherMatcherPattern = /^(?:clientip|method|headers?(?:regexp)?|query(?:regexp)?)$/;

/** Matches the {name:expression} placeholders that Traefik 2 embeds in plain text. */
const v2PlaceholderPattern = /(?<!\\[px])\{[a-z_]/i;
const v2SyntaxProblem = "it uses Traefik 2 syntax, so Traefik 3 did not serve it";

/**
 * Parses a rule by recursive descent. The result has a problem unless the rule consists only of `Host`, `Path`,
 * `PathPrefix`, `&&`, `||` and parentheses. Without `isV3`, both the Traefik 2 and the Traefik 3 syntax are accepted.
 */
export function parseRule(text: string, isV3 = false): Rule {
	const tokens: readonly string[] = text.match(/`[^`]*`|"[^"]*"|&&|\|\||\w+|\S/g) ?? [];
	if (tokens.length > tokensMax) return { matches: matchAll, problem: "it is too long", isBroken: true };

	let position = 0;
	let problem: string | undefined;
	let isBroken = false;
	let isRejectedByV3 = false;

	// Records a part that cannot be translated. It is assumed to match every request, which is the safe assumption.
	const markUnsupported = (reason: string): readonly RuleMatch[] => {
		problem ??= reason;
		return matchAll;
	};

	const markBroken = (reason: string) => {
		isBroken = true;
		return markUnsupported(reason);
	};

	// Skips the next token if it is the expected one, and returns whether it did.
	const consume = (token: string): boolean => {
		if (tokens[position] !== token) return false;
		position++;
		return true;
	};

	const parseOr = (): readonly RuleMatch[] => {
		const matches = [...parseAnd()];
		while (consume("||")) matches.push(...parseAnd());
		return matches;
	};

	const parseAnd = (): readonly RuleMatch[] => {
		let matches = parseOperand();
		while (consume("&&")) {
			const others = parseOperand();
			if (matches.length * others.length > matchesMax) markUnsupported(`it has more than ${matchesMax} addresses`);
			else matches = matches.flatMap((a) => others.map((b) => intersect(a, b)));
		}
		return matches;
	};

	const intersect = (a: RuleMatch, b: RuleMatch): RuleMatch => {
		const hasTwoHosts = a.host !== anyHost && b.host !== anyHost;
		const hasTwoPaths = (a.path || a.isExactPath) && (b.path || b.isExactPath);
		if (hasTwoHosts || hasTwoPaths) markUnsupported("it joins two hosts or two paths with &&");

		// Take the host from `b` only if `a` has no literal host.
		const bHasHost = b.host !== anyHost || b.regexp !== undefined;
		const hostSource = a.host.startsWith("~") && bHasHost ? b : a;
		const exactPath = (a.isExactPath ?? b.isExactPath) && { isExactPath: true as const };
		return { ...hostSource, path: a.path || b.path, ...exactPath };
	};

	const parseOperand = (): readonly RuleMatch[] => {
		if (consume("!")) {
			parseOperand();
			return markUnsupported("! is not supported");
		}

		if (!consume("(")) return parseMatcher();
		const matches = parseOr();
		if (!consume(")")) markBroken("a parenthesis is not closed");
		return matches;
	};

	// Reads the values of a matcher and the closing parenthesis. Returns undefined if either is missing.
	const parseValues = (): readonly string[] | undefined => {
		const values: string[] = [];
		do {
			if (quotedTokenPattern.test(tokens[position] ?? "")) values.push(tokens[position++]?.slice(1, -1) ?? "");
		} while (consume(","));
		return consume(")") && values.length > 0 ? values : undefined;
	};

	// Parses a matcher, which is a single condition such as Host(`example.com`).
	const parseMatcher = (): readonly RuleMatch[] => {
		const name = tokens[position++] ?? "";
		if (!consume("(")) return markBroken(/^["']/.test(name) ? "it is in quotes" : "its syntax is invalid");

		const values = parseValues();
		if (values === undefined) return markBroken("its syntax is invalid; put each value in backticks");
		return translateMatcher(name, values);
	};

	const translateMatcher = (name: string, values: readonly string[]): readonly RuleMatch[] => {
		const kind = name.toLowerCase();
		// Traefik 3 drops a router whose matcher has several hosts or paths, and treats the braces in a pattern as literal
		// text.
		isRejectedByV3 ||= isV3 && values.length > 1 && /^(?:host|path)/.test(kind);
		if (isV3 && kind === "hostregexp" && values.some((value) => v2PlaceholderPattern.test(value))) return [];

		if (kind === "host" || kind === "hostheader") {
			if (values.some((value) => !hostNamePattern.test(value)))
				return markBroken(`a value of ${name} is not a host name`);
			return values.map((value) => ({ host: value.toLowerCase(), path: "" }));
		}

		// Translate a pattern into a wildcard only if the rule has no `&&`, and therefore no path. In disco, an exact host
		// beats a wildcard regardless of the path, so a wildcard with a path would not receive the requests that it did in
		// Traefik.
		if (kind === "hostregexp" && !tokens.includes("&&")) {
			const wildcards = values.flatMap((value) => wildcardFor(value) ?? []);
			if (wildcards.length === values.length) return wildcards.map((host) => ({ host, path: "" }));
		}

		// An unsupported matcher disables the router, but its matches are still estimated, so that other routes do not
		// serve the requests that it protects.
		const isPathMatcher = kind === "pathprefix" || kind === "path";
		if (!isPathMatcher) markUnsupported(`${name.slice(0, 40)} is not supported`);
		if (kind === "hostregexp") return values.map(hostPatternMatch);
		if (kind === "pathregexp") return values.map((value) => pathMatch(literalPrefix(value)));
		if (!isPathMatcher) return otherMatcherPattern.test(kind) ? matchAll : markBroken("");

		if (values.some((value) => !value.startsWith("/"))) return markBroken(`a value of ${name} does not begin with /`);
		if (values.some((value) => value.includes("{"))) markUnsupported(`a value of ${name} is not a plain path`);
		const exactPath = kind === "path" && { isExactPath: true as const };
		return values.map((value) => ({ ...pathMatch(value.replace(/\{.*/s, "")), ...exactPath }));
	};

	const matches = parseOr();
	if (position < tokens.length) markBroken("its syntax is invalid");
	if (isRejectedByV3 || (matches.length === 0 && !isBroken))
		return { matches: [], problem: v2SyntaxProblem, isBroken: true };
	if (matches.every(({ host }) => host === anyHost)) markUnsupported("it has no Host");

	// If the rule was not fully understood, treat each exact path as a prefix, because the rule may match more.
	return {
		matches: problem === undefined ? matches : matches.map(({ isExactPath: _, ...prefix }) => prefix),
		problem,
		isBroken,
	};
}

function pathMatch(path: string): RuleMatch {
	return { host: anyHost, path: path === "/" ? "" : path };
}

/**
 * Converts a pattern that matches any single DNS label before a domain into a wildcard host. For example, both
 * `{sub}.example.com` (Traefik 2) and `^[^.]+\.example\.com$` (Traefik 3) become `*.example.com`.
 */
function wildcardFor(pattern: string): string | undefined {
	const [, label = "[^.]+", domain] =
		/^\{\w+(?::([^{}]+))?\}((?:\.[\w-]+)+)$/.exec(pattern) ??
		/^\^(\[[^\]]+\]\+)((?:\\\.[\w-]+)+)\$$/.exec(pattern) ??
		[];
	const isAnyLabel = /^\[(?:\^\.|\\w-|(?:a-z|a-zA-Z|A-Za-z)0-9_?-)\]\+$/.test(label);
	return domain !== undefined && isAnyLabel ? `*${domain.replaceAll("\\", "").toLowerCase()}` : undefined;
}

/** Converts a `HostRegexp` pattern into a match that covers at least the same hosts. */
function hostPatternMatch(pattern: string): RuleMatch {
	if (pattern.length > patternLengthMax) return { host: anyHost, path: "" };
	const regexp = v2PlaceholderPattern.test(pattern)
		? `^${pattern.replaceAll(/\{[a-z_]\w*(?::((?:[^{}]|\{[\d,]*\})*))?\}/gi, (_, inner = "[^.]+") => `(?:${inner})`)}$`
		: pattern;
	return { host: `~${literalSuffix(pattern)}`, regexp: `(?i)${regexp}`, path: "" };
}

/**
 * Returns the literal text at the end of a regular expression or Traefik 2 pattern. Every matching host contains it.
 */
function literalSuffix(pattern: string): string {
	const withoutGroups = pattern.replaceAll(/\([^()[\]\\]*\)|\{[^{}]*\}/g, "()");
	if (withoutGroups.includes("|")) return "";
	const plain = withoutGroups.replace(/\$$/, "").replaceAll(/\\([.-])/g, "$1");
	// An escape such as `\d` is not literal text, so it is replaced, together with the word characters that follow it.
	return (/[a-z0-9.-]*$/i.exec(plain.replaceAll(/\\\w+/g, "()"))?.[0] ?? "").toLowerCase();
}

/** Returns the literal prefix with which every path that matches a regular expression begins. */
function literalPrefix(pattern: string): string {
	return pattern.includes("|") ? "" : (/^\^(\/[\w/-]*)(?![?*{])/.exec(pattern)?.[1] ?? "");
}
