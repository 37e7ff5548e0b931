import { formatDuration } from "../../../lib/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import type { FlagSpecs, ParsedFlags } from "../../../lib/options/flags.ts";
import type { AgentServiceRegistration } from "../../../protocol/api/index.ts";

const intervalMsDefault = 10_000;

export const checkFlags = {
	"check-http": {
		kind: "string",
		usage: "Add an HTTP check of a URL, or of a path at the service's address and port",
		placeholder: "path or URL",
	},
	"check-tcp": {
		kind: "string",
		usage: "Add a TCP check of host:port, or of a port at the service's address",
		placeholder: "port or host:port",
	},
	"check-interval": { kind: "duration", usage: "Interval between checks (default: 10s)" },
	"check-timeout": { kind: "duration", usage: "Timeout of each check (default: 10s)" },
} as const satisfies FlagSpecs;

/**
 * Builds the check that the options describe, or returns undefined if there is none. `getHost` returns the address at
 * which clients reach the service. An empty `-check-http` or `-check-tcp` is an error instead of being ignored, because
 * a service without its check would count as healthy.
 */
export async function buildCheck(
	values: ParsedFlags<typeof checkFlags>["values"] & { readonly port?: number },
	getHost: () => Promise<string>,
): Promise<AgentServiceRegistration["Check"]> {
	const { "check-http": http, "check-tcp": tcp, "check-interval": intervalMs, "check-timeout": timeoutMs } = values;
	if (http !== undefined && tcp !== undefined)
		throw invalidArgument("specify either -check-http or -check-tcp; to define several checks, use a file");
	for (const name of ["check-interval", "check-timeout"] as const) {
		if (values[name] === undefined) continue;
		if (http === undefined && tcp === undefined) throw invalidArgument(`-${name} needs -check-http or -check-tcp`);
		if (values[name] <= 0) throw invalidArgument(`option -${name} must be greater than 0`);
	}

	const timing = {
		Interval: formatDuration(intervalMs ?? intervalMsDefault),
		...(timeoutMs === undefined ? {} : { Timeout: formatDuration(timeoutMs) }),
	};
	if (http !== undefined) return { HTTP: await resolveHttpUrl(http, values.port, getHost), ...timing };
	return tcp === undefined ? undefined : { TCP: await resolveTcpTarget(tcp, getHost), ...timing };
}

async function resolveHttpUrl(
	target: string,
	port: number | undefined,
	getHost: () => Promise<string>,
): Promise<string> {
	if (/^https?:\/\//i.test(target) && URL.canParse(target)) return target;
	if (!target.startsWith("/"))
		throw invalidArgument(
			`option -check-http: invalid value "${target}"; expected a path such as /health, or an http:// or https:// URL`,
		);
	if (!port) throw invalidArgument(`-check-http ${target} needs -port; alternatively, specify a full URL`);
	return `http://${hostPort(await getHost(), port)}${target}`;
}

async function resolveTcpTarget(target: string, getHost: () => Promise<string>): Promise<string> {
	const [, targetHost = "", digits] = /^(?:(\[[^\]]+\]|[^\s:/]*):)?(\d{1,5})$/.exec(target) ?? [];
	const port = Number(digits);
	if (!(port >= 1 && port <= 65_535))
		throw invalidArgument(`option -check-tcp: invalid value "${target}"; expected a port or host:port`);
	return targetHost === "" ? hostPort(await getHost(), port) : target;
}

function invalidArgument(text: string): DiscoError {
	return new DiscoError("ARGUMENT_INVALID", text);
}
