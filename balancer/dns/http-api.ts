/** Helpers shared by the DNS providers that have an HTTP API. */

import type { Clock } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { type ExchangeResponse, exchange } from "../../lib/fetch/exchange.ts";
import type { SendOptions } from "../../lib/fetch/send-request.ts";
import { DnsError, outageError, type ProviderDependencies } from "./provider.ts";

const timeoutMs = 15_000;
const bytesMax = 4 * 1024 * 1024;
const pagesMax = 100;
const cacheMs = 60_000;
const failureCacheMs = 4_000;

/** Sends one request. It cannot be cancelled, because records must still be removed while the balancer shuts down. */
export async function request(
	url: URL,
	options: Pick<SendOptions, "method" | "headers" | "body">,
	{ variables, clock }: ProviderDependencies,
): Promise<ExchangeResponse> {
	// The requests carry credentials, so plain HTTP is allowed only on loopback.
	if (url.protocol !== "https:" && !/^(?:127[.\d]+|\[::1\]|localhost)$/.test(url.hostname))
		throw new DnsError(`the API URL for ${url.host} must begin with https://`);

	try {
		return await exchange(url, {
			...options,
			variables: variables.all,
			signal: new AbortController().signal,
			timeoutMs,
			bytesMax,
		});
	} catch (error) {
		throw outageError(`cannot reach ${url.host}: ${errorMessage(error) || errorCode(error)}`, clock);
	}
}

/** Collects the items of all pages. Fails rather than return a partial list. */
export async function allPages<Item, Position>(
	first: Position,
	read: (position: Position) => Promise<{ readonly items: readonly Item[]; readonly next: Position | undefined }>,
): Promise<readonly Item[]> {
	const all: Item[] = [];
	let position = first;

	for (let count = 0; count < pagesMax; count++) {
		const { items, next } = await read(position);
		all.push(...items);
		if (next === undefined) return all;
		position = next;
	}

	throw new DnsError(
		`the API returned a list with more than ${pagesMax} pages; restrict the credentials to the zones that you need`,
	);
}

/** Wraps `read` so that its result or error is cached for a while, and a thousand hosts need only one request. */
export function cachedBriefly<Value>(clock: Clock, read: () => Promise<Value>): () => Promise<Value> {
	let outcome: Promise<Value> | undefined;
	let untilMs = 0;
	const keepFor = (durationMs: number) => () => {
		untilMs = clock.monotonicMs() + durationMs;
	};

	return () => {
		if (outcome !== undefined && clock.monotonicMs() < untilMs) return outcome;

		// The cache time starts when the read finishes. Until then, all callers share the pending promise.
		untilMs = Number.POSITIVE_INFINITY;
		outcome = read();
		outcome.then(keepFor(cacheMs), keepFor(failureCacheMs));
		return outcome;
	};
}
