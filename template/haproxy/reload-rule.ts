import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { extractStructure } from "./section.ts";

/**
 * How long the Runtime API must keep failing before we reload instead. It fails briefly whenever HAProxy is started or
 * replaced, including by another program.
 */
const graceMs = 900;

/**
 * The pause after a reload that only a failure has caused, before the next such reload. It grows, so that an HAProxy
 * that keeps crashing or hanging is not reloaded every second, and starts again after `maxMs` without a failure.
 */
const recoveryPause = { firstMs: 1_000, maxMs: 60_000 };

interface Options {
	/** The destination, for messages. */
	readonly file: string;
	readonly clock: Clock;
	readonly log: Logger;
	/** Called when the file needs a reload although the template's data has not changed. */
	readonly onReloadDue: () => void;
}

/** A text of the file, and the part of it that only a reload can change. */
export interface FileVersion {
	readonly text: string;
	readonly structure: string;
}

export function toFileVersion(text: string): FileVersion {
	return { text, structure: extractStructure(text) };
}

/**
 * Decides whether a file with `haproxyServers` needs its reload command. It does if its structure has changed. While
 * the Runtime API cannot deliver the servers, it does after every change, like any other file. That also starts an
 * HAProxy that was killed.
 */
export class ReloadRule {
	readonly #options: Options;
	/** The structure that HAProxy has loaded; undefined if it is not known. */
	#loadedStructure: string | undefined;
	/** The text of the last reload. It is forgotten when the Runtime API takes over, or if it is not known. */
	#reloadedText: string | undefined;
	#latest: FileVersion | undefined;
	#isReloadDue = false;
	#failingSinceMs: number | undefined;
	/** Whether reloads replace the Runtime API. */
	#usesReloads = false;
	#reportedProblem: string | undefined;
	#recoveries = 0;
	#recoveredAtMs = Number.NEGATIVE_INFINITY;

	constructor(options: Options) {
		this.#options = options;
	}

	/** The version that was last passed to `needsReload`. */
	get latest(): FileVersion | undefined {
		return this.#latest;
	}

	/** Records that HAProxy is believed to have loaded this structure before we started. */
	assumeLoaded(structure: string): void {
		this.#loadedStructure = structure;
	}

	get loadedStructure(): string | undefined {
		return this.#loadedStructure;
	}

	/** Returns whether this text needs a reload. After true, every text does until `reloaded` is called. */
	needsReload(version: FileVersion): boolean {
		const isUndelivered = this.#usesReloads && version.text !== this.#reloadedText;

		this.#latest = version;
		this.#isReloadDue ||= version.structure !== this.#loadedStructure || isUndelivered;
		return this.#isReloadDue;
	}

	/** Records that the command will run whatever the next text is. */
	expectReload(): void {
		this.#isReloadDue = true;
	}

	/** Records that the command has succeeded with the latest text or, after a rollback, with the previous file. */
	reloaded(wasRolledBack: boolean): void {
		this.#isReloadDue = false;
		this.#failingSinceMs = undefined;
		this.#reloadedText = this.#latest?.text;
		if (!wasRolledBack) this.#loadedStructure = this.#latest?.structure;
	}

	/** Records that HAProxy has all servers of the catalog. */
	delivered(): void {
		const { file, log } = this.#options;
		if (this.#usesReloads) log.info(`${file}: changing servers through the Runtime API, without reloads`);

		this.#usesReloads = false;
		this.#failingSinceMs = undefined;
		this.#reportedProblem = undefined;
		this.#reloadedText = undefined;
	}

	/** Records that one attempt to reach HAProxy or to change its servers has failed. */
	failed(problem: string): void {
		const { clock, onReloadDue } = this.#options;
		// The coming reload may solve the problem. If it fails, it is reported and retried like any other command.
		if (this.#isReloadDue || this.#latest === undefined) return;

		const nowMs = clock.monotonicMs();
		this.#failingSinceMs ??= nowMs;
		if (nowMs - this.#failingSinceMs < graceMs) return;

		if (!this.#usesReloads) this.useReloads(problem);
		if (this.#latest?.text === this.#reloadedText) return;

		const sinceRecoveryMs = nowMs - this.#recoveredAtMs;
		if (sinceRecoveryMs < backoffMs(recoveryPause, this.#recoveries)) return;

		this.#recoveries = sinceRecoveryMs > 2 * recoveryPause.maxMs ? 1 : this.#recoveries + 1;
		this.#recoveredAtMs = nowMs;
		onReloadDue();
	}

	/** Makes every change need a reload until `delivered` is called, and logs the reason once. */
	useReloads(problem: string): void {
		const { file, log } = this.#options;
		this.#usesReloads = true;
		if (problem === this.#reportedProblem) return;

		this.#reportedProblem = problem;
		log.warn(`${file}: cannot change servers through the Runtime API, so each change needs a reload: ${problem}`);
	}
}
