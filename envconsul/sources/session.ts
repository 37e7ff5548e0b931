import { type Client, createClient, refuseHiddenReads } from "../../client/index.ts";
import { type Clock, createQuiescence, type Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import { createHiddenEntriesWarner } from "../../protocol/tools/hidden-entries.ts";
import { isExpectedBack } from "../../protocol/tools/own-unit.ts";
import { identifyConfiguration } from "../../protocol/tools/refusals.ts";
import type { Config } from "../config/config.ts";
import { announcedState, describeSource } from "../report/announcement.ts";
import { orderedResponses, type SourceResponse } from "../variables/environment.ts";
import type { AgentSource, Source } from "../variables/source.ts";
import { watchSecrets } from "./watch-secrets.ts";
import { type SourceWatcher, watchSources } from "./watch-sources.ts";

/** Watches the sources of one configuration and stores their latest responses. */
export interface Session {
	/**
	 * Returns the responses, or undefined until every source has responded. With no sources it always returns undefined,
	 * because envconsul never starts the command in that case.
	 */
	responses(): readonly SourceResponse[] | undefined;
	/**
	 * Returns whether a read has failed and some sources have still not responded. The cache or the defaults may be used
	 * in that case.
	 */
	isDegraded(): boolean;
	/** Returns whether every source has responded, and the agent has confirmed its data with the latest reads. */
	isFresh(): boolean;
	/** Returns Vault's responses, or undefined until there is one for every secret. */
	secretResponses(): readonly SourceResponse[] | undefined;
	/** Returns why the last keys of a source stay in use although the agent no longer has them, if that is so. */
	problem(): string | undefined;
	/** Tells the agent that disco-env stops on purpose, so that the status does not miss it. Call it before `close`. */
	sayGoodbye?(wasSignalled: boolean): Promise<void>;
	close(): void;
}

/**
 * Starts watching a configuration's sources. After each response it calls `needsUpdate`, and if that returns true, it
 * calls `onChange` once the changes have settled. `onFailure` is called with fatal errors. Error: `ADDRESS_INVALID`.
 */
export function openSession(options: {
	readonly config: Config;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly logger: Logger;
	readonly secrets: ProcessSecrets;
	/** Called when Vault has replaced a secret, with the monotonic time at which the previous one expires. */
	readonly onSecretReplaced: (previousEndMs: number) => void;
	/** Returns whether the current variables differ from the applied ones. */
	readonly needsUpdate: () => boolean;
	/** Returns why the current variables could not be applied, if there was a failure. */
	readonly problem: () => string | undefined;
	readonly onChange: () => void;
	readonly onFailure: (error: unknown) => void;
	/** Returns whether the command can be started even though the agent is not responding. */
	readonly hasFallback: () => boolean;
}): Session {
	const { config } = options;

	// A failed source is not fatal if the cache or the defaults can stand in for it.
	const onFailure = (error: unknown) => {
		try {
			if (hasFailedRead && options.hasFallback()) return;
		} catch {
			// Ignore an error in computing the fallback, because the original error is reported below.
		}
		options.onFailure(error);
	};

	const responses = new Map<string, SourceResponse>();
	/** The message about each source whose keys have disappeared, by its ID. */
	const lostKeys = new Map<string, string>();
	/** The message about each source that has responded before, and is now denied, by its ID. */
	const denials = new Map<string, string>();
	/** The IDs of the agent's sources whose last read has failed. */
	const unreadable = new Set<string>();
	let lastChange: { readonly atMs: number; readonly cause: string } | undefined;
	const tool = {
		name: "disco-env",
		saysGoodbye: true,
		isRestarting: () => isExpectedBack(/* leavesProgram */ config.command === undefined),
		version: async () => (await import("../../lib/version.ts")).version,
		configuration: identifyConfiguration(config.origin?.paths ?? []),
		state() {
			// A denial does not affect `/ready`, because the expiry of a shared token would fail all instances together.
			const state = announcedState(config, responses, lastChange, options.problem() ?? [...denials.values()][0]);
			const refusal = state.Ready ? config.origin?.refusal : undefined;
			return refusal === undefined ? state : { ...state, Ready: false, Summary: refusal };
		},
	};

	// Only a long-running disco-env announces its state to the agent, which shows it in the web UI.
	const announcement = config.once || config.compat ? {} : { tool };
	const client: Client = createClient({
		...config.client,
		onAllHidden: createHiddenEntriesWarner(options.logger),
		...announcement,
	});

	let goodbye: Promise<void> | undefined;
	let hasFailedRead = false;
	const allResponses = () => {
		const all = orderedResponses(config.sources, responses);
		return all.length > 0 && all.length === config.sources.length ? all : undefined;
	};

	const scheduleUpdateIfNeeded = () => {
		try {
			if (options.needsUpdate()) quiescence.touch();
		} catch (error) {
			onFailure(error);
		}
	};

	// Calls `onChange` once no change has arrived for the `-wait` period.
	const quiescence = createQuiescence(config.once ? undefined : config.wait, options.clock, options.onChange);
	const hasToken = Boolean(config.client.token ?? config.client.tokenFile);

	const onResponse = (id: string, response: SourceResponse) => {
		const secretValues = listSecretValues(response);
		if (secretValues.length > 0) options.secrets.redactor.add(id, secretValues);

		responses.set(id, response);
		lostKeys.delete(id);
		lastChange = { atMs: options.clock.nowMs(), cause: describeSource(response.source) };
		scheduleUpdateIfNeeded();
	};

	const onKeysLost = (source: AgentSource) => {
		if (lostKeys.has(source.id)) return;

		const message = `the agent no longer has the ${describeSource(source)}, but no deletion was seen, so the last values stay in use; restore the agent's data, or write the keys again`;
		lostKeys.set(source.id, message);
		options.logger.error(message);
	};

	const onDenial = (source: Source, isDenied: boolean) => {
		unreadable.delete(source.id);
		if (!isDenied) denials.delete(source.id);
		else if (responses.has(source.id))
			denials.set(
				source.id,
				`the token may no longer read the ${describeSource(source)}, so the last values stay in use`,
			);
	};

	// The first failure during startup makes the fallback available, so check whether the command can start now.
	const onTransientError = () => {
		if (hasFailedRead || allResponses() !== undefined) return;
		hasFailedRead = true;
		scheduleUpdateIfNeeded();
	};

	const secretSources = config.sources.filter(({ kind }) => kind === "secret");
	const secretWatcher = watchSecrets({
		config,
		secrets: options.secrets,
		onResponse(response, previousEndMs) {
			if (previousEndMs !== undefined) options.onSecretReplaced(previousEndMs);
			onResponse(response.source.id, response);
		},
		onTransientError,
		onDenial,
		onFailure,
	});

	const watcher: SourceWatcher = watchSources({
		client: config.compat ? client : refuseHiddenReads(client, { hasToken, clock: options.clock }),
		config,
		clock: options.clock,
		random: options.random,
		logger: options.logger,
		onResponse,
		onKeysLost,
		onDenial,
		onTransientError(source) {
			if (responses.has(source.id) && !(source.kind === "prefix" && source.optional)) unreadable.add(source.id);
			onTransientError();
		},
		onFailure,
	});

	return {
		responses: allResponses,
		isDegraded: () => hasFailedRead && allResponses() === undefined,
		isFresh: () => allResponses() !== undefined && unreadable.size + denials.size + lostKeys.size === 0,
		secretResponses() {
			const all = orderedResponses(secretSources, responses);
			return all.length === secretSources.length ? all : undefined;
		},
		problem: () => [...lostKeys.values()][0],
		sayGoodbye(wasSignalled) {
			goodbye ??= client.sayGoodbye?.(wasSignalled);
			return Promise.resolve(goodbye);
		},
		close() {
			secretWatcher.close();
			quiescence.cancel();
			watcher.close();
			client.close();
		},
	};
}

/** Returns the values of a response's keys that are marked as secrets, so that no message shows them. */
function listSecretValues(response: SourceResponse): readonly string[] {
	if (response.kind !== "prefix" && response.kind !== "key") return [];
	const pairs = response.kind === "prefix" ? response.pairs : [response.pair];
	return pairs.flatMap((pair) => (pair?.isSecret ? [Buffer.from(pair.value).toString()] : []));
}
