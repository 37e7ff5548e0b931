import { type Client, createClient, refuseHiddenReads } from "../client/index.ts";
import { type Clock, createQuiescence, type Random } from "../lib/env/index.ts";
import type { Logger } from "../lib/log/index.ts";
import type { ProcessSecrets } from "../lib/secrets/process-secrets.ts";
import { hiddenEntriesLog } from "../lib/tools/hidden-entries.ts";
import { announcedState, nameOf } from "./announcement.ts";
import type { Config } from "./config.ts";
import { answeredSources, type SourceResponse } from "./environment.ts";
import { watchSecrets } from "./watch-secrets.ts";
import { type SourceWatcher, watchSources } from "./watch-sources.ts";

/** Follows the sources of one configuration and stores their last answers. */
export interface Session {
	/**
	 * Returns the answers; undefined until every source has answered. Without sources it always returns undefined (as recorded
	 * from envconsul).
	 */
	answers(): readonly SourceResponse[] | undefined;
	/**
	 * Returns whether a source could not be read and not all sources have answered yet, so that the cache or the defaults can be
	 * used.
	 */
	troubled(): boolean;
	/** Returns the answers of Vault; undefined until it has answered for every secret. */
	secretAnswers(): readonly SourceResponse[] | undefined;
	close(): void;
}

/**
 * Follows a configuration's sources. After each answer it calls `matters`; if that returns true, it calls `onChange` when no more
 * changes come. `onFailure` is called with errors that end the program. Error: `ADDRESS_INVALID`.
 */
export function openSession(options: {
	readonly config: Config;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly logger: Logger;
	readonly secrets: ProcessSecrets;
	/** Called when a secret was replaced, with the monotonic time at which the previous one stops working. */
	readonly onReplaced: (previousEndMs: number) => void;
	readonly matters: () => boolean;
	/** Returns why the current variables are not applied, if that has failed. */
	readonly problem: () => string | undefined;
	readonly onChange: () => void;
	readonly onFailure: (error: unknown) => void;
	/** Returns whether the command can be started although the agent does not answer. */
	readonly covered: () => boolean;
}): Session {
	const { config } = options;
	const onFailure = (error: unknown) => {
		try {
			if (trouble && options.covered()) return;
		} catch {
			// The original error is reported below.
		}
		options.onFailure(error);
	};
	const responses = new Map<string, SourceResponse>();
	let latest: { readonly atMs: number; readonly cause: string } | undefined;
	const tool = {
		name: "disco-env",
		version: async () => (await import("../lib/version.ts")).version,
		state: () => announcedState(config, responses, latest, options.problem()),
	};
	const client: Client = createClient({
		...config.client,
		quickReads: true,
		onAllHidden: hiddenEntriesLog(options.logger),
		...(config.once || config.compat ? {} : { tool }),
	});
	let trouble = false;
	const answered = () => {
		const all = answeredSources(config.sources, responses);
		return all.length > 0 && all.length === config.sources.length ? all : undefined;
	};
	const touchIfItMatters = () => {
		try {
			if (options.matters()) quiescence.touch();
		} catch (error) {
			onFailure(error);
		}
	};
	const quiescence = createQuiescence(config.once ? undefined : config.wait, options.clock, options.onChange);
	const hasToken = Boolean(config.client.token ?? config.client.tokenFile);
	const onAnswer = (id: string, response: SourceResponse) => {
		responses.set(id, response);
		latest = { atMs: options.clock.nowMs(), cause: nameOf(response.source) };
		touchIfItMatters();
	};
	const onTrouble = () => {
		if (trouble || answered() !== undefined) return;
		trouble = true;
		touchIfItMatters();
	};
	const secretSources = config.sources.filter(({ kind }) => kind === "secret");
	const secretWatcher = watchSecrets({
		config,
		secrets: options.secrets,
		onAnswer(response, previousEndMs) {
			if (previousEndMs !== undefined) options.onReplaced(previousEndMs);
			onAnswer(response.source.id, response);
		},
		onTrouble,
		onFailure,
	});
	const watcher: SourceWatcher = watchSources({
		client: config.compat ? client : refuseHiddenReads(client, { hasToken, clock: options.clock }),
		config,
		clock: options.clock,
		random: options.random,
		logger: options.logger,
		onAnswer,
		onTrouble,
		onFailure,
	});
	return {
		answers: answered,
		troubled: () => trouble && answered() === undefined,
		secretAnswers() {
			const all = answeredSources(secretSources, responses);
			return all.length === secretSources.length ? all : undefined;
		},
		close() {
			secretWatcher.close();
			quiescence.cancel();
			watcher.close();
			client.close();
		},
	};
}
