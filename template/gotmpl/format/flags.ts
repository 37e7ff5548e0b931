/**
 * The flags, width and precision of a printf directive, which stand between the `%` and the verb (the final letter):
 * `%-8.2f`.
 */
export type Flags = {
	/** Minimum width in characters. */
	width: number | undefined;
	precision: number | undefined;
	/** `-`: pads on the right. */
	minus: boolean;
	/** `+`: always writes a sign. */
	plus: boolean;
	/** `#`: uses the verb's alternate form. */
	sharp: boolean;
	/** ` `: writes a space in place of a `+`. */
	space: boolean;
	/** `0`: pads with zeros instead of spaces. */
	zero: boolean;
	/** `%+v`: prints fields with their names. */
	plusV: boolean;
	/** `%#v`: prints Go syntax. */
	sharpV: boolean;
};

export function newFlags(): Flags {
	return {
		width: undefined,
		precision: undefined,
		minus: false,
		plus: false,
		sharp: false,
		space: false,
		zero: false,
		plusV: false,
		sharpV: false,
	};
}

/** The flags of a plain `%v`; frozen because they are shared. */
export const plainFlags: Readonly<Flags> = Object.freeze(newFlags());

/** Pads a string to the width, measured in characters. Padding on the left uses zeros if `padsWithZeros` is set. */
export function pad(text: string, flags: Readonly<Flags>, padsWithZeros = flags.zero): string {
	if (flags.width === undefined) return text;
	const missing = flags.width - characterCount(text);
	if (missing <= 0) return text;
	if (flags.minus) return text + " ".repeat(missing);
	return (padsWithZeros ? "0" : " ").repeat(missing) + text;
}

function characterCount(text: string): number {
	let count = 0;
	for (const _character of text) count++;
	return count;
}

/** Truncates a string to the precision, measured in characters. */
export function truncate(text: string, flags: Readonly<Flags>): string {
	if (flags.precision === undefined || text.length <= flags.precision) return text;
	return [...text].slice(0, flags.precision).join("");
}
