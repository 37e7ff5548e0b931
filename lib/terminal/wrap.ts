export { wrapText, wrapWithLabel } from "../text/wrap.ts";

const widthDefault = 80;

/** Returns the width of the terminal (at least 40), or 80 if the output is not a terminal. */
export function outputWidth(io: { readonly columns?: number | undefined }): number {
	return Math.max(40, io.columns ?? widthDefault);
}
