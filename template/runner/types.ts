import type { Clock } from "../../lib/env/index.ts";
import type { DiscoError } from "../../lib/errors.ts";
import type { AttemptRecord } from "../../lib/process/attempts.ts";
import type { Dependency } from "../dependencies/index.ts";
import type { Template } from "./template.ts";
import type { Watches } from "./watches.ts";

/** A template, and how its text is written and activated. */
export interface RunnerTemplate {
	readonly template: Template;
	/** Whether a failing execution, write or command ends the runner. */
	readonly errorFatal: boolean;
	/** Quiescence timer for all renderings after the first; undefined: no wait. */
	readonly wait?: { readonly minMs: number; readonly maxMs: number } | undefined;
	/** The reaction to data that could not be confirmed for `maxAgeMs`; undefined: data is never too old. */
	readonly aging?: { readonly maxAgeMs: number; readonly onStale: "keep" | "empty" | "fail" };
	/** Identifies the command: equal ones run only once in a pass. Undefined: no command. */
	readonly commandKey?: string;
	/**
	 * Reads data that must be consistent in one transaction. Returns the values that may differ from those that the template was
	 * executed with, by id; undefined if they are changing at the moment. Absent if the data need not be consistent.
	 */
	readonly snapshot?: (
		used: readonly Dependency[],
		valueFor: (id: string) => unknown,
	) => Promise<ReadonlyMap<string, unknown> | undefined>;
	/**
	 * Writes the text to its destination. Returns whether anything changed; `silent` means that no command has to run for this
	 * change, and `change` describes it. `isPending` means that an earlier run of the program has not completed the command. Throws a DiscoError.
	 */
	readonly write: (text: string) => Promise<{
		readonly changed: boolean;
		readonly silent?: boolean;
		readonly isPending?: boolean;
		readonly change?: () => string;
	}>;
	/** Returns the record of the command's attempts for a text; absent if they are not stored. */
	readonly recordFor?: (text: string) => AttemptRecord;
	/** The file that stores these records. */
	readonly markPath?: string;
	/** Runs the command of a changed template. Throws a DiscoError. */
	readonly runCommand: () => Promise<void>;
	/** Checks after the command whether the new file works. Throws a DiscoError if not. */
	readonly verify?: () => Promise<void>;
	/** Called when the command and `verify` have succeeded after a change. */
	readonly settled?: () => Promise<void>;
	/** Undoes the last `write` after the command or `verify` failed; undefined: the new text stays. Throws a DiscoError. */
	readonly rollBack?: (options: { readonly runsCommand: boolean }) => Promise<void>;
}

/** Stores the attempts of the command for all templates. */
export interface ExecMark {
	readonly path: string;
	recordFor(texts: readonly string[]): AttemptRecord;
	clear(): Promise<void>;
}

export interface RunnerSettings {
	readonly clock: Clock;
	readonly templates: readonly RunnerTemplate[];
	/** The watches; they call `received` and `watchFailed`. */
	readonly watches: Watches;
	/** Render each template once, then end. */
	readonly once: boolean;
	/** Execute each template once without waiting for data, then end. */
	readonly parseOnly: boolean;
	/** Whether a failing command ends the runner. */
	readonly commandFatal: boolean;
	/** Whether a command may run more than once for one change. */
	readonly retriesCommands: boolean;
	readonly execMark?: ExecMark | undefined;
	/** Whether `onRendered` runs a command that ends. Templates count as waiting during its first run. */
	readonly awaitsExec?: boolean;
	/**
	 * Behave like consul-template: execute every template after every change, and report an error even if the template still
	 * lacks data. Otherwise only templates whose data has changed are executed, and errors are ignored until all data has
	 * arrived.
	 */
	readonly compat: boolean;
	/** Called when a template has failed and the runner continues. */
	readonly onError: (error: DiscoError) => void;
	/**
	 * Called after a pass in which all templates are rendered; `changed` says whether this pass changed a file. Resolves with an
	 * error if a command for all templates has failed. With `isSkipped`, that command must wait for the next change.
	 */
	readonly onRendered: (changed: boolean, isSkipped?: boolean) => Promise<DiscoError | undefined>;
	/** Called when a template has been waiting for data for a while. */
	readonly onWaiting: (template: Template, waits: readonly Waiting[]) => void;
	/** Called when a template's data has become too old, and with `stale` false when it is confirmed again. */
	readonly onStale: (template: Template, stale: boolean) => void;
	/** Whether the text of a template can be replaced (`reloaded`) after it has failed permanently. */
	readonly reloads: boolean;
	readonly onDebug: (message: string) => void;
	/** Deduplication of queries between several programs; undefined: this program sends all queries itself. */
	readonly sharing?: {
		/** Returns whether this program itself queries the data of the template at `position`. */
		leads(position: number): boolean;
		/** Publishes the data that a template was made from, if this program queries it. */
		publish(position: number, data: ReadonlyMap<string, unknown>): void;
	};
}

/** Data that a template is waiting for. */
export interface Waiting {
	readonly dependency: Dependency;
	/** Position of the first use as `SOURCE:LINE:COLUMN`, counted from 1; only the source if the position is not known. */
	readonly at: string;
}

/** The status of one template. */
export interface TemplateReport {
	readonly name: string;
	/**
	 * `failed`: it could not be rendered with the current data; the file still has its previous content. `stale`: its data is too
	 * old.
	 */
	readonly state: "waiting" | "rendered" | "failed" | "stale";
	readonly waits: readonly Waiting[];
	/** Ids of the data that it uses. */
	readonly dependencies: readonly string[];
	/** How often it was written, refused by its checks or limits, rolled back, and failed in another way. */
	readonly counts: Readonly<Counts>;
	/** Wall-clock time when its files last changed. */
	readonly changedAtMs: number | undefined;
	/** Id of the data whose change caused the last change of its files; undefined if that was the first one. */
	readonly cause: string | undefined;
	/** Returns the changed lines of its files, without those that may be secret; undefined if nothing was written. */
	readonly change: (() => string) | undefined;
	/** The error of the last attempt; undefined if it succeeded. */
	readonly error: DiscoError | undefined;
}

export interface Counts {
	rendered: number;
	refused: number;
	rolledBack: number;
	failed: number;
}

/** Why a runner ended. */
export type RunnerEnd =
	| { readonly kind: "done" | "stopped" }
	/** `expire` was called while data was missing. */
	| { readonly kind: "expired" }
	/** `reported`: the error was already passed to `onError`. */
	| { readonly kind: "failed"; readonly error: DiscoError; readonly reported: boolean };

export interface Runner {
	/** Runs until everything is rendered (`once`), a fatal error occurs, or `stop` is called. */
	run(): Promise<RunnerEnd>;
	/** Stores new data of the dependency with this id. */
	received(id: string, value: unknown): void;
	/** Executes every template again, because another program may now query their data (`sharing`). */
	refresh(): void;
	/** Reports whether the last read of the dependency succeeded. */
	confirmed(id: string, whether: boolean): void;
	/** Reports a dependency that will not be read again. */
	watchFailed(dependency: Dependency, error: DiscoError): void;
	/** Reports that the command for all templates has failed, so that it is retried. */
	execFailed(error: DiscoError): Promise<void>;
	/** Ends `run` with `expired`, because data has not arrived in time. */
	expire(): void;
	/** Returns the status of every template, in order. */
	report(): readonly TemplateReport[];
	/** Executes all templates again after their texts were replaced (hot reload), including those that had failed. */
	reloaded(): void;
	/** Ends `run` after the current pass. */
	stop(): void;
}
