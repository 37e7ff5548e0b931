import type { Problem } from "../../lib/apply/steps.ts";
import type { RunnerTemplate, Written } from "./types.ts";

/**
 * One state of a template's files, which the command has to load. Revisions are compared by identity, because a program
 * may have read anything that was on the disk between two equal texts.
 */
export interface Revision {
	/** It follows the writes that need no command. It is undefined for files that this run has not rendered yet. */
	text: string | undefined;
	readonly canRollBack: boolean;
	/** Whether it differs from the revision to go back to only in instances, or even only in HAProxy's servers. */
	readonly hasOnlyInstances: boolean;
	readonly hasOnlyServers: boolean;
	/** Identifies what `-exec` has to load, which ignores such servers. */
	forExec: object;
}

/** Writes one template's files, and knows which revision is wanted, on the disk, and fit to go back to. */
export class Revisions {
	readonly #spec: RunnerTemplate;
	readonly #onWritten: (written: Written) => void;
	readonly #hasExecCommand: boolean;
	/** What an earlier run has left on the disk. */
	readonly inherited: Revision;
	#wanted: Revision;
	#placed: Revision;
	#fallback: Revision;
	/** Why the wanted revision is not on the disk. It outlasts the changes of other files with the same command. */
	rollback: Problem | undefined;

	constructor(spec: RunnerTemplate, hasExecCommand: boolean, onWritten: (written: Written) => void) {
		this.#spec = spec;
		this.#hasExecCommand = hasExecCommand;
		this.#onWritten = onWritten;
		this.inherited = {
			text: undefined,
			canRollBack: false,
			hasOnlyInstances: false,
			hasOnlyServers: false,
			forExec: {},
		};
		this.#wanted = this.#placed = this.#fallback = this.inherited;
	}

	get wanted(): Revision {
		return this.#wanted;
	}

	get placed(): Revision {
		return this.#placed;
	}

	get fallback(): Revision {
		return this.#fallback;
	}

	/** Whether the command and `verify` have accepted the wanted revision. */
	get isAccepted(): boolean {
		return this.#wanted === this.#fallback;
	}

	/** Whether the files on the disk may still be rolled back. */
	get isUndecided(): boolean {
		return this.#placed !== this.#fallback && this.#placed.canRollBack;
	}

	/** Writes a rendered text, and makes it the wanted one. Errors: those of `RunnerTemplate.write`. */
	async write(text: string, hasOnlyNewInstances: boolean): Promise<Written> {
		const before = this.#placed;
		// While a command is broken, older instances are no better than those on the disk.
		const keepsPlaced = before === this.#fallback || before.hasOnlyInstances;
		const hasOnlyInstances = hasOnlyNewInstances && (this.isAccepted || this.#wanted.hasOnlyInstances);
		const written = await this.#spec.write(text, { keepsPlaced });
		const { changed, silent = false, isPending = false, hasOnlyServers = false } = written;

		if ((changed && !silent) || isPending) {
			if (keepsPlaced) this.#fallback = before;
			this.#placed = {
				text,
				canRollBack: this.#spec.restore !== undefined && (changed || (!keepsPlaced && before.canRollBack)),
				hasOnlyInstances,
				hasOnlyServers: hasOnlyServers && (keepsPlaced || before.hasOnlyServers),
				forExec: hasOnlyServers ? before.forExec : {},
			};
		} else before.text = text;

		this.#wanted = this.#placed;
		this.rollback = undefined;
		this.#recordWrite(written);
		return written;
	}

	/** Puts the wanted revision or the fallback on the disk. Errors: those of `write` and `restore`. */
	async place(revision: Revision): Promise<void> {
		if (revision === this.#placed) return;

		if (revision === this.#fallback) this.#recordWrite({ changed: false, ...(await this.#spec.restore?.()) });
		else this.#recordWrite(await this.#spec.write(revision.text ?? "", { keepsPlaced: true }));

		// Anybody may have started the program of an `-exec` command with the file that has just been replaced.
		if (this.#hasExecCommand && revision.forExec !== this.#placed.forExec) revision.forExec = {};
		this.#placed = revision;
	}

	/** Writes the revision on the disk again if somebody else has changed its files, and returns whether they had. */
	async replaceForeign(): Promise<boolean> {
		const { mayRewrite = false, wasReplaced = false } = (await this.#spec.compare?.()) ?? {};
		if (wasReplaced) this.#recordWrite({ changed: false, hasReplacedForeign: true });
		if (mayRewrite) this.#recordWrite(await this.#spec.write(this.#placed.text ?? "", { keepsPlaced: false }));
		return mayRewrite || wasReplaced;
	}

	#recordWrite(written: Written): void {
		// The program of `-exec` may have the foreign file, so it must load ours even after a rollback.
		const affected = written.hasReplacedForeign ? [this.#fallback, this.#wanted] : [];
		for (const revision of affected) revision.forExec = {};
		this.#onWritten(written);
	}

	/** Records that the revision on the disk works. */
	async accept(): Promise<void> {
		this.#fallback = this.#placed;
		if (this.isAccepted) this.rollback = undefined;
		await this.#spec.onChangeApplied?.();
	}
}
