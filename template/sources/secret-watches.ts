import type { DiscoError } from "../../lib/errors.ts";
import type { SecretListener } from "../../lib/secrets/managed-secret.ts";
import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import type { CertificateFile, SecretRequest } from "../../lib/secrets/request.ts";
import type { Dependency } from "../dependencies/index.ts";
import type { Watches } from "../runner/index.ts";

/**
 * Wraps the watches so that Vault dependencies are handled by `secrets`, which renews and retries them itself. All
 * other dependencies go to `watches`. `otherPaths` are the destinations of all templates that use certificates.
 */
export function withSecrets(
	watches: Watches,
	secrets: Pick<ProcessSecrets, "follow">,
	createListener: (dependency: Dependency) => SecretListener,
	otherPaths: readonly string[],
): Watches {
	const running = new Map<string, AbortController>();
	/**
	 * The secrets that were first used in the current pass over the templates. Their watches do not start until `release`
	 * is called at the end of the pass, because only then are all files known that use the same certificate.
	 */
	const requested = new Map<string, { dependency: Dependency; request: SecretRequest; files: CertificateFile[] }>();
	/** The secrets whose first read has not finished. */
	const loading = new Set<string>();
	let isClosed = false;

	return {
		isBusy: () => loading.size > busyThreshold || watches.isBusy(),
		size: () => watches.size() + running.size,
		has: (id) => running.has(id) || watches.has(id),
		ensure(dependency) {
			const { id, vault: request } = dependency;
			if (request === undefined) watches.ensure(dependency);
			else if (!running.has(id)) {
				const files = [...(requested.get(id)?.files ?? []), ...(request.files ?? [])];
				requested.set(id, { dependency, request, files });
			}
		},
		release(used) {
			// The pass is over, so start watching the secrets that it requested.
			for (const [id, { dependency, request, files }] of requested) {
				if (isClosed || !used.has(id)) continue;
				const abort = new AbortController();
				running.set(id, abort);
				loading.add(id);
				const listener = withReadCallback(createListener(dependency), () => loading.delete(id));
				secrets.follow({ ...request, files, otherPaths }, listener, abort.signal);
			}
			requested.clear();

			const dropped = [...running.keys()].filter((id) => !used.has(id));
			for (const id of dropped) {
				running.get(id)?.abort(abortReason);
				running.delete(id);
				loading.delete(id);
			}

			return [...watches.release(used), ...dropped];
		},
		close() {
			isClosed = true;
			for (const abort of running.values()) abort.abort(abortReason);
			running.clear();
			return watches.close();
		},
	};
}

/** Returns a listener that also calls `onRead` after each read. */
function withReadCallback(listener: SecretListener, onRead: () => void): SecretListener {
	const wrap =
		<Args extends unknown[]>(call: (...args: Args) => void) =>
		(...args: Args) => {
			onRead();
			call(...args);
		};

	return {
		onValue: wrap((value: unknown, endMs: number | undefined) => listener.onValue(value, endMs)),
		onTransientError: wrap((error: DiscoError) => listener.onTransientError(error)),
		onFailure: wrap((error: DiscoError) => listener.onFailure(error)),
	};
}

/**
 * The watches count as busy while more than this many secrets are being read for the first time. Executing a template
 * with partial data would only waste time then.
 */
const busyThreshold = 4;

/** The abort reason. Without one, Node would create an error with a stack trace for each secret. */
const abortReason = "the watch has ended";
