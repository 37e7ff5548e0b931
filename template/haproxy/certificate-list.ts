import { DiscoError } from "../../lib/errors.ts";
import { commandRefusedError, escapeSocketWord, type SendCommand } from "./map.ts";

/**
 * Manages the certificates in one `crt-list` of the running HAProxy. HAProxy identifies each certificate by its file
 * path, but does not watch the file, so every change must also be sent through the Runtime API.
 */
export class RuntimeCertificates {
	readonly #list: string;
	readonly #send: SendCommand;
	#files = new Map<string, string>();

	constructor(list: string, send: SendCommand) {
		this.#list = escapeSocketWord(list);
		this.#send = send;
	}

	/** The host names that each file is used for. */
	get files(): ReadonlyMap<string, string> {
		return this.#files;
	}

	/** Reads the list of files from HAProxy. Error: `HAPROXY_REFUSED`. */
	async read(): Promise<void> {
		const command = `show ssl crt-list ${this.#list}`;
		const reply = await this.#send(command);
		if (!reply.startsWith("# ")) throw commandRefusedError(command, reply);

		const lines = reply.split("\n").slice(1);
		this.#files = new Map(lines.map((line) => [line.replace(/ .*/, ""), line.replace(/^\S* */, "").trim()]));
	}

	/** Adds or replaces the certificate for a host. `pem` must not contain empty lines. Error: `HAPROXY_REFUSED`. */
	async set(file: string, host: string, pem: string): Promise<void> {
		const name = escapeSocketWord(file);
		const creationReply = this.#files.has(file)
			? ""
			: await this.#sendExpecting(`new ssl cert ${name}`, /^New empty|already exists/);
		// HAProxy may have been reloaded with this file since we read the list. Read the list again, because HAProxy would
		// accept a duplicate entry.
		if (creationReply.includes("already exists")) await this.read();

		const isListed = this.#files.has(file);
		try {
			await this.#beginTransaction(`set ssl cert ${name} <<\n${pem.trim()}\n`);
			await this.#sendExpecting(`commit ssl cert ${name}`, /Success!$/);
		} catch (error) {
			// HAProxy allows only one transaction at a time, so leaving this one open would block updates to all other
			// certificates.
			await this.#send(`abort ssl cert ${name}`);
			throw error;
		}

		if (!isListed) await this.#sendExpecting(`add ssl crt-list ${this.#list} <<\n${file} ${host}\n`, /Success!$/);
		this.#files.set(file, host);
	}

	/**
	 * Deletes a certificate. HAProxy 2.6 does not allow deleting the first certificate of a list (its default
	 * certificate), so that one stays in `files` until the next reload. Error: `HAPROXY_REFUSED`.
	 */
	async delete(file: string): Promise<void> {
		const name = escapeSocketWord(file);
		const remove = (entry: string, success: RegExp) =>
			this.#sendExpecting(`del ssl crt-list ${this.#list} ${escapeSocketWord(entry)}`, success);
		let replies = await remove(file, /deleted|default certificate|several entries/);

		// If HAProxy was reloaded in the middle of `set`, the file is listed twice. Each entry must then be deleted as
		// `FILE:LINE`.
		if (replies.includes("several entries")) {
			const words = (await this.#sendExpecting(`show ssl crt-list -n ${this.#list}`, /^# /)).split(/\s/);
			for (const entry of words.filter((word) => word.startsWith(`${file}:`)))
				replies += await remove(entry, /deleted|default certificate/);
		}

		if (replies.includes("default certificate")) return;
		this.#files.delete(file);
		await this.#sendExpecting(`del ssl cert ${name}`, /deleted/);
	}

	/**
	 * Begins a certificate transaction. HAProxy allows only one at a time, so this first aborts any transaction for
	 * another file, which can be left open if its `abort` command was lost.
	 */
	async #beginTransaction(command: string): Promise<void> {
		const success = /^Transaction (?:created|updated)/;
		const reply = await this.#send(command);
		if (success.test(reply)) return;

		const other = /ongoing transaction is about '(.+?)' but/.exec(reply)?.[1];
		if (other === undefined) throw commandRefusedError(command, reply);
		await this.#send(`abort ssl cert ${escapeSocketWord(other)}`);
		await this.#sendExpecting(command, success);
	}

	/** Sends a command and returns its reply. Throws unless the reply matches `success`. */
	async #sendExpecting(command: string, success: RegExp): Promise<string> {
		const reply = await this.#send(command);
		if (success.test(reply)) return reply;

		// `commit` and `add` report their progress on one line and their outcome on the next. A reply with only the
		// progress line means that the connection was closed early, not that the command was rejected.
		const isCutOff = /^(?:Committing|Inserting) [^\n]*$/.test(reply) && !reply.includes("Failed");
		if (!isCutOff) throw commandRefusedError(command, reply);
		const message = `"${command.split("\n")[0]}" failed: the reply was cut off`;
		throw new DiscoError("HAPROXY_UNREACHABLE", message, { retryable: true });
	}
}
