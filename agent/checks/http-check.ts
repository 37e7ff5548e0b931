import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { connect, type TcpNetConnectOpts } from "node:net";
import type { Duplex } from "node:stream";
import { createTimeoutSignal } from "../../lib/async/timeout-signal.ts";
import { errorMessage } from "../../lib/errors.ts";
import { hideAddressSecrets } from "../../lib/net/url-secrets.ts";
import { clientTls } from "../../lib/tls/index.ts";
import { CheckUrlError, parseCheckUrl } from "./check-url.ts";
import { formatDialError } from "./go-errors.ts";
import {
	type AgentTls,
	connectOptions,
	type Outcome,
	outputSizeBytesDefault,
	type ProbePlan,
	type TlsProbe,
	timeoutMsDefault,
} from "./plan.ts";
import { createTailBuffer, type TailBuffer } from "./tail-buffer.ts";

/** The maximum number of redirects to follow, as in Go's client. */
const redirectsMax = 10;

/** Limits how much of a response body is read. */
const bodySizeBytesMax = 1024 * 1024;

/**
 * Parser options that accept what Go's client accepts, such as lines that end in a bare LF. A lenient parser is safe
 * here, because each connection carries a single response, which is never forwarded.
 */
const lenientParser = { insecureHTTPParser: true, maxHeaderSize: 1024 * 1024 };

/** One request in a chain of redirects. */
interface Hop {
	readonly url: URL;
	readonly method: string;
	readonly body: string;
}

interface HopResult {
	readonly response: IncomingMessage;
	readonly hasBody: boolean;
}

type HttpPlan = NonNullable<ProbePlan["http"]>;

/** What all probes of a check have in common. */
interface PreparedCheck {
	readonly url: URL;
	readonly redactedUrl: string;
	readonly headers: Readonly<Record<string, string | string[]>>;
}

const preparedChecks = new WeakMap<HttpPlan, PreparedCheck>();

/**
 * Reports 2xx as passing, 429 as warning, and any other status or error as critical. Follows redirects unless the check
 * disables them. If the request to a redirect's target fails, the output names that target.
 */
export const httpCheck: TlsProbe = (plan, signal, agentTls) => runCheck(plan, signal, agentTls, false);

/** Like `httpCheck`, but its output does not mention redirects (`-compat`). */
export const compatHttpCheck: TlsProbe = (plan, signal, agentTls) => runCheck(plan, signal, agentTls, true);

async function runCheck(
	plan: ProbePlan,
	signal: AbortSignal,
	agentTls: AgentTls | undefined,
	compat: boolean,
): Promise<Outcome> {
	const http = plan.http;
	if (http === undefined) return { status: "critical", output: "the check has no URL" };

	const method = http.method === "" ? "GET" : http.method;
	const { signal: timeoutSignal, end } = createTimeoutSignal(signal, plan.timeoutMs || timeoutMsDefault);
	/** The URL of the last request, for the error message. */
	let lastUrl: URL | undefined;
	/** The target of a redirect, while its response is awaited. */
	let redirectUrl: URL | undefined;

	try {
		let hop: Hop = { url: prepareCheck(http).url, method, body: http.body };
		for (let redirects = 0; ; redirects++) {
			lastUrl = hop.url;
			const result = await send(hop, http, connectOptions(plan), timeoutSignal, agentTls);
			redirectUrl = undefined;

			const next = http.disableRedirects ? undefined : redirectRequest(hop, result.response);
			if (next === undefined) return await readOutcome(plan, `${method} ${prepareCheck(http).redactedUrl}`, result);

			result.response.socket.destroy();
			if (redirects >= redirectsMax) throw new Error(`stopped after ${redirectsMax} redirects`);
			hop = next;
			redirectUrl = next.url;
		}
	} catch (error) {
		const redactedUrl = hideAddressSecrets(http.url);
		// The target's credentials and query are left out, because they may be secret.
		const redirect = redirectUrl && !compat ? `redirected to ${redirectUrl.origin}${redirectUrl.pathname}: ` : "";
		const reason = formatRequestError(lastUrl, timeoutSignal, error);
		return { status: "critical", output: `${capitalizeMethod(method)} "${redactedUrl}": ${redirect}${reason}` };
	} finally {
		end();
	}
}

/** Turns `GET` into `Get`, which is how Go's client spells the method in its errors. */
function capitalizeMethod(method: string): string {
	return method.slice(0, 1).toUpperCase() + method.slice(1).toLowerCase();
}

function formatRequestError(url: URL | undefined, timeoutSignal: AbortSignal, error: unknown): string {
	if (timeoutSignal.aborted) return "context deadline exceeded (Client.Timeout exceeded while awaiting headers)";
	if (url === undefined || error instanceof CheckUrlError) return errorMessage(error);

	const { host, hostname, port, protocol } = url;
	const address = port === "" ? `${hostname}:${protocol === "https:" ? 443 : 80}` : host;
	return formatDialError("tcp", address, error);
}

