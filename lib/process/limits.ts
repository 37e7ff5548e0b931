import { readProcFile } from "./process-table.ts";

/**
 * Linux limits the size of each argument and each `NAME=VALUE` variable to 32 memory pages, including the final NUL.
 */
export const stringBytesMax = 128 * 1024;

/** Each argument and variable also needs a pointer. */
const pointerBytes = 8;
const linuxTotalBytesMax = 6 * 1024 * 1024;
const macosTotalBytesMax = 1024 * 1024;

/** Returns the space that the system needs for these arguments and variables. */
export function totalBytes(strings: readonly string[]): number {
	return strings.reduce((sum, text) => sum + Buffer.byteLength(text) + 1 + pointerBytes, 0);
}

/**
 * Returns the combined size limit for the arguments and variables of a new program. On Linux, it is a quarter of the
 * stack size limit, but at least 128 KiB and at most 6 MiB.
 */
export function totalBytesMax(): number {
	if (process.platform === "darwin") return macosTotalBytesMax;
	if (process.platform !== "linux") return Number.POSITIVE_INFINITY;

	const stackBytes = /^Max stack size\s+(\d+)/m.exec(readProcFile("self", "limits"))?.[1];
	if (stackBytes === undefined) return linuxTotalBytesMax;
	return Math.max(stringBytesMax, Math.min(linuxTotalBytesMax, Number(stackBytes) / 4));
}
