import { tryParseDurationMs } from "../../lib/duration.ts";
import { isFalse, parsePort, type Settings, type TranslatedCheck, type TranslationContext } from "./translation.ts";

const prefix = "loadbalancer.healthcheck.";

/** A path consists of printable ASCII characters other than the space. */
const pathPattern = /^[!-~]+$/;
const methodPattern = /^[a-z]*$/i;
const hostHeaderPattern = /^[\w.:-]*$/;
/** Matches a 2xx status, or 0, which means that no particular status is expected. */
const successStatusPattern = /^(?:2\d\d|0)$/;

/**
 * Translates the health check of a Traefik service, or returns undefined if it has none. If the check cannot be
 * translated exactly, returns the reason as a string, because a check that probes differently could take healthy
 * instances out of their route.
 */
export function translateHealthCheck(
	service: Settings,
	servicePort: number,
	{ internal, hasCheck }: TranslationContext,
): TranslatedCheck | string | undefined {
	const keys = [...service.keys()].filter((key) => key.startsWith(prefix));
	if (keys.length === 0) return undefined;

	const get = (name: string) => service.get(prefix + name) || undefined;
	// Traefik reads a number without a unit as seconds.
	const duration = (name: string, defaultValue: string) => (get(name) ?? defaultValue).replace(/^\d+$/, "$&s");
	const [path, method, hostHeader] = [get("path"), get("method"), get("hostname")];
	const [interval, timeout] = [duration("interval", "30s"), duration("timeout", "5s")];
	const scheme = (get("scheme") ?? service.get("loadbalancer.server.scheme") ?? "http").toLowerCase();
	const mode = get("mode")?.toLowerCase() ?? "http";
	const port = parsePort(get("port") ?? String(servicePort));

	// Each element is either false or a reason, and the first reason is reported.
	const reason = [
		hasCheck(servicePort) && "the container has its own SERVICE_CHECK",
		keys.some((key) => key.startsWith(`${prefix}headers.`)) && "it has headers",
		mode !== "http" && mode !== "grpc" && "its mode is neither http nor grpc",
		mode === "http" && !pathPattern.test(path ?? "") && "it has no valid path",
		mode === "http" && scheme !== "http" && scheme !== "https" && "its scheme is neither http nor https",
		!methodPattern.test(method ?? "") && "its method is not valid",
		!hostHeaderPattern.test(hostHeader ?? "") && "its hostname is not valid",
		!successStatusPattern.test(get("status") ?? "0") && "its status is not between 200 and 299",
		isFalse(get("followredirects")) && "it does not follow redirects",
		![interval, timeout].every(isPositiveDuration) && "its interval or timeout is not a duration such as 10s",
		port === undefined && "its port is not valid",
		port !== servicePort &&
			!internal &&
			"it uses a different port, and the container is reached through a published port",
	].find((text) => text !== false);
	if (reason !== undefined) return reason;

	const probe =
		mode === "grpc"
			? { check_grpc: "true", check_grpc_use_tls: String(scheme === "https") }
			: { [`check_${scheme}`]: path ?? "", [`check_${scheme}_method`]: method?.toUpperCase() ?? "" };
	return {
		settings: { ...probe, check_interval: interval, check_timeout: timeout, check_tls_skip_verify: "true" },
		port: port === servicePort ? undefined : port,
		hostHeader: mode === "http" ? hostHeader : undefined,
	};
}

function isPositiveDuration(text: string): boolean {
	return (tryParseDurationMs(text) ?? 0) > 0;
}
