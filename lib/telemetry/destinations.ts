import { DiscoError, errorMessage } from "../errors.ts";

/** A program that gets metrics, and over OTLP also traces. */
export type Destination = StatsdDestination | OtlpDestination;

export interface StatsdDestination {
	readonly kind: "statsd" | "dogstatsd";
	readonly host: string;
	readonly port: number;
	/** Added to each metric by DogStatsD: `env:prod`. */
	readonly tags: readonly string[];
	/** Host name in the names of gauges, as in Consul (default: they have none). */
	readonly gaugeHost?: string;
}

export interface OtlpDestination {
	readonly kind: "otlp";
	/** The address without `/v1/metrics`. It may contain a path, but no user and password. */
	readonly url: string;
	readonly encoding: "protobuf" | "json";
	/** Added to each request, for example for a login. They never appear in logs. */
	readonly headers: Readonly<Record<string, string>>;
}

const statsdPort = 8125;
const headerName = /^[\w!#$%&'*+.^`|~-]+$/;
const headerValue = /^[\t\x20-\x7e\x80-\xff]*$/;
const example = "statsd://HOST:8125, dogstatsd://HOST:8125 or http://HOST:4318 (OTLP)";

/**
 * Reads destinations as the variable `DISCO_TELEMETRY` has them, separated by spaces: `statsd://HOST:PORT`, `dogstatsd://HOST:PORT?tag=env:prod`, and the
 * `http://` or `https://` address of an OTLP receiver, with `?encoding=json` if it does not read protobuf. `headers` are for OTLP: `name=value,name=value`.
 * Fails with `TELEMETRY_INVALID`.
 */
export function parseDestinations(
	text: string,
	headers: string | Readonly<Record<string, string>> = "",
): readonly Destination[] {
	const parsed = typeof headers === "string" ? parseHeaders(headers) : headers;
	// Values are not repeated, because they are usually secret.
	for (const [name, value] of Object.entries(parsed))
		if (!headerName.test(name) || !headerValue.test(value))
			throw invalid(`${JSON.stringify(name)} is not a valid header for OTLP, or its value has invalid characters`);
	return text
		.split(/\s+/)
		.filter((word) => word !== "")
		.map((word) => parseDestination(word, parsed));
}

/** The variables that switch on sending for every program. */
export interface TelemetryVariables {
	readonly DISCO_TELEMETRY?: string | undefined;
	readonly DISCO_TELEMETRY_HEADERS?: string | undefined;
	/** Set by disco-edge for `DISCO_METRICS` (metrics/socket.ts). */
	readonly DISCO_METRICS_SOCKETS?: string | undefined;
}

/** Returns the destinations in the environment. Fails with `TELEMETRY_INVALID`. */
export function destinationsIn({
	DISCO_TELEMETRY: text = "",
	DISCO_TELEMETRY_HEADERS: headers,
}: TelemetryVariables): readonly Destination[] {
	try {
		return parseDestinations(text, headers);
	} catch (error) {
		throw new DiscoError("TELEMETRY_INVALID", `DISCO_TELEMETRY: ${errorMessage(error)}`);
	}
}

function parseDestination(text: string, headers: Readonly<Record<string, string>>): Destination {
	const url = URL.canParse(text) ? new URL(text) : undefined;
	// The text is not repeated, because it may contain a password.
	if (url === undefined || url.hostname === "") throw invalid(`an address for metrics is not ${example}`);
	if (url.username !== "" || url.password !== "")
		throw invalid(
			"the address for metrics contains a user or a password; use DISCO_TELEMETRY_HEADERS or telemetry.otlp_headers",
		);
	const kind = url.protocol.slice(0, -1);
	if (kind === "statsd" || kind === "dogstatsd") {
		const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
		return { kind, host, port: Number(url.port || statsdPort), tags: url.searchParams.getAll("tag") };
	}
	if (kind !== "http" && kind !== "https") throw invalid(`metrics cannot be sent to ${kind}://; write ${example}`);
	for (const name of url.searchParams.keys())
		if (name !== "encoding")
			throw invalid("the address for metrics has another parameter than encoding; send it as a header");
	const encoding = url.searchParams.get("encoding") ?? "protobuf";
	if (encoding !== "protobuf" && encoding !== "json")
		throw invalid("the encoding of metrics is neither protobuf nor json");
	// Many receivers document the complete address.
	const path = url.pathname.replace(/(?:\/v1\/(?:metrics|traces))?\/*$/, "");
	return { kind: "otlp", url: `${url.origin}${path}`, encoding, headers };
}

/** Reads headers as OpenTelemetry's own variables have them: `name=value,name=value`, with percent-encoded values. */
function parseHeaders(text: string): Readonly<Record<string, string>> {
	const pairs = text.split(",").filter((pair) => pair.trim() !== "");
	return Object.fromEntries(
		pairs.map((pair) => {
			const at = pair.indexOf("=");
			const name = pair.slice(0, at).trim();
			if (at < 1 || !/^[\w-]+$/.test(name)) throw invalid("DISCO_TELEMETRY_HEADERS is not name=value,name=value");
			const value = pair.slice(at + 1).trim();
			try {
				return [name, decodeURIComponent(value)];
			} catch {
				return [name, value];
			}
		}),
	);
}

function invalid(message: string): DiscoError {
	return new DiscoError("TELEMETRY_INVALID", `${message}`);
}
