import { showInvisible } from "../../text/index.ts";

/**
 * Escapes line breaks and control characters, so that an untrusted name cannot forge a table row or control the
 * terminal.
 */
export function oneLine(cell: string): string {
	return showInvisible(cell).replaceAll("\n", "\\n").replaceAll("\t", "\\t");
}
