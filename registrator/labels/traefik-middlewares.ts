import type { RuleMatch } from "./traefik-rule.ts";
import { listOf, type Options } from "./translation.ts";

/** The labels of one router, service or middleware, by the rest of their names in lower case. */
export type Settings = ReadonlyMap<string, string>;

export interface Middlewares {
	readonly options: Options;
	readonly redirectsToHttps: boolean;
}

/** Limits how many chains a router can use, because they can contain themselves. */
const chainsMax = 20;

/** Translates the middlewares of a router. Each one that has no exact translation becomes a partial in `use`, which the operator must write. */
export function translateMiddlewares(
	names: readonly string[],
	defined: ReadonlyMap<string, Settings>,
	matches: readonly RuleMatch[],
): Middlewares {
	let options: Options = {};
	let redirectsToHttps = false;
	let chains = 0;
	const use: string[] = [];
	const waiting = [...names];
	for (let given = waiting.shift(); given !== undefined; given = waiting.shift()) {
		const settings = defined.get(given.toLowerCase().replace(/@docker$/, "")) ?? new Map<string, string>();
		const name = given.replace(/@.*/, "");
		const chain = settings.size === 1 ? settings.get("chain.middlewares") : undefined;
		if (chain !== undefined && chains++ < chainsMax) waiting.unshift(...listOf(chain));
		else if (
			hasOnly(settings, /^redirectscheme\.(scheme|permanent)$/) &&
			settings.get("redirectscheme.scheme") === "https"
		) {
			redirectsToHttps = true;
		} else {
			const own = optionsOf(name, settings, matches);
			if (own === undefined || Object.keys(own).some((key) => key in options)) use.push(name || given);
			else options = { ...options, ...own };
		}
	}
	return { options: use.length === 0 ? options : { ...options, use: [...new Set(use)].join(",") }, redirectsToHttps };
}

function optionsOf(name: string, settings: Settings, matches: readonly RuleMatch[]): Options | undefined {
	const [value = ""] = settings.values();
	if (settings.size === 1 && hasOnly(settings, /^ip(allow|white)list\.sourcerange$/)) return { allow: value };
	// Labels cannot carry the users, so the operator stores them under the name of the middleware.
	if (hasOnly(settings, /^basicauth\.(users|usersfile|realm)$/)) return { auth: name };
	if (hasOnly(settings, /^compress$/)) return { compress: value };
	if (hasOnly(settings, /^stripprefix\.prefixes$/)) {
		const prefixes = listOf(value).map((prefix) => prefix.replace(/\/$/, ""));
		const strips = (path: string) => prefixes.find((prefix) => path.startsWith(prefix)) === path.replace(/\/$/, "");
		return matches.every(({ path }) => strips(path)) ? { rewrite: "/" } : undefined;
	}
	if (hasOnly(settings, /^ratelimit\.(average|period|burst)$/)) {
		const [average = "0", period = "1s"] = [settings.get("ratelimit.average"), settings.get("ratelimit.period")];
		return average === "0" ? {} : { limit: `${average}/${/^\d+$/.test(period) ? `${period}s` : period}` };
	}
	if (hasOnly(settings, /^forwardauth\.address$/)) {
		const [, service, path = "/"] = /^http:\/\/([\w-]+)(?::\d+)?(\/\S*)?$/.exec(value) ?? [];
		return service === undefined ? undefined : { forward_auth: `${service}${path}` };
	}
	// An empty value removes a header, which no option can do.
	if (hasOnly(settings, /^headers\.customresponseheaders\.[a-z0-9-]+$/) && ![...settings.values()].includes("")) {
		const keyOf = (label: string) => `header_${label.slice(label.lastIndexOf(".") + 1).replaceAll("-", "_")}`;
		return Object.fromEntries([...settings].map(([label, text]) => [keyOf(label), text]));
	}
	return undefined;
}

function hasOnly(settings: Settings, keys: RegExp): boolean {
	return settings.size > 0 && [...settings.keys()].every((key) => keys.test(key));
}
