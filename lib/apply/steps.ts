import type { Clock } from "../env/index.ts";
import type { DiscoError } from "../errors.ts";
import type { AttemptRecord } from "../process/attempts.ts";

/** What can be seen of a program: it has its files, has something else, or is down. */
export type Observation = "current" | "differs" | "down" | "unknown";

/** Why a version is being loaded. A repair is a precaution if nothing was seen to be wrong, as at the start. */
export type Purpose =
	| { readonly kind: "change" }
	| { readonly kind: "rollback"; readonly cause: Failure }
	| { readonly kind: "repair"; readonly isDown: boolean; readonly isPrecaution?: boolean };

export interface Failure {
	readonly step: "write" | "load" | "verify";
	readonly error: DiscoError;
	/** `unknown` means that the command may have worked, and `unstarted` that the step has had no effect. */
	readonly outcome: "failed" | "unknown" | "unstarted";
}

/** How a tool gives one program a version of its files or variables. The three steps throw a DiscoError. */
export interface Steps<Version> {
	isSame(one: Version, other: Version): boolean;
	/** Puts the version's files in place, unless they are there. A failure must leave the program unaffected. */
	write?(version: Version): Promise<void>;
	/** Runs the command, or restarts the program. */
	load(version: Version, purpose: Purpose): Promise<void>;
	/** Checks that the program works. `good` is the last version that did. */
	verify?(version: Version, purpose: Purpose, good: Version | undefined): Promise<void>;
	observe?(): Observation;

	/** Returns the version to go back to, or undefined if the failed one stays. */
	fallbackFor?(failed: Version, failure: Failure, good: Version | undefined): Version | undefined;
	/** Returns whether the version cannot have broken the program for its fallback too, as with a list of instances. */
	isBlameless?(failed: Version, failure: Failure): boolean;
	/** Returns whether a fallback has left the program nothing to load, so that its success proves nothing. */
	isEmpty?(fallback: Version): boolean;
	/** Returns whether only another version can end this failure of `write`. Other ones are retried without an end. */
	isRefusal?(error: DiscoError): boolean;
	/** Returns the file that counts the attempts with this version across restarts of the tool. */
	recordFor?(version: Version): (AttemptRecord & { readonly path: string }) | undefined;

	/** Called when all steps have succeeded. */
	onApplied?(version: Version, purpose: Purpose): Promise<void>;
	onFailure(failure: Failure, purpose: Purpose): void;
	/** Called when a version stays despite its failure, because its fallback has failed too. */
	onPutBack?(version: Version): Promise<void>;
	/** Called when a command has had its last attempt. */
	onGiveUp?(failure: Failure): void;
}

export interface ApplierSettings<Version> {
	/** Names the command in messages. */
	readonly name: string;
	readonly clock: Clock;
	/** Whether a command that has failed runs again (`-command-retry`). */
	readonly retries: boolean;
	/** Whether nothing at all is tried again (`-once`). */
	readonly once: boolean;
	/** Called when a pause is over, so that `isDue` has become true. */
	readonly onDue: () => void;
	/** What an earlier run has left on the disk, and whether the program can be assumed to have it. */
	readonly inherited?: { readonly version: Version; readonly isLoaded: boolean };
}

/** Says why the program may lack the wanted version. */
export interface Problem {
	readonly error: DiscoError;
	/** Whether no further attempt is planned. */
	readonly isFinal: boolean;
}
