import { DiscoError, errorMessage } from "../../lib/errors.ts";

/** A receiver of metrics and, over OTLP, of traces. */
export type Destination = StatsdDestination | OtlpDestination;

export interface StatsdDestination {
	readonly kind: "statsd" | "dogstatsd";
	readonly host: string;
	readonly port: number;
	/** The tags that are added to each metric for DogStatsD, such as `env:prod`. */
	readonly tags: readonly string[];
	/** The host name to include in gauge names, as in Consul (default: none). */
	readonly gaugeHost?: string;
}

export interface OtlpDestination {
	readonly kind: "otlp";
	/** The URL without `/v1/metrics`. It may contain a path, but no credentials. */
	readonly url: string;
	readonly encoding: "protobuf" | "json";
	/** Sent with each request, for example for authentication. They never appear in logs. */
	readonly headers: Readonly<Record<string, string>>;
}

const statsdPort = 8125;
const headerNamePattern = /^[\w!#$%&'*+.^`|~-]+$/;
const headerValuePattern = /^[\t\x20-\x7e\x80-\xff]*$/;
const exampleAddresses = "statsd://HOST:8125, dogstatsd://HOST:8125 or http://HOST:4318 (OTLP)";

/**
 * Parses space-separated destinations in the format of `DISCO_TELEMETRY`: `statsd://HOST:PORT`,
 * `dogstatsd://HOST:PORT?tag=env:prod`, or the `http://` or `https://` address of an OTLP receiver, with
 * `?encoding=json` if it does not accept protobuf. `headers` apply to OTLP, in the form `name=value,name=value`. Fails
 * with `TELEMETRY_INVALID`.
 */
export function parseDestinations(
	text: string,
	headers: string | Readonly<Record<string, string>> = "",
): readonly Destination[] {
	const parsed = typeof headers === "string" ? parseHeaders(headers) : headers;
	// The error does not quote the value, because header values are usually secret.
	for (const [name, value] of Object.entries(parsed))
		if (!headerNamePattern.test(name) || !headerValuePattern.test(value))
			throw invalid(`${JSON.stringify(name)} is not a valid OTLP header name, or its value has invalid characters`);

	return text
		.split(/\s+/)
		.filter((word) => word !== "")
		.map((word) => parseDestination(word, parsed));
}

/** The environment variables that enable telemetry in any of the programs. */
export interface TelemetryVariables {
	readonly DISCO_TELEMETRY?: string | undefined;
	readonly DISCO_TELEMETRY_HEADERS?: string | undefined;
	/**
	 * The path prefix of the Unix sockets on which programs expose their metrics. disco-edge sets it if `DISCO_METRICS`
	 * is enabled (see protocol/telemetry/socket.ts).
	 */
	readonly DISCO_METRICS_SOCKETS?: string | undefined;
}

/** Returns the destinations in the environment. Fails with `TELEMETRY_INVALID`. */
export function destinationsFromEnvironment({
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
	// The error does not quote the text, because it may contain a password.
	if (url === undefined || url.hostname === "") throw invalid(`invalid metrics address; expected ${exampleAddresses}`);
	if (url.username !== "" || url.password !== "")
		throw invalid(
			"the metrics address must not contain a user name or password; use DISCO_TELEMETRY_HEADERS or telemetry.otlp_headers",
		);

	const kind = url.protocol.slice(0, -1);
	if (kind === "statsd" || kind === "dogstatsd") {
		const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
		return { kind, host, port: Number(url.port || statsdPort), tags: url.searchParams.getAll("tag") };
	}

	if (kind !== "http" && kind !== "https")
		throw invalid(`metrics cannot be sent to ${kind}://; use ${exampleAddresses}`);
	for (const name of url.searchParams.keys())
		if (name !== "encoding")
			throw invalid("the metrics address has a query parameter other than encoding; send it as a header instead");
	const encoding = url.searchParams.get("encoding") ?? "protobuf";
	if (encoding !== "protobuf" && encoding !== "json") throw invalid("the metrics encoding must be protobuf or json");

	// Many receivers document their full URL. Strip `/v1/metrics` or `/v1/traces` from it, because the sender appends
	// that itself.
	const path = url.pathname.replace(/(?:\/v1\/(?:metrics|traces))?\/*$/, "");
	return { kind: "otlp", url: `${url.origin}${path}`, encoding, headers };
}

/**
 * Parses headers in the format of OpenTelemetry's own variables: `name=value,name=value`, with percent-encoded values.
 */
function parseHeaders(text: string): Readonly<Record<string, string>> {
	const pairs = text.split(",").filter((pair) => pair.trim() !== "");

	return Object.fromEntries(
		pairs.map((pair) => {
			const at = pair.indexOf("=");
			const name = pair.slice(0, at).trim();
			if (at < 1 || !/^[\w-]+$/.test(name))
				throw invalid("DISCO_TELEMETRY_HEADERS must have the form name=value,name=value");

			const value = pair.slice(at + 1).trim();
			try {
				return [name, decodeURIComponent(value)];
			} catch {
				// The value is not valid percent-encoding, so use it as it is.
				return [name, value];
			}
		}),
	);
}

function invalid(message: string): DiscoError {
	return new DiscoError("TELEMETRY_INVALID", message);
}
