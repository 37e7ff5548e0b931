import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Dependency } from "../dependencies/index.ts";
import type { FunctionContext } from "../functions/index.ts";
import type { GoValue, Reads } from "../gotmpl/index.ts";
import type { Lookup, Rendering } from "../runner/index.ts";

/**
 * The objects and settings that are needed to render a template, whether it is written in Go's language or in
 * Handlebars.
 */
export interface RenderingDependencies {
	readonly environment: Readonly<Record<string, string | undefined>>;
	readonly nowMs: () => number;
	/** The log for messages from templates. */
	readonly log: Logger;
	/** Returns the dependency on a backend's server lines. Absent if the configuration has no `haproxy` blocks. */
	readonly haproxyServers?: ((backend: string) => Dependency) | undefined;
	readonly routes?: FunctionContext["routes"];
	/**
	 * If set, a partial that fails or is waiting for data does not fail or delay the template that includes it. A
	 * balancer sets this, because it uses a fallback for such partials.
	 */
	readonly isolatesPartials?: boolean;
	/** If set, functions must not write files. */
	readonly dry?: boolean;
	/** Whether to behave like consul-template in cases where we are stricter by default. */
	readonly compat: boolean;
}

/** A position in a template's text. Lines and columns start at 1. */
export interface Place {
	readonly line: number;
	readonly column: number;
}

/** A position in a partial, as an offset in its text. */
interface PartialPlace {
	readonly offset: number;
	readonly source: { readonly path: string; readonly text: string };
}

/** Where a template calls a function. A plain number is an offset in the template's own source. */
type AnyPlace = Place | PartialPlace | number;

/** The maximum number of warnings that are remembered in order to log each only once. */
const warnedMax = 10_000;

/**
 * Connects the functions of a template to the runner's data. It provides the data that has arrived, and records which
 * dependencies each execution uses, which of them are missing, and where they are used.
 */
export interface Recorder {
	/** Context for `createFunctions`. */
	readonly context: FunctionContext;
	/**
	 * Called before the template calls a function at `position`, so that the function's dependencies are attributed to
	 * that position.
	 */
	called(place: AnyPlace): void;
	/**
	 * Records which data a loop iteration reads, so that its output can be cached for as long as that data is unchanged.
	 */
	readonly reads: Omit<Reads, "isRead">;
	/** Runs one execution. Executions must not overlap. */
	render(lookup: Lookup, execute: () => string | Promise<string>): Promise<Rendering>;
}

