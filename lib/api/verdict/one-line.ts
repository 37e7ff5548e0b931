import { showInvisible } from "../../text/index.ts";

/** Escapes line breaks and control characters, because other people choose the names, and a name must not forge a row or control the terminal. */
export function oneLine(cell: string): string {
	return showInvisible(cell).replaceAll("\n", "\\n").replaceAll("\t", "\\t");
}
