import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { RuntimeCertificates } from "../../haproxy/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import { certificateEntries, nameInFilter } from "./certificate-entries.ts";
import type { ProxyFiles } from "./files.ts";

/** Limits the certificates per pass, so that a thousand new ones do not delay server changes. */
const certificatesPerPass = 20;

/**
 * Keeps the certificates of a running HAProxy in sync with the wanted ones. Its maps are keyed by `crt-list` filter.
 */
export class CertificateSync {
	readonly #files: ProxyFiles;
	readonly #log: Logger;
	readonly #list: RuntimeCertificates;
	/** The certificates that the running process has. */
	#sent = new Map<string, HostCertificate>();
	/** The certificates that the next process will read from disk. */
	#atStart: ReadonlyMap<string, HostCertificate> = new Map();
	#mayHaveStarted = false;
	readonly #refusals = new Map<string, string>();

	constructor(files: ProxyFiles, tell: (command: string) => Promise<string>, log: Logger) {
		this.#files = files;
		this.#log = log;
		this.#list = new RuntimeCertificates(files.paths.certificateList, tell);
	}

	/**
	 * Called whenever the first process may be about to start. That process may read the files at any time after the
	 * first call.
	 */
	beforeStart(): void {
		if (!this.#mayHaveStarted) this.beforeReload();
		this.#mayHaveStarted = true;
	}

	beforeReload(): void {
		this.#atStart = new Map(this.#files.written);
	}

	/**
	 * Called after a failed reload. The previous process keeps running, so the next `read` must not assume that it has
	 * loaded the files on disk.
	 */
	reloadFailed(): void {
		this.#atStart = new Map();
	}

	/** Finds out which certificates the running process has. Errors: those of the Runtime API. */
	async read(): Promise<void> {
		const files = this.#files;
		await this.#list.read();

		// If a file was replaced after the process started, the process may have read either version.
		const isCertain = ([filter, certificate]: [string, HostCertificate]) =>
			this.#list.files.has(files.certificateFile(filter)) && files.written.get(filter) === certificate;
		this.#sent = new Map([...this.#atStart].filter(isCertain));
		this.#atStart = new Map();

		// A reload between two commands can make HAProxy reject a certificate that the new process has already read from
		// disk.
		for (const filter of this.#sent.keys()) this.#refusals.delete(filter);
	}

	/**
	 * Sends the changed certificates, and deletes obsolete ones. Returns whether all were sent. Errors: those of the
	 * Runtime API.
	 */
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

			// An entry that HAProxy does not delete shadows its replacement, so it must get the new certificate, too.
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

	/** Returns why HAProxy rejected the certificate for this filter, if it did. */
	refusal(filter: string): string | undefined {
		return this.#refusals.get(filter);
	}
}
