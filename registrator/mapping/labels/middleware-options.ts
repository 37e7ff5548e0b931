/** The translations that the rows of middlewares in the table use. */
import { tryParseDurationMs } from "../../../lib/duration.ts";
import type { MiddlewareLabel } from "./rows.ts";
import { isTrue, listOf, type Options, type Settings } from "./translation.ts";

export function strippedPrefix({ value, paths }: MiddlewareLabel): Options | undefined {
	const prefixes = listOf(value).map((prefix) => prefix.replace(/\/$/, ""));
	const strips = (path: string) => prefixes.find((prefix) => path.startsWith(prefix)) === path.replace(/\/$/, "");
	if (paths?.every(strips)) return { rewrite: "/" };
	return prefixes.length > 0 && prefixes.every(isPlainPath) ? { strip: prefixes.join(",") } : undefined;
}

export function addedPrefix({ value, paths }: MiddlewareLabel): Options | undefined {
	const [path, ...others] = new Set(paths);
	const prefix = value.replace(/\/$/, "");
	return path === undefined || others.length > 0 || !isPlainPath(prefix) ? undefined : { rewrite: prefix + path };
}

function isPlainPath(text: string): boolean {
	return /^(?:\/[\w.~@:+=-]+)+$/.test(text);
}

export function rateLimit({ settings }: MiddlewareLabel): Options {
	const [average = "0", period = "1s"] = [settings.get("ratelimit.average"), settings.get("ratelimit.period")];
	if (average === "0") return {};
	const time = /^\d+$/.test(period) ? `${period}s` : period;
	// A shorter time with the same rate keeps a small burst, but a limit counts at least one second.
	// Rounding up to that may halve the rate. A still lower rate would refuse ordinary clients, so the burst is then left out.
	const burst = Number(settings.get("ratelimit.burst"));
	const seconds = ((tryParseDurationMs(time) ?? 0) * burst) / Number(average) / 1000;
	return {
		limit: burst < Number(average) && seconds >= 0.5 ? `${burst}/${Math.ceil(seconds)}s` : `${average}/${time}`,
	};
}

/** Splits the address of a login service. It has no host if it cannot be translated. */
export function loginAddress(settings: Settings) {
	const address = settings.get("forwardauth.address") ?? "";
	const [, host, port = "80", path = "/"] = /^http:\/\/([\w-]+)(?::(\d{1,5}))?(\/\S*)?$/.exec(address) ?? [];
	return { host, port: Number(port), path };
}

export function loginService({ settings, neighbours }: MiddlewareLabel): Options | undefined {
	const { host, port, path } = loginAddress(settings);
	if (host === undefined) return undefined;
	const headers = listOf(settings.get("forwardauth.authresponseheaders")).join(",");
	const sent = listOf(settings.get("forwardauth.authrequestheaders")).join(",");
	return {
		forward_auth: `${neighbours?.serviceAt(host, port) ?? host}${path}`,
		...(headers !== "" && { forward_auth_headers: headers }),
		...(sent !== "" && { forward_auth_sends: sent }),
	};
}

/** Returns the option that sets a response header. */
export function header(name: string, value: string): Options {
	return value === "" ? {} : { [`header_${name.replaceAll("-", "_")}`]: value };
}

/** An empty value removes the header. */
export function customHeader({ key, value }: MiddlewareLabel): Options | undefined {
	const [, side, name] = /^headers\.custom(request|response)headers\.([a-z0-9-]+)$/.exec(key) ?? [];
	if (name === undefined) return undefined;
	// Many set-ups have these for WebSockets, which pass without them.
	if (side === "request" && /^(?:connection|upgrade)$/.test(name) && value !== "") return {};
	return { [`${side === "request" ? "request_" : ""}header_${name.replaceAll("-", "_")}`]: value };
}

/** `ROUTE_CORS` alone allows credentials and every method and header, so the headers are set to those of Traefik. */
export function crossOrigin({ settings }: MiddlewareLabel): Options {
	const list = (name: string) => listOf(settings.get(`headers.accesscontrol${name}`));
	// Traefik compares origins as text, so an entry with a wildcard or a path matches none.
	const origins = list("alloworiginlist").filter((each) => /^(?:\*|[a-z][a-z-]*:\/\/[^*/]+)$/.test(each));
	if (origins.length === 0) return {};
	return {
		cors: origins.includes("*") ? "*" : origins.join(","),
		header_access_control_allow_credentials: isTrue(list("allowcredentials")[0]) ? "true" : "",
		header_access_control_allow_methods: list("allowmethods").join(","),
		header_access_control_allow_headers: list("allowheaders").join(","),
		...header("access-control-expose-headers", list("exposeheaders").join(",")),
		...header("access-control-max-age", list("maxage").join(",")),
	};
}

/** Returns a translation for a header that has one label to turn it on with a `usual` value, and perhaps one for another value. */
export function switchedHeader(name: string, usual: string, label: string, custom = "") {
	return ({ settings }: MiddlewareLabel) =>
		header(name, settings.get(`headers.${custom}`) || (isTrue(settings.get(`headers.${label}`)) ? usual : ""));
}

export function strictTransport({ settings, isSecure }: MiddlewareLabel): Options | undefined {
	const seconds = settings.get("headers.stsseconds") ?? "0";
	const isOn = (label: string) => isTrue(settings.get(`headers.${label}`));
	if (!/^\d+$/.test(seconds)) return undefined;
	if (Number(seconds) === 0 || !(isSecure || isOn("forcestsheader"))) return {};
	const more = `${isOn("stsincludesubdomains") ? "; includeSubDomains" : ""}${isOn("stspreload") ? "; preload" : ""}`;
	return header("strict-transport-security", `max-age=${seconds}${more}`);
}
