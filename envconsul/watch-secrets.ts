import { isDeepStrictEqual } from "node:util";
import type { DiscoError } from "../lib/errors.ts";
import type { ProcessSecrets } from "../lib/secrets/process-secrets.ts";
import { type Secret, versionedData } from "../lib/secrets/request.ts";
import type { Config } from "./config.ts";
import type { SecretResponse } from "./environment.ts";
import type { SecretSource } from "./source.ts";
import type { SourceWatcher } from "./watch-sources.ts";

interface Options {
	readonly config: Pick<Config, "sources" | "cachesSecrets">;
	readonly secrets: Pick<ProcessSecrets, "follow">;
	/** `previousEndMs` is the monotonic time at which the previous secret expires, if it does. */
	readonly onResponse: (response: SecretResponse, previousEndMs: number | undefined) => void;
	/** Called when Vault is not responding and the cache may have the secrets. */
	readonly onTrouble: () => void;
	readonly onFailure: (error: DiscoError) => void;
}

/** Watches the sources that are in Vault. */
export function watchSecrets(options: Options): SourceWatcher {
	const stops = options.config.sources.flatMap((source) =>
		source.kind === "secret" ? watchSecret(source, options) : [],
	);
	return {
		close() {
			for (const stop of stops) stop.abort("closed");
		},
	};
}

function watchSecret(
	source: SecretSource,
	{ config, secrets, onResponse, onTrouble, onFailure }: Options,
): AbortController {
	const stop = new AbortController();
	let last: Secret | null | undefined;
	let changes = 0;

	// The cache covers for a Vault that is not responding, not for a missing permission or secret.
	const reportTrouble = (error: DiscoError) => {
		if (config.cachesSecrets && error.retryable) onTrouble();
	};

	const onValue = (value: unknown, previousEndMs: number | undefined) => {
		const secret = value as Secret | null;
		// Each program has its own leases, so count only changes to static secrets, which are the same for all programs.
		if (last !== undefined && previousEndMs === undefined && !isDeepStrictEqual(last?.Data, secret?.Data)) changes++;
		last = secret;

		const version = (secret && versionedData(secret)?.version) ?? changes;
		onResponse({ kind: "secret", source, secret, version: JSON.stringify(version) }, previousEndMs);
	};

	const reportFailure = (error: DiscoError) => {
		reportTrouble(error);
		onFailure(error);
	};

	secrets.follow(source.request, { onValue, onTrouble: reportTrouble, onFailure: reportFailure }, stop.signal);
	return stop;
}
