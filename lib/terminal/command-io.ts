import { type Encodable, encodeJson } from "../json/index.ts";

/** The streams and environment that a command uses. They are injected, so that tests can replace them. */
export interface CommandIo {
	readonly stdout: (text: string | Uint8Array) => void;
	readonly stderr: (text: string) => void;
	/** Returns everything on standard input. Fails with `STDIN_TOO_LARGE` above the limit (default: 64 MiB). */
	readonly stdin: (maxBytes?: number) => Promise<Buffer>;
	/** Asks for a line without showing what is typed. Returns undefined if standard input is not a terminal. */
	readonly askHidden?: (prompt: string) => Promise<string | undefined>;
	readonly env: Readonly<Record<string, string | undefined>>;
	/** Width of the terminal, or undefined if standard output is not a terminal. */
	readonly columns?: number | undefined;
	/** Height of the terminal. */
	readonly rows?: number | undefined;
	/** How long a command waits for the agent to open its port (default: 0). */
	readonly startWaitMs?: number;
}

/** Formats an API value as indented JSON, for `-format=json`. */
export function jsonText(value: unknown): string {
	return `${encodeJson(value as Encodable, true)}\n`;
}
