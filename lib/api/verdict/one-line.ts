import { showInvisible } from "../../text/index.ts";

/**
 * Escapes line breaks and control characters, so that an untrusted name cannot forge a table row or control the
 * terminal.
 */
export function oneLine(text: string): string {
	return showInvisible(text).replaceAll("\n", "\\n").replaceAll("\t", "\\t");
}
