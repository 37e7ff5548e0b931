/** Sends signed requests to the API of Amazon Route 53, and reads its XML responses. */
import type { XmlElement } from "@rgrove/parse-xml";
import aws4 from "aws4";
import { awsCredentials } from "../../lib/cloud/aws-identity.ts";
import { pause } from "../../lib/env/index.ts";
import { request } from "./http-api.ts";
import { DnsError, outageError, type ProviderDependencies } from "./provider.ts";

/** The pauses before retries while the API is throttling us or returns server errors. */
const busyPausesMs = [500, 1_000, 2_000];

/** An XML document or element. */
export type Xml = { readonly children: readonly { readonly type: string }[] };

/** Route 53 has rejected a change, possibly because the records have changed since they were read. */
export class RejectedChangeError extends DnsError {}

/**
 * Calls the Route 53 API, and returns the `<ACTIONResponse>` element of its response, such as `<GetChangeResponse>`.
 * With `content`, which is the XML inside the request element, it sends a POST instead of a GET.
 */
export async function callRoute53(
	deps: ProviderDependencies,
	action: string,
	path: string,
	content?: string,
): Promise<Xml> {
	const { variables, clock } = deps;
	const base = variables.get("AWS_ENDPOINT_URL_ROUTE_53", "AWS_ENDPOINT_URL") ?? "https://route53.amazonaws.com";
	const url = new URL(`${base.replace(/\/$/, "")}/2013-04-01/${path}`);
	const body =
		content && `<${action}Request xmlns="https://route53.amazonaws.com/doc/2013-04-01/">${content}</${action}Request>`;

	const method = body === undefined ? "GET" : "POST";
	const unsigned = {
		method,
		host: url.host,
		path: url.pathname + url.search,
		service: "route53",
		region: "us-east-1",
		body: body ?? "",
		headers: { "Content-Type": "application/xml" },
	};
	const signed = aws4.sign(unsigned, await resolveCredentials(deps));

	for (let attempt = 0; ; attempt++) {
		const { status, text } = await request(
			url,
			{ method, headers: signed.headers as Record<string, string>, body },
			deps,
		);

		const document = await parse(text);
		const [result] = findElements(document, `${action}Response`);
		if (status === 200 && result !== undefined) return result;

		const { code, reason } = readError(document);
		const message = `the API returned ${status} to ${action}: ${code}${reason ? `: ${reason}` : ""}`;

		if (code === "InvalidChangeBatch") throw new RejectedChangeError(message);
		if (!isTemporaryFailure(status, code)) throw new DnsError(message);

		const pauseMs = busyPausesMs[attempt];
		if (pauseMs === undefined) throw outageError(message, clock);
		await pause(pauseMs, clock, new AbortController().signal);
	}
}

/** Returns the error code and the explanation in an error response. */
function readError(document: Xml): { readonly code: string; readonly reason: string | undefined } {
	const code =
		textIn(document, "Code") ?? findElements(document, "InvalidChangeBatch")[0]?.name ?? "no result and no reason";
	// Keep only the first line, because the rest of a signature error repeats the request, including its session token.
	const reason = textIn(document, "Message")?.split(/\n|The Canonical String/)[0];
	return { code, reason };
}

function isTemporaryFailure(status: number, code: string): boolean {
	const isThrottled = status === 429 || /^(?:Throttling|PriorRequestNotComplete)/.test(code);
	return status >= 500 || isThrottled;
}

function resolveCredentials({ variables }: ProviderDependencies) {
	if (variables.get("AWS_ASSUME_ROLE_ARN") !== undefined)
		throw new DnsError("AWS_ASSUME_ROLE_ARN is not supported; use credentials that can change the zone directly");

	const names = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"];
	const keys = Object.fromEntries(names.map((name) => [name, variables.secret(name)]));
	const hasKeyId = Boolean(keys["AWS_ACCESS_KEY_ID"]);
	const hasSecretKey = Boolean(keys["AWS_SECRET_ACCESS_KEY"]);
	if (hasKeyId !== hasSecretKey) throw new DnsError("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");

	return awsCredentials(new Map(), { ...variables.all, ...keys });
}

/**
 * Parses a response body. Returns an empty document if it is not XML, such as a proxy's error page, so that the caller
 * reports the HTTP status.
 */
async function parse(text: string): Promise<Xml> {
	const { parseXml, XmlError } = await import("./xml-parser.ts");
	try {
		return parseXml(text);
	} catch (error) {
		if (error instanceof XmlError) return { children: [] };
		throw error;
	}
}

/** Returns the elements with this name, at any depth. */
export function findElements({ children }: Xml, name: string): readonly XmlElement[] {
	const nested = children.filter((child): child is XmlElement => child.type === "element");
	return nested.flatMap((child) => (child.name === name ? [child] : findElements(child, name)));
}

/** Returns the text of the first element with this name. */
export function textIn(xml: Xml, name: string): string | undefined {
	return findElements(xml, name)[0]?.text.trim();
}

/** Formats an XML element with this text, which is escaped. */
export function textElement(name: string, text: string): string {
	return `<${name}>${text.replace(/[&<>]/g, (each) => `&#${each.charCodeAt(0)};`)}</${name}>`;
}
