import type { Failure, Purpose } from "../../lib/apply/steps.ts";
import { pause } from "../../lib/env/index.ts";
import { classifyCommandError } from "../../lib/process/attempts.ts";
import type { Child, ChildSupervisor } from "../../lib/process/child-supervisor.ts";
import type { ChildExitStatus } from "../../lib/process/supervisor.ts";
import type { Command, Config } from "../config/config.ts";
import { checkVariables } from "../process/start-check.ts";
import type { LeaseDeadline } from "../rolling/lease-deadline.ts";
import { describeChangedVariables, type Variables } from "../variables/environment.ts";
import { parseVariables } from "../variables/parse-variables.ts";
import { ChangeCommand } from "./change-command.ts";
import { contentOf, type Outputs } from "./outputs.ts";
import { type Revision, sameRevision } from "./revision.ts";
import type { Surroundings } from "./system.ts";
import { beginTrial, FailedTrial, failsTrial, type Trial } from "./trial.ts";

export interface LoaderParts extends Surroundings {
	readonly supervisor: ChildSupervisor;
	readonly outputs: Outputs;
	readonly leaseDeadline: LeaseDeadline;
	/** Aborted when disco-env has decided to exit. */
	readonly closing: AbortSignal;
	readonly counts: { starts: number; notifications: number; refused: number };
	/** Returns the environment of a command for the variables of a file. */
	environmentFor(inFile: Variables | undefined, config: Config): Variables;
	/** Called when the child has exited on its own, and is not started again. */
	onExit(child: Child, exit: ChildExitStatus, config: Config): void;
	onFatal(error: unknown): void;
}

/** Gives the program one revision: it starts, restarts or signals the child, or runs the `-on-change` command. */
export class Loader {
	readonly command: ChangeCommand;
	readonly #parts: LoaderParts;
	readonly #onFailedTrial: () => void;
	/** The revision that was last handed over, whatever came of it. */
	#given: Revision | undefined;
	/** The file as an earlier run has left it, and whether its command has succeeded. */
	#earlier: { readonly text: Buffer | undefined; readonly isApplied: boolean } | undefined;
	#trial: Trial | FailedTrial | undefined;

	constructor(parts: LoaderParts, onFailedTrial: () => void) {
		this.#parts = parts;
		this.#onFailedTrial = onFailedTrial;
		this.command = new ChangeCommand(parts, parts.closing);
	}

	/** Returns the failure of a trial once. */
	takeFailedTrial(): FailedTrial | undefined {
		const trial = this.#trial;
		if (!(trial instanceof FailedTrial)) return undefined;
		this.#trial = undefined;
		return trial;
	}

