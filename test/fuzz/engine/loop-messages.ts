/** Size of the numbers at the start of the shared memory. */
export const headerBytes = 12;

export interface LoopData {
	readonly seed: number;
	/** Passes that take longer than this are reported. */
	readonly waitMs: number;
	readonly corpus: readonly Uint8Array[];
	/** Findings that are already known, so that they are not reported again. */
	readonly known: readonly string[];
	/** The module with the uninstrumented target. */
	readonly plain: string;
	/**
	 * Holds the number of inputs so far, the current input's size and the number of parser calls (32 bits each), followed
	 * by the current input. The main thread reads it if the loop hangs.
	 */
	readonly shared: SharedArrayBuffer;
}

export interface Finding {
	/** The same for all inputs that show the same bug. */
	readonly key: string;
	readonly text: string;
	readonly input: Uint8Array;
}

export type LoopMessage =
	/** The samples and the saved inputs have been tried, and random inputs follow. */
	| { readonly kind: "ready" }
	| { readonly kind: "progress"; readonly inputs: number; readonly edges: number; readonly corpus: number }
	| { readonly kind: "finding"; readonly finding: Finding }
	/** An input that reached a new branch. */
	| { readonly kind: "new"; readonly input: Uint8Array };
