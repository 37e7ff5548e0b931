// biome-ignore-all lint/suspicious/noTemplateCurlyInString: it is the templates' own syntax

import type { RE2JS } from "re2js";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { compileRe2, groupsOfMatch, type Re2Budget } from "../../lib/text/re2.ts";
import type { PreparedQueryContent, PreparedQueryRecord, QueryService, StringMap } from "../state/index.ts";

/** The values that a template's `${...}` can refer to. */
interface TemplateContext {
	/** The name that the client queried, as the client wrote it. */
	readonly name: string;
	/** The name of the template, which is a prefix of the queried name. */
	readonly prefix: string;
	/** The match of the regular expression, followed by its groups. */
	readonly matches: readonly string[];
}

/** Renders one piece of a template string, which is either literal text or an expression. */
type Piece = (context: TemplateContext) => string;

/**
 * Matches `$${`, which stands for a literal `${`, and `${...}`, in which a quoted `}` does not end the expression. An
 * unterminated expression extends to the end of the text, so that nothing is scanned twice.
 */
const interpolationPattern = /\$\$\{|\$\{((?:"(?:[^"\\]|\\[\s\S])*(?:"|\\?$)|[^}"])*)(\}|$)/g;
const matchCallPattern = /^match\(\s*(\d{1,9})\s*\)$/;

/**
 * Rejects a template that could never be rendered, with `QUERY_INVALID`. Only the documented part of Consul's
 * expression language is supported: `name.full`, `name.prefix`, `name.suffix`, `match(N)`, `agent.segment` and quoted
 * strings.
 */
export function assertTemplate(query: Omit<PreparedQueryContent, "id">): void {
	const { type, regexp } = query.template;
	if (type === "") return;
	if (type !== "name_prefix_match") throw invalid(`Bad Template.Type '${type}'`);
	if (regexp !== "") compileRegexp(regexp);
	mapTexts(query.service, (text) => {
		compileText(text);
		return text;
	});
}

/**
 * Returns the query with its template filled in for `name`, or the same query if it is not a template. Fails with
 * `QUERY_INVALID`.
 */
export function renderTemplate(query: PreparedQueryRecord, name: string): PreparedQueryRecord {
	const { type, regexp, removeEmptyTags } = query.template;
	if (type === "") return query;

	const context = { name, prefix: query.name, matches: regexp === "" ? [] : matchGroups(regexp, name) };
	const service = mapTexts(query.service, (text) =>
		compileText(text)
			.map((piece) => piece(context))
			.join(""),
	);

	const tags = removeEmptyTags ? (service.tags ?? []).filter((tag) => tag !== "") : service.tags;
	return { ...query, service: { ...service, tags } };
}

function compileRegexp(regexp: string, budget?: Re2Budget): RE2JS {
	try {
		return compileRe2(regexp, budget);
	} catch (error) {
		const reason = errorMessage(error).replace(/^error parsing regexp: /, "");
		throw invalid(`Bad Regexp: error parsing regexp: ${reason}`);
	}
}

function matchGroups(regexp: string, name: string): string[] {
	// No size limit applies here. The expression was checked when it was stored, possibly by Consul or by a version with
	// a different limit.
	const pattern = compileRegexp(regexp, { left: Number.POSITIVE_INFINITY });
	try {
		return groupsOfMatch(pattern, name) ?? [];
	} catch (error) {
		if (errorCode(error) !== "WORK_TOO_LONG") throw error;
		throw new DiscoError(
			"QUERY_INVALID",
			`the name is too long to match against the query template: ${errorMessage(error)}`,
		);
	}
}

function compileText(text: string): Piece[] {
	const pieces: Piece[] = [];
	let from = 0;
	for (const found of text.matchAll(interpolationPattern)) {
		const before = text.slice(from, found.index);
		pieces.push(() => before);

		// `expression` is undefined for the escape sequence, and `closingBrace` is empty if the expression is unterminated.
		const [, expression, closingBrace] = found;
		pieces.push(expression === undefined ? () => "${" : compileExpression(expression, closingBrace === "}", text));
		from = found.index + found[0].length;
	}

	const rest = text.slice(from);
	return [...pieces, () => rest];
}

function compileExpression(source: string, isClosed: boolean, text: string): Piece {
	const expression = source.trim();
	if (!isClosed) throw invalid(`Bad format '${text}': \${ without }`);

	const group = matchCallPattern.exec(expression)?.[1];
	if (group !== undefined) return ({ matches }) => matches[Number(group)] ?? "";

	switch (expression) {
		case "name.full":
			return ({ name }) => name;
		case "name.prefix":
			return ({ prefix }) => prefix;
		case "name.suffix":
			return ({ name, prefix }) => (name.startsWith(prefix) ? name.slice(prefix.length) : name);
		case "agent.segment":
			return () => "";
		default:
			return compileQuotedText(expression, text);
	}
}

function compileQuotedText(expression: string, text: string): Piece {
	if (/^"(?:[^"\\$]|\\.)*"$/.test(expression)) {
		const content = expression.slice(1, -1).replace(/\\(.)/g, "$1");
		return () => content;
	}
	throw invalid(
		`Bad evaluation for '${text}': ${JSON.stringify(expression)} is not one of name.full, name.prefix, name.suffix, match(N), agent.segment`,
	);
}

/** Applies `transform` to every string in the service definition that may contain expressions. */
function mapTexts(service: QueryService, transform: (text: string) => string): QueryService {
	const list = (texts: readonly string[] | null) => texts?.map(transform) ?? null;
	const map = (pairs: StringMap | null) =>
		pairs === null ? null : Object.fromEntries(Object.entries(pairs).map(([key, value]) => [key, transform(value)]));

	return {
		...service,
		service: transform(service.service),
		failover: { ...service.failover, datacenters: list(service.failover.datacenters) },
		ignoreCheckIds: list(service.ignoreCheckIds),
		near: transform(service.near),
		tags: list(service.tags),
		nodeMeta: map(service.nodeMeta),
		serviceMeta: map(service.serviceMeta),
	};
}

function invalid(message: string): DiscoError {
	return new DiscoError("QUERY_INVALID", `raft apply failed: failed compiling template: ${message}`);
}
