import { type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { DiscoError, errorMessage } from "../../../../lib/errors.ts";

const timeoutMs = 10_000;
const sizeBytesMax = 1024 * 1024;

/** Fetches a small JSON document. With `caCertificate` (PEM), only that authority is trusted. Redirects are not followed. */
export async function fetchJson(url: string, caCertificate: string): Promise<unknown> {
	try {
		return JSON.parse(await fetchText(new URL(url), caCertificate));
	} catch (error) {
		throw new DiscoError("KEYS_UNREACHABLE", `Get ${JSON.stringify(url)}: ${errorMessage(error)}`, { cause: error });
	}
}

function fetchText(url: URL, caCertificate: string): Promise<string> {
	return new Promise((resolve, reject) => {
		const signal = AbortSignal.timeout(timeoutMs);
		const headers = { Accept: "application/json" };
		const received = (response: IncomingMessage) => void readBody(response).then(resolve, reject);
		const request =
			url.protocol === "https:"
				? requestHttps(url, { signal, headers, ...(caCertificate === "" ? {} : { ca: caCertificate }) }, received)
				: requestHttp(url, { signal, headers }, received);
		request.on("error", reject);
		request.end();
	});
}

async function readBody(response: IncomingMessage): Promise<string> {
	if (response.statusCode !== 200) {
		response.destroy();
		throw new Error(`unexpected status ${response.statusCode}`);
	}
	const pieces: Buffer[] = [];
	let sizeBytes = 0;
	for await (const piece of response as AsyncIterable<Buffer>) {
		sizeBytes += piece.length;
		if (sizeBytes > sizeBytesMax) throw new Error(`the answer has more than ${sizeBytesMax} bytes`);
		pieces.push(piece);
	}
	return Buffer.concat(pieces).toString("utf8");
}
