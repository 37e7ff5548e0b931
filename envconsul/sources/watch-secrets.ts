import { isDeepStrictEqual } from "node:util";
import type { DiscoError } from "../../lib/errors.ts";
import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import { type Secret, versionedData } from "../../lib/secrets/request.ts";
import { isDenial } from "../../protocol/tools/denial-tracker.ts";
import type { Config } from "../config/config.ts";
import type { SecretResponse } from "../variables/environment.ts";
import type { SecretSource } from "../variables/source.ts";
import type { SourceWatcher } from "./watch-sources.ts";

interface Options {
	readonly config: Pick<Config, "sources" | "cachesSecrets">;
	readonly secrets: Pick<ProcessSecrets, "follow">;
	/**
	 * Called with each new value of a secret. If it replaces a leased secret, `previousEndMs` is the monotonic time at
	 * which that lease expires.
	 */
	readonly onResponse: (response: SecretResponse, previousEndMs: number | undefined) => void;
	/** Called when Vault is not responding and the cache may have the secrets. */
	readonly onTransientError: () => void;
	/** Called when the read of a secret is denied, and with false when one succeeds. */
	readonly onDenial: (source: SecretSource, isDenied: boolean) => void;
	readonly onFailure: (error: DiscoError) => void;
}

/** Watches the sources that are in Vault. */
export function watchSecrets(options: Options): SourceWatcher {
	const controllers = options.config.sources.flatMap((source) =>
		source.kind === "secret" ? watchSecret(source, options) : [],
	);
	return {
		close() {
			for (const stop of controllers) stop.abort("closed");
		},
	};
}

function watchSecret(
	source: SecretSource,
	{ config, secrets, onResponse, onTransientError, onDenial, onFailure }: Options,
): AbortController {
	const stop = new AbortController();
	let previousSecret: Secret | null | undefined;
	let changeCount = 0;

	// The cache stands in for Vault only while Vault is not responding. It must not hide a missing permission or secret.
	const reportIfUnavailable = (error: DiscoError) => {
		if (config.cachesSecrets && error.retryable) onTransientError();
	};

	const onValue = (value: unknown, previousEndMs: number | undefined) => {
		const secret = value as Secret | null;
		// The version must be the same in all disco-env processes, because rolling restarts compare it. Each process has
		// its own leases, so only changes to static secrets are counted.
		const isStatic = previousEndMs === undefined;
		if (previousSecret !== undefined && isStatic && !isDeepStrictEqual(previousSecret?.Data, secret?.Data))
			changeCount++;
		previousSecret = secret;
		onDenial(source, false);

		// Prefer Vault's own version number, which only KV version 2 has.
		const version = (secret && versionedData(secret)?.version) ?? changeCount;
		onResponse({ kind: "secret", source, secret, version: JSON.stringify(version) }, previousEndMs);
	};

	const reportRetry = (error: DiscoError) => {
		reportIfUnavailable(error);
		if (isDenial(error)) onDenial(source, true);
	};

	const reportFailure = (error: DiscoError) => {
		reportIfUnavailable(error);
		onFailure(error);
	};

	secrets.follow(source.request, { onValue, onTransientError: reportRetry, onFailure: reportFailure }, stop.signal);
	return stop;
}
