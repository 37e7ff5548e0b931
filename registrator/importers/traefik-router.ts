import { hash } from "node:crypto";
import { DiscoError } from "../../lib/errors.ts";
import { parseRouteAddress, parseRouteHost } from "../../protocol/routes/index.ts";
import { routePath } from "../../protocol/routes/router-comparison.ts";
import { type Router, type RouterMatch, redirectedHttpWarning } from "../../protocol/routes/translated-routers.ts";
import { checkLabels } from "./rows.ts";
import { table } from "./table.ts";
import { tlsSetName, translateMiddlewares } from "./traefik-middlewares.ts";
import { parseRule, type RuleMatch } from "./traefik-rule.ts";
import type { Service } from "./traefik-service.ts";
import {
	isFalse,
	type Neighbours,
	type Options,
	type Settings,
	splitList,
	type TranslatedCheck,
} from "./translation.ts";

/** The usual names of the entry points for ports 80 and 443. Others may be reachable only from a private network. */
export const plainEntryPoint = /^(web|http)$/;
export const secureEntryPoint = /^(web-?secured?|https)$/;
/** The options that count as protections, because they can keep a request from reaching the container. */
const protectingOptions = ["allow", "auth", "forward_auth", "redirect"];

export interface TranslatedRouter extends Router {
	readonly port: number;
	readonly options: Options;
	readonly check: TranslatedCheck | undefined;
	readonly problem: string | undefined;
	readonly warnings: readonly string[];
	/**
	 * Whether its rule is missing or invalid. Traefik would have dropped such a router, so it affects no other container.
	 */
	readonly isLocal: boolean;
	/** Whether it has neither TLS nor entry points, so that only Traefik's own configuration decided its scheme. */
	readonly isSchemeUnknown: boolean;
	readonly redirectsToHttps: boolean;
}

export interface RouterLabels {
	readonly name: string;
	readonly settings: Settings;
	/** The length of the rule as written, which is Traefik's default priority. */
	readonly ruleBytes: number;
	/** The problem caused by a misspelt label that was probably meant for this router. */
	readonly strayLabelProblem: string | undefined;
}

interface RouterContext {
	readonly neighbours?: Neighbours | undefined;
	/** Maps custom entry point names to the conventional ones. */
	readonly entryPointAliases: ReadonlyMap<string, string | undefined> | undefined;
	/** Whether Traefik parsed rules with the version 3 syntax, unless a router specified another. */
	readonly isV3: boolean;
}

/** Translates one router in isolation from the others. `defined` contains the middlewares that it can refer to. */
export function translateRouter(
	{ name, settings, ruleBytes, strayLabelProblem }: RouterLabels,
	service: Service,
	defined: ReadonlyMap<string, Settings>,
	{ neighbours, entryPointAliases, isV3 }: RouterContext,
): TranslatedRouter {
	const rule = parseRule(settings.get("rule") ?? "", isV3 && settings.get("rulesyntax") !== "v2");

	const { entryPoints, hasTls, isSecure, isOnPlain, otherEntryPoint } = readEntryPoints(settings, entryPointAliases);

	const tlsSets = splitList(settings.get("tls.options")).map((each) => `${tlsSetName(each)}@file`);
	const middlewareNames = [...tlsSets, ...splitList(settings.get("middlewares")), ...service.middlewares];
	const [hosts, paths] = [rule.matches.map(({ host }) => host), rule.matches.map(({ path }) => path)];
	const middlewares = translateMiddlewares(middlewareNames, defined, { hosts, paths, isSecure, neighbours });

	const findings = checkLabels(table.router, settings);
	const priority = settings.get("priority") ?? "0";
	const isPriorityValid = /^[+-]?\d{1,19}$/.test(priority);
	const matches = withoutSharedAddresses(rule.matches.map(checkMatch));
	const unservedReasons = matches.flatMap(({ reason }) => reason ?? []);

	// Each of these problems concerns a label that may have protected the router. Such a problem therefore counts as a
	// protection when routers are compared.
	const protectionProblem = findings.problems[0] ?? strayLabelProblem ?? middlewares.problem ?? service.problem;
	const hasTlsOnPlainOnly = hasTls && isOnPlain && entryPoints.every((each) => plainEntryPoint.test(each));

	// The first reason that applies disables the router.
	const reason = [
		!settings.get("rule") && "it has no rule, and Traefik's default rule is not known",
		rule.problem && `its rule cannot be translated: ${rule.problem}`,
		unservedReasons.length === matches.length && unservedReasons[0],
		protectionProblem,
		otherEntryPoint && `the entry point ${otherEntryPoint.slice(0, 40)} may be private; use web or websecure`,
		hasTlsOnPlainOnly && "it has TLS, but its only entry point is for plain HTTP; use websecure",
		!isPriorityValid && "its priority is not a number; use digits only",
	].find((text) => typeof text === "string");

	const options = { ...service.options, ...middlewares.options };
	const withRouterName = (text: string) => `Traefik router ${name}: ${text}`;
	const warnings = [...unservedReasons, ...findings.warnings, ...middlewares.warnings, ...service.warnings].map(
		withRouterName,
	);
	if (!hasTls && isSecure && isOnPlain && !middlewares.redirectsToHttps) warnings.unshift(redirectedHttpWarning(name));

	return {
		name,
		// Traefik's default priority is the length of the rule. An invalid priority is treated as the highest one, so that
		// no other router bypasses this router's protections.
		priority: isPriorityValid ? Number(priority) || ruleBytes : Number.MAX_SAFE_INTEGER,
		scheme: isSecure ? "https" : "http",
		mayUseBothSchemes:
			!hasTls && (entryPoints.length === 0 || otherEntryPoint !== undefined || (isSecure && isOnPlain)),
		isFullyTranslated:
			reason === undefined && unservedReasons.length === 0 && !rule.matches.some(({ isExactPath }) => isExactPath),
		protections: hashProtections(options, protectionProblem && withRouterName(protectionProblem)),
		matches: matches.flatMap(({ match }) => match ?? []),
		port: service.port,
		options,
		check: service.check,
		problem: reason && withRouterName(reason),
		warnings,
		isLocal: rule.isBroken,
		isSchemeUnknown: !hasTls && entryPoints.length === 0,
		redirectsToHttps: middlewares.redirectsToHttps,
	};
}

