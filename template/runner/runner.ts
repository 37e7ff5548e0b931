import { pause, type Timer } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Dependency } from "../dependencies/index.ts";
import { asDiscoError, TemplateCommands } from "./commands.ts";
import { ExecRuns } from "./exec-runs.ts";
import { createPacer } from "./pacer.ts";
import { ReceivedData } from "./received-data.ts";
import type { Pacer, Rendering } from "./template.ts";
import { TemplateState } from "./template-state.ts";
import type { Runner, RunnerEnd, RunnerSettings } from "./types.ts";

/** The codes of `write` errors that new data can resolve, even if the file has never been written. */
const dataDependentErrors: ReadonlySet<string> = new Set(["CHECK_FAILED", "DESTINATION_INVALID"]);

/** How long to wait before logging which data is still missing. */
const waitingNoticeMs = 5_000;

/**
 * Creates a runner, which renders the templates in passes (test/conformance/template/RUNNER.md, "Passes"). A pass
 * executes the templates whose data has changed, watches the data that they use, writes the texts that are complete,
 * and runs the commands of changed files.
 *
 * The runner is deterministic: all input arrives through methods such as `received`, and all output goes through the
 * settings.
 */
export function createRunner(settings: RunnerSettings): Runner {
	return new PassRunner(settings);
}

class PassRunner implements Runner {
	readonly #settings: RunnerSettings;
	readonly #data: ReceivedData;
	readonly #states: readonly TemplateState[];
	readonly #pacer: Pacer;

	/** Whether another pass is needed. */
	#isDue = true;
	/** Interrupts the wait for the next pass. */
	#wake: (() => void) | undefined;
	#end: RunnerEnd | undefined;
	/** The dependencies of each template when unused watches were last released. */
	#watchedIds: readonly ReadonlySet<string>[] = [];
	#waitingNotice: Timer | undefined;
	/**
	 * The first command error that did not stop the runner. With `once`, the runner returns this error after everything
	 * else is done.
	 */
	#commandError: DiscoError | undefined;

	/** The templates that have changed since `onRendered` was last called. */
	readonly #changedForExec = new Set<TemplateState>();
	/** The templates that have changed and whose command has not finished yet. */
	readonly #changed = new Set<TemplateState>();
	/** The changed templates that were written for the first time. */
	readonly #starting = new Set<TemplateState>();

	readonly #commands: TemplateCommands;
	readonly #exec: ExecRuns;
	#isStopping = false;