/** Creates the recorder of a template. */
export function createRecorder(
	deps: RenderingDependencies,
	options: {
		/** The text of the template, to convert offsets to positions. */
		readonly text: string;
		readonly template?: FunctionContext["template"];
		readonly sandboxPath: string | undefined;
		readonly executeNamed: FunctionContext["execute"];
	},
): Recorder {
	let lookup: Lookup = () => undefined;
	/**
	 * The dependencies of this execution and the previous one, by ID. The map is reused instead of rebuilt, because most
	 * executions have the same dependencies as the previous one.
	 */
	const uses = new Map<string, Use>();
	let execution = 0;
	let used: Dependency[] = [];
	let missing = new Map<string, Dependency>();
	let scratch = new Map<string, GoValue>();
	let lastCall: AnyPlace = 0;
	let recordedReads: RecordedRead[] | undefined;
	const warned = new BoundedMap<string, true>({ entriesMax: warnedMax });

	// Returns the value of a dependency, or undefined if it has not arrived, and records that this execution uses it.
	function data(dependency: Dependency): unknown {
		const { id } = dependency;
		const use = uses.get(id);
		if (use?.execution !== execution) {
			used.push(dependency);
			if (use === undefined) uses.set(id, { execution, place: lastCall });
			else {
				use.execution = execution;
				use.place = lastCall;
			}
		}

		const received = lookup(dependency);
		if (received === undefined) missing.set(id, dependency);
		recordedReads?.push({ dependency, place: lastCall, received: received !== undefined, value: received?.value });
		return received?.value;
	}

	// Runs a partial and returns its text, or the reason why it has none. The partial's errors and missing data do not
	// affect the including template.
	function isolated(run: () => string): ReturnType<NonNullable<FunctionContext["isolated"]>> {
		const outer = missing;
		missing = new Map(outer);
		const firstMissingId = () => [...missing.keys()].find((id) => !outer.has(id));

		try {
			const text = run();
			return firstMissingId() === undefined ? { text } : { reason: `it is waiting for ${firstMissingId()}` };
		} catch (error) {
			return { reason: firstMissingId() === undefined ? errorMessage(error) : `it is waiting for ${firstMissingId()}` };
		} finally {
			missing = outer;
		}
	}

	return {
		called(place) {
			lastCall = place;
		},
		context: {
			environment: deps.environment,
			nowMs: deps.nowMs,
			haproxyServers: deps.haproxyServers,
			routes: deps.routes,
			template: options.template,
			sandboxPath: options.sandboxPath,
			sandboxesEffects: !deps.compat,
			compat: deps.compat,
			dry: deps.dry === true,
			warnOnce(text) {
				if (warned.has(text)) return;
				warned.set(text, true);
				deps.log.warn(text);
			},
			dataInUse: (dependency) => (uses.get(dependency.id)?.execution === execution ? data(dependency) : undefined),
			// A write to Vault that has not returned yet does not count as missing data here.
			hasMissingData: () => [...missing.values()].some(({ vault }) => vault?.data === undefined),
			// Checks whether the text appears as a string literal in the template's source.
			isWritten: (text) => options.text.includes(`"${text}"`) || options.text.includes(`\`${text}\``),
			execute(name, given) {
				try {
					return options.executeNamed(name, given);
				} finally {
					// The other template may call any function, so the loop iteration that executed it must not be cached.
					recordedReads = undefined;
				}
			},
			isolated: deps.isolatesPartials === true ? isolated : undefined,
			scratch: () => scratch,
			data,
		},
		reads: {
			isUnrecorded: (name) => name === "tryTemplate",
			begin() {
				recordedReads = [];
			},
			end() {
				const all = recordedReads;
				recordedReads = undefined;
				return all?.every(({ received }) => received) === true ? all : undefined;
			},
			same(reads) {
				for (const { dependency, place, value } of reads as readonly RecordedRead[]) {
					lastCall = place;
					if (data(dependency) !== value) return false;
				}
				return true;
			},
		},
		async render(currentLookup, execute) {
			lookup = currentLookup;
			execution++;
			used = [];
			missing = new Map();
			scratch = new Map();
			recordedReads = undefined;

			const result = await tryExecute(execute);
			// Forget the dependencies that this execution no longer used.
			if (uses.size > used.length) for (const [id, use] of uses) if (use.execution !== execution) uses.delete(id);

			return {
				used,
				missing: [...missing.values()],
				result,
				placeOf(id) {
					const place = uses.get(id)?.place;
					if (typeof place === "number") return placeAt(options.text, place);
					return place !== undefined && "source" in place ? placeAt(place.source.text, place.offset) : place;
				},
				sourceOf(id) {
					const place = uses.get(id)?.place;
					return typeof place === "object" && "source" in place ? place.source.path : undefined;
				},
			};
		},
	};
}

/** The number of the last execution that used a dependency, and the position of its first use in that execution. */
interface Use {
	execution: number;
	place: AnyPlace;
}

/** One read of a dependency. */
interface RecordedRead {
	readonly dependency: Dependency;
	readonly place: AnyPlace;
	/** Whether the dependency's data had arrived. */
	readonly received: boolean;
	readonly value: unknown;
}

function placeAt(text: string, offset: number): Place {
	const before = text.slice(0, offset);
	return { line: before.split("\n").length, column: offset - before.lastIndexOf("\n") };
}

async function tryExecute(execute: () => string | Promise<string>): Promise<Rendering["result"]> {
	try {
		return { text: await execute() };
	} catch (thrown) {
		return { failed: thrown instanceof Error ? thrown : new Error(String(thrown)) };
	}
}
