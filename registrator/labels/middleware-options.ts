/** The translations that the rows of middlewares in the table use. */
import type { MiddlewareLabel } from "./rows.ts";
import { isTrue, listOf, type Options } from "./translation.ts";

export function strippedPrefix({ value, paths }: MiddlewareLabel): Options | undefined {
	const prefixes = listOf(value).map((prefix) => prefix.replace(/\/$/, ""));
	const strips = (path: string) => prefixes.find((prefix) => path.startsWith(prefix)) === path.replace(/\/$/, "");
	return paths.every(strips) ? { rewrite: "/" } : undefined;
}

export function rateLimit({ settings }: MiddlewareLabel): Options {
	const [average = "0", period = "1s"] = [settings.get("ratelimit.average"), settings.get("ratelimit.period")];
	return average === "0" ? {} : { limit: `${average}/${/^\d+$/.test(period) ? `${period}s` : period}` };
}

export function loginService({ settings }: MiddlewareLabel): Options | undefined {
	const address = settings.get("forwardauth.address") ?? "";
	const [, service, path = "/"] = /^http:\/\/([\w-]+)(?::\d+)?(\/\S*)?$/.exec(address) ?? [];
	if (service === undefined) return undefined;
	const headers = listOf(settings.get("forwardauth.authresponseheaders")).join(",");
	return { forward_auth: `${service}${path}`, ...(headers === "" ? {} : { forward_auth_headers: headers }) };
}

/** Returns the option that sets a response header. */
export function header(name: string, value: string): Options {
	return value === "" ? {} : { [`header_${name.replaceAll("-", "_")}`]: value };
}

/** An empty value removes a header, which no option can do. */
export function customHeader({ key, value }: MiddlewareLabel): Options | undefined {
	const name = /^headers\.customresponseheaders\.([a-z0-9-]+)$/.exec(key)?.[1];
	return name === undefined || value === "" ? undefined : header(name, value);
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
