import { type HttpStatusError, statusError } from "../errors.ts";
import type { ReadRetries } from "../options.ts";
import type { Answer } from "./exchange.ts";
import { isReadRequest, type Requester, type RequestOptions } from "./request.ts";
import { retry } from "./retry.ts";

/**
 * Returns a requester that retries reads after errors that may be temporary: connection errors, timeouts, and the
 * statuses 429 and 5xx. It does not retry writes, because the first attempt may have succeeded, nor does it retry
 * streams.
 */
export function withRetries(requester: Requester, retries: ReadRetries): Requester {
	const retryIfRead = (options: RequestOptions, send: () => Promise<Answer>) =>
		isReadRequest(options) ? retry(send, { ...retries, ...(options.signal && { signal: options.signal }) }) : send();

	return {
		...requester,
		call: (options) => retryIfRead(options, () => requester.call(options)),
		/**
		 * `request` must not throw because of a status. A retryable status is therefore thrown only internally, to trigger
		 * the retry, and the last response is returned if no attempt succeeds.
		 */
		async request(options) {
			let lastFailure: { readonly response: Answer; readonly error: HttpStatusError } | undefined;
			try {
				return await retryIfRead(options, async () => {
					const response = await requester.request(options);
					const error = statusError(requester.address, options.method ?? "GET", options.path, response);
					if (!error.retryable) return response;
					lastFailure = { response, error };
					throw error;
				});
			} catch (thrown) {
				if (lastFailure !== undefined && thrown === lastFailure.error) return lastFailure.response;
				throw thrown;
			}
		},
	};
}
