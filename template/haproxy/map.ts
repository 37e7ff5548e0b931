import { DiscoError } from "../../lib/errors.ts";

/** Sends a command to HAProxy and returns the trimmed reply. */
export type SendCommand = (command: string) => Promise<string>;

/** A map in the running HAProxy. Its keys and values must not contain spaces, semicolons or backslashes. */
export class RuntimeMap {
	readonly #name: string;
	readonly #send: SendCommand;
	#entries = new Map<string, string>();

	/** `name` is the path of the map's file, exactly as it appears in HAProxy's configuration. */
	constructor(name: string, send: SendCommand) {
		this.#name = escapeSocketWord(name);
		this.#send = send;
	}

	get entries(): ReadonlyMap<string, string> {
		return this.#entries;
	}

	/** Returns the entries of `desired` that are missing from HAProxy or have a different value there. */
	changedEntries(desired: ReadonlyMap<string, string>): [key: string, value: string][] {
		const found: [string, string][] = [];
		desired.forEach((value, key) => {
			if (this.#entries.get(key) !== value) found.push([key, value]);
		});
		return found;
	}

	/** Reads the entries from HAProxy. Error: `HAPROXY_REFUSED`. */
	async read(): Promise<void> {
		const command = `show map ${this.#name}`;
		const entries = new Map<string, string>();
		for (const line of (await this.#send(command)).split("\n")) {
			if (line === "") continue;
			// Each line has the form `ADDRESS KEY VALUE`, where ADDRESS is HAProxy's internal pointer to the entry.
			const [, key, value = ""] = /^0x[0-9a-f]+ (\S+) (.*)$/.exec(line) ?? [];
			if (key === undefined) throw commandRefusedError(command, line);
			entries.set(key, value);
		}

		this.#entries = entries;
	}

	/** Adds or updates an entry. Error: `HAPROXY_REFUSED`. */
	async set(key: string, value: string): Promise<void> {
		await this.#change(`${this.#entries.has(key) ? "set" : "add"} map ${this.#name} ${key} ${value}`);
		this.#entries.set(key, value);
	}

	/** Deletes an entry. Error: `HAPROXY_REFUSED`. */
	async delete(key: string): Promise<void> {
		await this.#change(`del map ${this.#name} ${key}`);
		this.#entries.delete(key);
	}

	async #change(command: string): Promise<void> {
		const reply = await this.#send(command);
		if (reply !== "") throw commandRefusedError(command, reply);
	}
}

/**
 * Returns the contents of a map file. Longer keys come first, because some HAProxy versions use the first prefix that
 * matches instead of the longest.
 */
export function mapText(entries: ReadonlyMap<string, string>): string {
	return [...entries]
		.sort(([a], [b]) => b.length - a.length || (a < b ? -1 : 1))
		.map(([key, value]) => `${key} ${value}\n`)
		.join("");
}

/** Escapes a word for the Runtime API, which splits at whitespace, and ends a command at `;` and `<<`. */
export function escapeSocketWord(word: string): string {
	return word.replace(/[\\\s;<]/g, "\\$&");
}

/**
 * Returns the error for a command that HAProxy rejected. Only the command's first line is quoted, because the rest may
 * be a private key.
 */
export function commandRefusedError(command: string, reply: string): DiscoError {
	return new DiscoError("HAPROXY_REFUSED", `refused "${command.split("\n")[0]}": ${reply.replaceAll("\n", " ")}`);
}