	constructor(settings: RunnerSettings) {
		const { clock, compat, once, parseOnly, retriesCommands } = settings;
		this.#settings = settings;
		this.#pacer = createPacer(clock);
		this.#data = new ReceivedData({ clock, reportEqual: compat, onChange: (id) => this.#dataChanged(id) });

		const stateOptions = {
			clock,
			data: this.#data,
			retriesCommands,
			isBusy: settings.watches.isBusy,
			ages: !once && !parseOnly,
			onDue: () => this.#requestPass(),
			onStale: (state: TemplateState, stale: boolean) => this.#stalenessChanged(state, stale),
		};
		this.#states = settings.templates.map((spec, position) => new TemplateState(spec, position, stateOptions));

		const isStopping = () => this.#isStopping;
		this.#commands = new TemplateCommands({
			clock,
			once,
			isSequential: once || compat,
			isStopping,
			onError: (error, states) => this.#commandFailed(error, states),
			onNotice: settings.onError,
			onDone: (state, isKept) => {
				this.#starting.delete(state);
				if (this.#changed.delete(state) && isKept) this.#changedForExec.add(state);
			},
			onLateEnd: stateOptions.onDue,
		});
		this.#exec = new ExecRuns(settings, {
			isStopping,
			onDue: stateOptions.onDue,
			onError: (error) => this.#commandFailed(error, this.#states),
		});
	}

	async run(): Promise<RunnerEnd> {
		const { clock, watches } = this.#settings;

		while (this.#end === undefined) {
			if (this.#isDue) {
				this.#isDue = false;
				await this.#pass();
				continue;
			}

			await new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
			this.#wake = undefined;

			// Wait one turn of the event loop, so that one pass handles all data that arrives together.
			await pause(0, clock);
		}

		this.#waitingNotice?.cancel();
		await this.#commands.idle();
		this.#exec.close();
		for (const state of this.#states) state.close();
		await watches.close();
		return this.#end;
	}

	#requestPass(): void {
		this.#isDue = true;
		this.#wake?.();
	}

	#finish(end: RunnerEnd): void {
		this.#end ??= end;
		this.#requestPass();
	}

	async #pass(): Promise<void> {
		const { compat, once, parseOnly } = this.#settings;

		let hasExecuted = false;
		for (const state of this.#states) {
			if (this.#end !== undefined) return;

			const isSettled = state.dead !== undefined || (once && state.text !== undefined);
			const needsExecution = state.dirty || compat;
			if (isSettled || !needsExecution || this.#commands.blocks(state)) continue;
			hasExecuted = true;

			const isFirst = state.text === undefined;
			if (!(await this.#render(state))) continue;
			this.#changed.add(state);
			if (isFirst) this.#starting.add(state);
		}

		if (hasExecuted && !parseOnly) this.#releaseUnused();

		await this.#commands.run(this.#dueForCommands());
		if (this.#end === undefined) await this.#afterPass();
	}

	/**
	 * Returns the templates whose command must run. This includes templates whose identical command failed earlier,
	 * because the same run applies their files too.
	 */
	#dueForCommands(): readonly TemplateState[] {
		const isDue = (state: TemplateState) =>
			(this.#changed.has(state) || state.commandRetry.isDue) && !this.#commands.blocks(state);
		const keys = new Set(this.#states.filter(isDue).flatMap(({ spec }) => spec.commandKey ?? []));

		const sharesDueCommand = ({ spec, commandRetry, text }: TemplateState) =>
			commandRetry.error !== undefined && text !== undefined && keys.has(spec.commandKey ?? "");
		return this.#states.filter((state) => isDue(state) || sharesDueCommand(state));
	}

	#commandFailed(error: DiscoError, states: readonly TemplateState[]): void {
		const { commandFatal, onError } = this.#settings;
		const isFatal = commandFatal || states.some(({ spec }) => spec.errorFatal);

		if (isFatal && this.#end === undefined) this.#finish({ kind: "failed", error, reported: false });
		else onError(error);
		this.#commandError ??= error;
	}

	/**
	 * Executes a template, watches its data, and writes its text. Returns whether its file has changed, in which case its
	 * command must run.
	 */
	async #render(state: TemplateState): Promise<boolean> {
		const { parseOnly, compat, watches, sharing } = this.#settings;
		const { aging } = state.spec;

		const rendering = await state.execute(this.#pacer);
		if (!parseOnly) for (const dependency of this.#watchedBy(state)) watches.ensure(dependency);

		const failure = reportableFailure(rendering, compat);
		if (failure !== undefined) {
			this.#fail(state, failure, rendering.used.length > 0);
			return false;
		}

		if (rendering.missing.length > 0 || !("text" in rendering.result)) return false;
		const text = state.stale && aging?.onStale === "empty" ? "" : rendering.result.text;
		if (sharing?.leads(state.position) === true) sharing.publish(state.position, this.#shareableData(state));

		if (state.refuses(text) || state.waitsForQuiescence(text)) return false;
		if (text !== state.text && !(await this.#usedConsistentData(state))) return false;
		return this.#write(state, text);
	}

	async #write(state: TemplateState, text: string): Promise<boolean> {
		const { template, write } = state.spec;

		try {
			const { changed, silent = false, isPending = false, change } = await write(text);
			const isFirst = state.text === undefined;
			state.written(text, changed, change);

			if (isFirst && isPending) {
				state.commandRetry.retryNow(
					new DiscoError("COMMAND_FAILED", "the command for the last change has not succeeded yet"),
				);
			}

			// Staleness is not reported before the first write, so report it now.
			if (isFirst && state.stale) this.#stalenessChanged(state, true);

			this.#settings.onDebug(`${changed ? "rendered" : "nothing changed in"} ${template.name}`);
			return changed && !silent;
		} catch (thrown) {
			const error = asDiscoError(thrown);
			// If the file has never been written, new data cannot help, except after one of the `dataDependentErrors`. If it
			// has been written before, the next change may succeed.
			const mayRecover = state.text !== undefined || (dataDependentErrors.has(error.code) && state.used.length > 0);
			this.#fail(state, error, mayRecover);
			return false;
		}
	}

	#fail(state: TemplateState, error: DiscoError, mayRecover: boolean): void {
		const { once, parseOnly, compat, onError } = this.#settings;
		state.failed(error);
		if (state.spec.errorFatal) this.#finish({ kind: "failed", error, reported: false });
		else onError(error);

		// consul-template retries in every pass, and keeps running even if no data can help.
		const willRetry = (mayRecover || compat) && !once && !parseOnly;
		if (!willRetry) state.giveUp(error);
	}

	/**
	 * Returns whether the template was executed with consistent data. If not, stores the consistent data for the next
	 * pass.
	 */
	async #usedConsistentData({ spec, used, dirty }: TemplateState): Promise<boolean> {
		const data = this.#data;
		if (spec.snapshot === undefined) return true;

		// Data that arrived during the execution is stored, but is not in the text. Its arrival has already requested
		// another pass.
		if (dirty) return false;

		const before = used.map(({ id }) => data.get(id));
		const fresh = await spec.snapshot(used, (id) => data.get(id)?.value);
		if (fresh === undefined) return false;

		// A watch delivered newer data while the snapshot was being read, and will not deliver it again, so it must not be
		// overwritten. Its arrival has already requested another pass.
		if (used.some(({ id }, position) => data.get(id) !== before[position])) return false;

		const different = [...fresh].filter(([id, value]) => data.get(id)?.value !== value);
		for (const [id, value] of different) data.receive(id, value);
		return different.length === 0;
	}

	/**
	 * Returns the dependencies that this program queries itself. With `sharing`, a follower queries only those that are
	 * local to the machine.
	 */
	#watchedBy({ position, used }: TemplateState): readonly Dependency[] {
		const { sharing } = this.#settings;
		if (sharing === undefined || sharing.leads(position)) return used;
		return used.filter(({ local }) => local === true);
	}

	#shareableData({ used }: TemplateState): ReadonlyMap<string, unknown> {
		const others = used.filter(({ local }) => local !== true);
		return new Map(others.map(({ id }) => [id, this.#data.get(id)?.value]));
	}

	#releaseUnused(): void {
		const alive = this.#states.filter(({ dead }) => dead === undefined);
		const before = this.#watchedIds;
		this.#watchedIds = alive.map(({ usedIds }) => usedIds);

		const isSame = before.length === alive.length && before.every((ids, at) => ids === this.#watchedIds[at]);
		// With `sharing`, the set of watched dependencies also changes when the leader does.
		if (isSame && this.#settings.sharing === undefined) return;

		const used = new Set(alive.flatMap((state) => this.#watchedBy(state).map(({ id }) => id)));
		for (const id of this.#settings.watches.release(used)) this.#data.forget(id);
	}

	/** Stops the runner if nothing is left to do. Otherwise, runs the `-exec` command once all templates are rendered. */
	async #afterPass(): Promise<void> {
		const { once, parseOnly, reloads } = this.#settings;
		const dead = this.#states.flatMap((state) => state.dead ?? []);
		const unrendered = this.#states.filter((state) => state.dead === undefined && state.text === undefined);
		const [error] = dead;

		if (parseOnly || (once && unrendered.length === 0 && error !== undefined)) {
			this.#finish(error === undefined ? { kind: "done" } : { kind: "failed", error, reported: true });
			return;
		}
		if (error !== undefined && dead.length === this.#states.length && !reloads) {
			this.#finish({ kind: "failed", error, reported: true });
			return;
		}

		if (unrendered.length > 0 || error !== undefined) {
			if (unrendered.length > 0) this.#startWaitingNotice();
			return;
		}

		this.#waitingNotice?.cancel();
		for (const state of this.#states) state.enableQuiescence();
		await this.#runExec();

		if (!once) return;
		const failure = this.#commandError;
		this.#finish(failure === undefined ? { kind: "done" } : { kind: "failed", error: failure, reported: true });
	}

	/** Notifies the `-exec` command or program, which applies to all templates. */
	async #runExec(): Promise<void> {
		// It must not start before the templates' own commands have finished, or load a file that may still be rolled back.
		const { busy } = this.#commands;
		if (busy.some(({ spec }) => !this.#exec.hasStarted || spec.rollBack !== undefined)) return;

		const changed = [...this.#changedForExec];
		this.#changedForExec.clear();

		const texts = this.#states.map(({ text = "" }) => text);
		if (await this.#exec.run(changed.length > 0, texts)) return;
		for (const state of changed) state.commandFailed();
	}

	execFailed(error: DiscoError): Promise<void> {
		return this.#exec.failed(error);
	}

	#startWaitingNotice(): void {
		const { clock, onWaiting } = this.#settings;
		this.#waitingNotice ??= clock.after(waitingNoticeMs, () => {
			for (const state of this.#states) {
				const waits = state.openWaits();
				if (waits.length > 0) onWaiting(state.spec.template, waits);
			}
		});
	}

	#dataChanged(id: string): void {
		for (const state of this.#states) state.dataArrived(id);
		if (this.#settings.compat || this.#states.some(({ dirty }) => dirty)) this.#requestPass();
	}

	/** Applies the template's `onStale` setting when its data becomes stale or is up to date again. */
	#stalenessChanged(state: TemplateState, stale: boolean): void {
		const { template, aging } = state.spec;
		this.#settings.onStale(template, stale);

		if (aging?.onStale === "fail" && stale) {
			const error = new DiscoError("TEMPLATE_STALE", `${template.name}: its data is older than max_age`);
			this.#finish({ kind: "failed", error, reported: false });
		}

		if (aging?.onStale !== "empty") return;
		state.makeDirty();
		this.#requestPass();
	}

	received(id: string, value: unknown): void {
		this.#data.receive(id, value);
	}

	confirmed(id: string, succeeded: boolean): void {
		if (this.#data.confirm(id, succeeded)) for (const state of this.#states) state.reviewAge();
	}

	watchFailed(dependency: Dependency, error: DiscoError): void {
		const users = this.#states.filter((state) => state.uses(dependency.id));
		if (this.#settings.compat || users.some(({ spec }) => spec.errorFatal)) {
			this.#finish({ kind: "failed", error, reported: false });
			return;
		}

		this.#settings.onError(error);
		for (const state of users) state.giveUp(error);
		this.#requestPass();
	}

	refresh(): void {
		for (const state of this.#states) state.makeDirty();
		this.#requestPass();
	}

	reloaded(): void {
		for (const state of this.#states) state.revive();
		this.#requestPass();
	}

	report() {
		const exec = this.#exec.report();

		// A routine reload does not make the tool unready, but the first command or a slow command does.
		const unapplied = new Set([...this.#starting, ...this.#commands.busy]);
		return this.#states.map((state) => state.report({ ...exec, isAwaited: exec.isAwaited || unapplied.has(state) }));
	}

	expire(): void {
		this.#finish({ kind: "expired" });
	}

	stop(): void {
		this.#isStopping = true;
		this.#finish({ kind: "stopped" });
	}
}

/** Returns the error of an execution. Errors are ignored while data is missing, except with `compat`. */
function reportableFailure(rendering: Rendering, compat: boolean): DiscoError | undefined {
	if (!("failed" in rendering.result)) return undefined;
	if (rendering.missing.length > 0 && !compat) return undefined;
	return asDiscoError(rendering.result.failed);
}