/** How clients reach a router. An entry point is a named port on which Traefik listens. */
interface RouterEntryPoints {
	readonly entryPoints: readonly string[];
	/** Whether the router's own labels turn on TLS. */
	readonly hasTls: boolean;
	/** Whether the router has TLS, or uses the entry point for HTTPS. */
	readonly isSecure: boolean;
	/** Whether the router uses the entry point for plain HTTP. */
	readonly isOnPlain: boolean;
	/** The first entry point that does not have one of the usual names. */
	readonly otherEntryPoint: string | undefined;
}

function readEntryPoints(settings: Settings, aliases: RouterContext["entryPointAliases"]): RouterEntryPoints {
	const entryPoints = splitList(settings.get("entrypoints")?.toLowerCase()).map((each) => aliases?.get(each) ?? each);
	const hasTls = [...settings].some(([key, value]) => (key === "tls" ? !isFalse(value) : key.startsWith("tls.")));

	return {
		entryPoints,
		hasTls,
		isSecure: hasTls || entryPoints.some((each) => secureEntryPoint.test(each)),
		isOnPlain: entryPoints.some((each) => plainEntryPoint.test(each)),
		otherEntryPoint: entryPoints.find((each) => !plainEntryPoint.test(each) && !secureEntryPoint.test(each)),
	};
}

/** Returns a short hash for each protection of a router, so that the protections of routers can be compared. */
function hashProtections(options: Options, protectionProblem: string | undefined): readonly string[] {
	const sortedItems = (key: string) => splitList(options[key]?.replace(/ without .*/, "")).toSorted();
	return [
		...protectingOptions.flatMap((key) => (key in options ? `${key} ${sortedItems(key).join()}` : [])),
		...splitList(options["use"]).map((name) => `use ${name}`),
		...(protectionProblem === undefined ? [] : [protectionProblem]),
	].map((text) => hash("sha256", text, "hex").slice(0, 10));
}

interface CheckedMatch {
	readonly match?: RouterMatch;
	/** Why its address cannot be routed. */
	readonly reason?: string;
}

/**
 * Drops duplicate addresses from a rule's matches, because an address can have only one route. A `Path` is dropped if a
 * `PathPrefix` or an earlier `Path` has the same address.
 */
function withoutSharedAddresses(all: readonly CheckedMatch[]): readonly CheckedMatch[] {
	return all.map((checked, index) => {
		const { match } = checked;
		if (!match?.isExactPath || !match.isClaimed) return checked;

		const isRival = ({ match: other }: CheckedMatch, otherIndex: number) =>
			other?.isClaimed &&
			other.host === match.host &&
			routePath(other) === routePath(match) &&
			(!other.isExactPath || otherIndex < index);
		if (!all.some(isRival)) return checked;

		const reason = `Path ${match.path || "/"} is left out, because another part of its rule has the same address`;
		return { match: { ...match, isClaimed: false }, reason };
	});
}

/**
 * Validates a match, and converts it to the form that balancers read. A match that cannot become a route is usually
 * still returned, with `isClaimed` false, so that its protections are compared with those of other routers.
 */
function checkMatch({ host, path, isExactPath, ...pattern }: RuleMatch): CheckedMatch {
	// The part of the path before the first unusual character, or empty or dot segment.
	const safePrefix = path.replace(/[^\w.~@:+=/-].*|(?<=\/)\.{0,2}\/.*/s, "").replace(/^\/$/, "");
	// A host that begins with `~` is a pattern or stands for any host, and cannot have a route.
	if (host.startsWith("~"))
		return {
			match: { host, ...pattern, path: safePrefix, isClaimed: false },
			...(!("regexp" in pattern) && { reason: "the part of its rule that has no Host is not served" }),
		};

	let match: RouterMatch | undefined;
	try {
		match = { host: parseRouteHost(host), path: safePrefix, isClaimed: false };
		parseRouteAddress(host + path);
		return safePrefix === path
			? { match: { ...match, isClaimed: true, ...(isExactPath && { isExactPath }) } }
			: { match, reason: "a path has an empty segment" };
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		return { ...(match && { match }), reason: error.message };
	}
}
