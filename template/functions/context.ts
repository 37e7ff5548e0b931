import type { Dependency } from "../dependencies/index.ts";
import type { GoFunction, GoValue } from "../gotmpl/index.ts";

/** The environment of a template's functions. `data`, `scratch` and `execute` belong to the current pass. */
export interface FunctionContext {
	/**
	 * Returns the data of a dependency and records it as used. If the data has not arrived, records it as missing and returns
	 * undefined.
	 */
	readonly data: (dependency: Dependency) => unknown;
	/** The program's environment variables and those with the agent's address (FUNCTIONS.md `env`). */
	readonly environment: Readonly<Record<string, string | undefined>>;
	/**
	 * Returns the dependency for the server lines of a HAProxy backend; absent if the configuration has no `haproxy` blocks.
	 * Error: `HAPROXY_BACKEND_UNKNOWN`.
	 */
	readonly haproxyServers?: ((backend: string) => Dependency) | undefined;
	/** Returns the balancer's functions; absent if the configuration has no `routes` block. */
	readonly routes?: ((data: FunctionContext["data"]) => FunctionFamily) | undefined;
	/** The text of the template with its partials, and the file that it fills. */
	readonly template?: { readonly text: string; readonly destination: string } | undefined;
	/** Returns the wall-clock time. */
	readonly nowMs: () => number;
	/** Returns the store of `scratch`, which is empty at the start of a pass. */
	readonly scratch: () => Map<string, GoValue>;
	/** Executes a template that the text defines. */
	readonly execute: (name: string, data: GoValue) => string;
	/** Runs a part whose errors and missing data must not stop the pass. Absent unless a balancer replaces such parts. */
	readonly isolated?: ((run: () => string) => { readonly text: string } | { readonly reason: string }) | undefined;
	/** The folder below which `file` can read; undefined: everywhere. */
	readonly sandboxPath: string | undefined;
	/** Logs a warning, but the same text only once. */
	readonly warnOnce: (text: string) => void;
	/** Returns the data of a dependency that this pass has already used; undefined for others. */
	readonly dataInUse: (dependency: Dependency) => unknown;
	/** Returns whether this pass has read data that has not arrived, so that arguments made from it are incomplete. */
	readonly lacksReads?: () => boolean;
	/** Returns whether the template contains this text in quotes, so that it comes from the author and not from data. */
	readonly isWritten: (text: string) => boolean;
	/** Functions must not write files. */
	readonly dry?: boolean;
	/** Make functions behave like consul-template's where our default is better. */
	readonly compat: boolean;
	/**
	 * Apply the sandbox to functions with side effects: `writeToFile` can write only below it, and `plugin` cannot run anything.
	 * consul-template does not have these limits.
	 */
	readonly sandboxesEffects: boolean;
}

/** A group of functions by name. */
export type FunctionFamily = Readonly<Record<string, GoFunction>>;