	/** Compares the file of an earlier run with the first revision for a command without a child. */
	fileAtStart(revision: Revision): "missing" | "outdated" | "current" | undefined {
		const { config } = revision;
		if (this.#given !== undefined || config.command !== undefined || config.onChange.kind !== "exec") return undefined;

		const file = this.#parts.outputs.fileOf(config);
		if (file === undefined) return "current";

		this.#earlier ??= { text: file.read(), isApplied: !file.mark.exists() };
		const { text, isApplied } = this.#earlier;
		if (text === undefined) return "missing";
		return isApplied && text.equals(contentOf(revision) as Uint8Array) ? "current" : "outdated";
	}

	/** Returns the `-on-change` command line if it is what loads this revision. */
	lineFor(revision: Revision): string | undefined {
		const { onChange, runsCommandAtStart } = revision.config;
		if (onChange.kind !== "exec" || this.#startsChild(revision)) return undefined;
		return runsCommandAtStart || this.fileAtStart(revision) !== "current" ? onChange.command : undefined;
	}

	/** After a configuration reload, a running child is restarted whatever `-on-change` says. */
	replacesChild({ config }: Revision): boolean {
		const needsRestart = config.onChange.kind === "restart" || config !== this.#given?.config;
		return needsRestart && this.#parts.supervisor.child !== undefined;
	}

	#startsChild(revision: Revision): boolean {
		const hasChild = this.#parts.supervisor.child !== undefined;
		return revision.config.command !== undefined && (!hasChild || this.replacesChild(revision));
	}

	/** Checks that the revision can be loaded, and writes its file. Compat mode checks no start, as in envconsul. */
	async write(revision: Revision): Promise<void> {
		const { system, path, supervisor, outputs } = this.#parts;
		const { command, compat } = revision.config;
		// This also keeps the file of an earlier run, to which a failed command goes back.
		this.fileAtStart(revision);
		const isPending = this.lineFor(revision) !== undefined;

		if (isPending) checkVariables(revision.child);
		else if (command !== undefined && !compat && this.#given !== undefined && this.#startsChild(revision))
			system.checkStart(command, revision.child, path, supervisor.child);
		await outputs.write(revision, { isPending });
	}

	/** Stops the child for a restart. Returns false if it has exited meanwhile, or disco-env is exiting. */
	async stopChild(next: Revision): Promise<boolean> {
		const { supervisor, clock, random, logger, closing } = this.#parts;
		const { child } = supervisor;
		const splayMs = (next.config.command?.splayMs ?? 0) * random.next();
		if (splayMs > 0) await pause(splayMs, clock, closing);
		if ((await supervisor.isLeaving()) || child === undefined || supervisor.child !== child) return false;

		logger.info(`restarting ${child.name} because ${this.#reasonFor(next)}`, { pid: child.program.pid });
		await supervisor.vacate();
		return !closing.aborted;
	}

	async load(revision: Revision, purpose: Purpose): Promise<void> {
		const { supervisor, outputs, leaseDeadline, clock, logger, counts } = this.#parts;
		const { command, onChange } = revision.config;
		// A child that is restarted for changes has its variables, whatever has happened to the file since.
		const isRestarted = this.replacesChild(revision);
		if (isRestarted && sameRevision(revision, this.#given)) return;
		if (isRestarted) await supervisor.vacate();

		const line = this.lineFor(revision);
		const reason = purpose.kind === "repair" ? "its file was written again" : this.#reasonFor(revision);
		// Going back to a secret that is about to expire would hide the failure only until then.
		const last = this.#trial instanceof FailedTrial ? this.#trial.trial : this.#trial;
		const mayGoBack = purpose.kind === "change" && command !== undefined && !leaseDeadline.isPending;
		this.#trial = mayGoBack ? beginTrial(revision, this.#given, last, clock) : undefined;
		this.#given = revision;

		if (line !== undefined) {
			const isRollback = purpose.kind === "rollback";
			if (isRollback) logger.warn("restored the previous file; running the -on-change command with it");
			else logger.info(`running the -on-change command because ${reason}`);
			if (!isRollback) counts.notifications++;
			await this.command.run(line, revision, { isRollback }).finally(() => outputs.acceptEdits());
			if (isRollback) logger.warn("the -on-change command has applied the previous file");
			// Only now, so that the cache never holds a value that made the command fail.
			return outputs.commit(revision);
		}

		await outputs.commit(revision);
		const { child } = supervisor;
		if (child === undefined) return command && this.#startChild(command, revision);
		if (onChange.kind !== "signal") return;

		counts.notifications++;
		logger.info(`sending ${onChange.signal} to ${child.name} because ${reason}`, { pid: child.program.pid });
		if (!(await child.program.reload(onChange.signal)))
			logger.warn(`${child.name} has no handler for ${onChange.signal}, so it may not reload`);
	}

	/**
	 * Returns what to go back to. That needs a definite failure: after a timeout, a service manager may still be starting
	 * the application with the new file. Without a different file, the new one stays, because a program may need it.
	 */
	fallbackFor(failed: Revision, { error, outcome }: Failure, good: Revision | undefined): Revision | undefined {
		if (error instanceof FailedTrial) return error.trial.previous;

		const { config } = failed;
		const file = this.#parts.outputs.fileOf(config);
		if (outcome !== "failed" || this.lineFor(failed) === undefined || file?.isStream() !== false) return undefined;

		const previous = good === undefined ? this.#earlierRevision(config) : { ...good, config };
		const [before, after] = [previous && contentOf(previous), contentOf(failed)];
		return before === undefined || after === undefined || Buffer.compare(before, after) === 0 ? undefined : previous;
	}

	#earlierRevision(config: Config): Revision | undefined {
		const text = this.#earlier?.text;
		if (text === undefined || config.file === undefined) return undefined;

		const inFile = parseVariables(text, config.file.format);
		const revision = { child: this.#parts.environmentFor(inFile, config), forCache: undefined, version: "", config };
		return inFile === undefined ? { ...revision, forFile: new Map(), text } : { ...revision, forFile: inFile };
	}

	async #startChild(command: Command, { child: variables, config }: Revision): Promise<void> {
		const { supervisor, system, path, clock, logger, counts } = this.#parts;
		// Stopping the child normally stops everything that it started. With -once, its daemons are left running.
		const defaultScope = config.once ? "descendants" : "tree";
		const scope = config.compat ? "child" : defaultScope;

		const launch = () => system.startChild({ command, variables, path, scope, clock, logger });
		const child = await supervisor.start(launch).catch((error: unknown) => {
			if (config.once || config.compat || classifyCommandError(error) !== "unstarted") this.#parts.onFatal(error);
			throw error;
		});
		if (child === undefined) return;

		counts.starts++;
		logger.info(`started ${child.name}`, { pid: child.program.pid });
		void this.#awaitExit(child, config);
	}

	async #awaitExit(child: Child, config: Config): Promise<void> {
		const { supervisor, clock } = this.#parts;
		const exitedAtMs = child.program.exited.then(() => clock.monotonicMs());
		const exit = await supervisor.ownExit(child);
		if (exit === undefined) return;

		const trial = this.#trial instanceof FailedTrial || child.program.exitedOnRequest ? undefined : this.#trial;
		const hasFailedTrial = trial !== undefined && failsTrial(trial, exit, await exitedAtMs);
		// A stop signal can arrive while the processes that the child has left behind are being stopped.
		if (!hasFailedTrial || supervisor.phase !== "exited") return this.#parts.onExit(child, exit, config);

		this.#trial = new FailedTrial(trial, child.name, exit);
		supervisor.forget();
		this.#onFailedTrial();
	}

	#reasonFor(next: Revision): string {
		const given = this.#given;
		if (given === undefined)
			return this.fileAtStart(next) === "current" ? "disco-env has started" : "the file is not up to date";
		if (given.config !== next.config) return "the configuration was reloaded";
		return sameRevision(given, next)
			? "the previous attempt failed"
			: describeChangedVariables(given.child, next.child);
	}
}