/** Throws a `CheckUrlError` if the URL is invalid. */
function prepareCheck(http: HttpPlan): PreparedCheck {
	const known = preparedChecks.get(http);
	if (known !== undefined) return known;

	const headers: Record<string, string | string[]> = {
		"User-Agent": "Consul Health Check",
		Accept: "text/plain, text/*, */*",
	};
	for (const [name, values] of Object.entries(http.header)) {
		// A header of the check replaces a default header with the same name, ignoring case.
		const existing = Object.keys(headers).find((header) => header.toLowerCase() === name.toLowerCase());
		if (existing !== undefined) delete headers[existing];
		headers[name] = name.toLowerCase() === "host" ? (values[0] ?? "") : [...values];
	}

	const prepared = { url: parseCheckUrl(http.url), redactedUrl: hideAddressSecrets(http.url), headers };
	preparedChecks.set(http, prepared);
	return prepared;
}

/** Sends one request, and resolves as soon as the response headers have arrived. */
function send(
	hop: Hop,
	http: HttpPlan,
	connectionOptions: ReturnType<typeof connectOptions>,
	signal: AbortSignal,
	agentTls: AgentTls | undefined,
): Promise<HopResult> {
	const headers = { ...prepareCheck(http).headers };
	if (hop.body !== "") headers["Content-Length"] = String(Buffer.byteLength(hop.body));

	// Each probe opens a new connection, because it has to prove that one can be made.
	const requestOptions = { method: hop.method, headers, ...connectionOptions, ...lenientParser };
	return new Promise((resolve, reject) => {
		const request =
			hop.url.protocol === "https:"
				? httpsRequest(hop.url, {
						...requestOptions,
						agent: false,
						...clientTls(agentTls),
						rejectUnauthorized: !http.tlsSkipVerify,
						...(http.tlsServerName === "" ? {} : { servername: http.tlsServerName }),
					})
				: httpRequest(hop.url, {
						...requestOptions,
						// With `agent: false`, Node would build a whole pool for this one connection.
						defaultPort: 80,
						createConnection: (options) => {
							const { host, port } = options as TcpNetConnectOpts;
							return connect({ host, port, noDelay: true, ...connectionOptions });
						},
					});

		const abort = () => request.destroy(new Error("aborted"));
		if (signal.aborted) abort();
		else signal.addEventListener("abort", abort, { once: true });

		const onClose = () => reject(new Error("EOF"));
		request.on("response", (response) => {
			request.off("close", onClose);
			// The connection may break after we stop reading. Without this listener, that error would crash the process.
			response.on("error", () => {});
			resolve({ response, hasBody: true });
		});

		// Node reports a 101 response, or a response to CONNECT, only through these two events.
		const resolveWithoutBody = (response: IncomingMessage, socket: Duplex) => {
			socket.on("error", () => {}).destroy();
			resolve({ response, hasBody: false });
		};
		request.on("upgrade", resolveWithoutBody);
		request.on("connect", resolveWithoutBody);

		request.on("error", reject);
		request.on("close", onClose);
		request.end(hop.body);
	});
}

/**
 * Returns the next request of a redirect, or undefined if the response is not a redirect. 307 and 308 keep the method
 * and the body; the others become a GET.
 */
function redirectRequest(hop: Hop, response: IncomingMessage): Hop | undefined {
	const location = response.headers.location;
	const status = response.statusCode ?? 0;
	if (location === undefined || ![301, 302, 303, 307, 308].includes(status)) return undefined;

	if (!URL.canParse(location, hop.url.href)) throw new CheckUrlError("the response redirects to an invalid URL");
	const url = new URL(location, hop.url);
	if (!/^https?:$/.test(url.protocol))
		throw new CheckUrlError(`the response redirects to unsupported protocol scheme "${url.protocol.slice(0, -1)}"`);

	if (status >= 307) return { ...hop, url };
	return { url, method: hop.method === "HEAD" ? "HEAD" : "GET", body: "" };
}

/** Reads the response body and builds the check's outcome from it and the status code. */
async function readOutcome(plan: ProbePlan, request: string, { response, hasBody }: HopResult): Promise<Outcome> {
	const tail = createTailBuffer(plan.outputSizeBytesMax || outputSizeBytesDefault);
	if (hasBody) await readBody(response, tail);

	const code = response.statusCode ?? 0;
	const summary = `HTTP ${request}: ${code} ${response.statusMessage ?? ""}`;
	return {
		status: code >= 200 && code <= 299 ? "passing" : code === 429 ? "warning" : "critical",
		output: `${summary} Output: ${tail.text()}`,
	};
}

/**
 * Reads as much of the body as arrives, and closes the connection. As in Consul, the status code decides the outcome
 * even if the body is cut off or takes too long.
 */
async function readBody(response: IncomingMessage, tail: TailBuffer): Promise<void> {
	const { socket } = response;
	response.on("data", (chunk: Buffer) => {
		tail.write(chunk);
		// The status is known, so there is no need to read an endless body.
		if (tail.writtenBytes > bodySizeBytesMax) response.destroy();
	});

	if (!response.destroyed) await new Promise((resolve) => response.on("close", resolve));
	socket.destroy();
}
