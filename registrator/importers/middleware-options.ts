/**
 * Functions that translate Traefik middleware labels into route options. The middleware rows in table.ts refer to them.
 * Each returns undefined if the label cannot be translated, and no options if the label has no effect.
 */
import { tryParseDurationMs } from "../../lib/duration.ts";
import type { MiddlewareLabel } from "./rows.ts";
import { isTrue, type Options, type Settings, splitList } from "./translation.ts";

/**
 * Translates `stripPrefix` into `rewrite` if it strips exactly the paths in the router's rule, and otherwise into
 * `strip`.
 */
export function translateStripPrefix({ value, paths }: MiddlewareLabel): Options | undefined {
	const prefixes = splitList(value).map((prefix) => prefix.replace(/\/$/, ""));
	const isFullyStripped = (path: string) =>
		prefixes.find((prefix) => path.startsWith(prefix)) === path.replace(/\/$/, "");
	if (paths?.every(isFullyStripped)) return { rewrite: "/" };
	return prefixes.length > 0 && prefixes.every(isPlainPath) ? { strip: prefixes.join(",") } : undefined;
}

/** Translates `addPrefix` into `rewrite`, which is possible only if the router's rule has a single path. */
export function translateAddPrefix({ value, paths }: MiddlewareLabel): Options | undefined {
	const [path, ...others] = new Set(paths);
	const prefix = value.replace(/\/$/, "");
	return path === undefined || others.length > 0 || !isPlainPath(prefix) ? undefined : { rewrite: prefix + path };
}

function isPlainPath(text: string): boolean {
	return /^(?:\/[\w.~@:+=-]+)+$/.test(text);
}

export function translateRateLimit({ settings }: MiddlewareLabel): Options {
	const [average = "0", period = "1s"] = [settings.get("ratelimit.average"), settings.get("ratelimit.period")];
	if (average === "0") return {};

	const periodText = /^\d+$/.test(period) ? `${period}s` : period;
	// A `limit` has no separate burst: a client may send all requests of a period together. To keep a smaller burst, use
	// a shorter period with the same rate, so that 100 per minute with a burst of 50 becomes 50/30s.
	//
	// The period is rounded up to whole seconds, which lowers the rate. If the period is less than half a second, that
	// would more than halve the rate and reject ordinary clients, so the burst is ignored instead.
	const burst = Number(settings.get("ratelimit.burst"));
	const burstSeconds = ((tryParseDurationMs(periodText) ?? 0) * burst) / Number(average) / 1000;
	const keepsBurst = burst < Number(average) && burstSeconds >= 0.5;
	return { limit: keepsBurst ? `${burst}/${Math.ceil(burstSeconds)}s` : `${average}/${periodText}` };
}

/** Splits the address of a forward auth service. The host is undefined if the address cannot be translated. */
export function parseForwardAuthAddress(settings: Settings) {
	const address = settings.get("forwardauth.address") ?? "";
	const [, host, port = "80", path = "/"] = /^http:\/\/([\w-]+)(?::(\d{1,5}))?(\/\S*)?$/.exec(address) ?? [];
	return { host, port: Number(port), path };
}

export function translateForwardAuth({ settings, neighbours }: MiddlewareLabel): Options | undefined {
	const { host, port, path } = parseForwardAuthAddress(settings);
	if (host === undefined) return undefined;

	const responseHeaders = splitList(settings.get("forwardauth.authresponseheaders")).join(",");
	const requestHeaders = splitList(settings.get("forwardauth.authrequestheaders")).join(",");
	return {
		forward_auth: `${neighbours?.serviceAt(host, port) ?? host}${path}`,
		...(responseHeaders !== "" && { forward_auth_headers: responseHeaders }),
		...(requestHeaders !== "" && { forward_auth_sends: requestHeaders }),
	};
}

/** Returns the option that sets a response header. */
export function headerOption(name: string, value: string): Options {
	return value === "" ? {} : { [`header_${name.replaceAll("-", "_")}`]: value };
}

/** Translates a custom request or response header. An empty value removes the header. */
export function translateCustomHeader({ key, value }: MiddlewareLabel): Options | undefined {
	const [, side, name] = /^headers\.custom(request|response)headers\.([a-z0-9-]+)$/.exec(key) ?? [];
	if (name === undefined) return undefined;

	// Many setups add these headers to enable WebSockets. Our balancer supports WebSockets without them, so they are
	// dropped.
	if (side === "request" && /^(?:connection|upgrade)$/.test(name) && value !== "") return {};
	return { [`${side === "request" ? "request_" : ""}header_${name.replaceAll("-", "_")}`]: value };
}

/**
 * Translates the CORS labels. By itself, `ROUTE_CORS` allows credentials and every method and header, so the CORS
 * headers are set explicitly to the values that Traefik sent.
 */
export function translateCors({ settings }: MiddlewareLabel): Options {
	const list = (name: string) => splitList(settings.get(`headers.accesscontrol${name}`));
	// Traefik compares origins literally, so an entry with a wildcard or a path never matches.
	const origins = list("alloworiginlist").filter((each) => /^(?:\*|[a-z][a-z-]*:\/\/[^*/]+)$/.test(each));
	if (origins.length === 0) return {};

	return {
		cors: origins.includes("*") ? "*" : origins.join(","),
		header_access_control_allow_credentials: isTrue(list("allowcredentials")[0]) ? "true" : "",
		header_access_control_allow_methods: list("allowmethods").join(","),
		header_access_control_allow_headers: list("allowheaders").join(","),
		...headerOption("access-control-expose-headers", list("exposeheaders").join(",")),
		...headerOption("access-control-max-age", list("maxage").join(",")),
	};
}

/**
 * Returns the translator for the header `name`. The boolean label `label` sets the header to `defaultValue`, and the
 * optional label `customLabel` sets it to any other value.
 */
export function toggledHeader(name: string, defaultValue: string, label: string, customLabel = "") {
	return ({ settings }: MiddlewareLabel) =>
		headerOption(
			name,
			settings.get(`headers.${customLabel}`) || (isTrue(settings.get(`headers.${label}`)) ? defaultValue : ""),
		);
}

export function translateHsts({ settings, isSecure }: MiddlewareLabel): Options | undefined {
	const burstSeconds = settings.get("headers.stsseconds") ?? "0";
	const isOn = (label: string) => isTrue(settings.get(`headers.${label}`));
	if (!/^\d+$/.test(burstSeconds)) return undefined;
	if (Number(burstSeconds) === 0 || !(isSecure || isOn("forcestsheader"))) return {};

	const directives = `${isOn("stsincludesubdomains") ? "; includeSubDomains" : ""}${isOn("stspreload") ? "; preload" : ""}`;
	return headerOption("strict-transport-security", `max-age=${burstSeconds}${directives}`);
}
