import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { RuntimeCertificates } from "../../haproxy/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import { certificateEntries, nameInFilter } from "./certificate-entries.ts";
import type { ProxyFiles } from "./files.ts";

/** Certificates in one pass, so that a thousand new ones do not delay changes of servers. */
const certificatesPerPass = 20;

/** Keeps the certificates of a running HAProxy equal to the wanted ones. Its maps have the filters of the `crt-list` as keys. */
export class CertificateSync {
	readonly #files: ProxyFiles;
	readonly #log: Logger;
	readonly #list: RuntimeCertificates;
	/** The certificates that the running process has, and those that the next one reads from disk. */
	#sent = new Map<string, HostCertificate>();
	#atStart: ReadonlyMap<string, HostCertificate> = new Map();
	#mayHaveStarted = false;
	readonly #refusals = new Map<string, string>();

	constructor(files: ProxyFiles, tell: (command: string) => Promise<string>, log: Logger) {
		this.#files = files;
		this.#log = log;
		this.#list = new RuntimeCertificates(files.paths.certificateList, tell);
	}

	/** Called whenever the first process may start. It can read the files in any state since the first call. */
	beforeStart(): void {
		if (!this.#mayHaveStarted) this.beforeReload();
		this.#mayHaveStarted = true;
	}

	beforeReload(): void {
		this.#atStart = new Map(this.#files.written);
	}

	/** The previous process continues, so the next `read` must not assume that it has the files on disk. */
	reloadFailed(): void {
		this.#atStart = new Map();
	}

	/** Finds out which certificates the running process has. Errors: those of the Runtime API. */
	async read(): Promise<void> {
		const files = this.#files;
		await this.#list.read();

		// A file that was replaced after the process had started may have been read in either state.
		const isCertain = ([filter, certificate]: [string, HostCertificate]) =>
			this.#list.files.has(files.certificateFile(filter)) && files.written.get(filter) === certificate;
		this.#sent = new Map([...this.#atStart].filter(isCertain));
		this.#atStart = new Map();

		// A reload between two commands makes HAProxy refuse a certificate that the new process has read from disk.
		for (const filter of this.#sent.keys()) this.#refusals.delete(filter);
	}

	/** Returns whether all were sent. Errors: those of the Runtime API. */
	async send(byHost: ReadonlyMap<string, HostCertificate>): Promise<boolean> {
		const { entries } = certificateEntries(byHost);
		let count = 0;
		for (const [filter, certificate] of entries) {
			if (this.#sent.get(filter) === certificate) continue;
			if (count++ === certificatesPerPass) return false;
			await this.#sendOne(filter, certificate);
		}

		for (const filter of new Set([...this.#sent.keys(), ...this.#list.files.values()])) {
			if (entries.has(filter)) continue;
			const file = this.#files.certificateFile(filter);
			if (this.#list.files.has(file)) await this.#list.delete(file);
			if (!this.#list.files.has(file)) {
				this.#sent.delete(filter);
				this.#refusals.delete(filter);
				continue;
			}

			// An entry that HAProxy keeps hides the one that has replaced it, so it must be renewed, too.
			const name = nameInFilter(filter);
			const successor = byHost.get(name) ?? [...entries].find(([each]) => nameInFilter(each) === name)?.[1];
			if (successor !== undefined && this.#sent.get(filter) !== successor) await this.#sendOne(filter, successor);
		}
		return true;
	}

	async #sendOne(filter: string, certificate: HostCertificate): Promise<void> {
		try {
			await this.#list.set(this.#files.certificateFile(filter), filter, certificate.pem);
			this.#refusals.delete(filter);
		} catch (error) {
			if (errorCode(error) !== "HAPROXY_REFUSED") throw error;
			this.#refusals.set(filter, `HAProxy ${errorMessage(error)}`);
			this.#log.warn(`certificate of ${nameInFilter(filter)}: HAProxy ${errorMessage(error)}`);
		}
		this.#sent.set(filter, certificate);
	}

	/** Returns why HAProxy does not have the certificate with this filter. */
	refusal(filter: string): string | undefined {
		return this.#refusals.get(filter);
	}
}
