import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { RuntimeCertificates } from "../../template/haproxy/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import { certificateEntries, nameInFilter } from "./certificate-entries.ts";
import type { ProxyFiles } from "./files.ts";

/** The most certificates that one call of `send` uploads, so that a thousand new ones do not delay server changes. */
const certificatesPerPass = 20;

/**
 * Keeps the certificates of a running HAProxy up to date through its Runtime API. Certificates are identified by their
 * filter in HAProxy's `crt-list`, which is a host, or a wildcard with its exceptions.
 */
export class CertificateSync {
	readonly #files: ProxyFiles;
	readonly #log: Logger;
	readonly #list: RuntimeCertificates;
	/** The certificates that the running process has loaded or rejected, and that therefore need not be sent again. */
	#sent = new Map<string, HostCertificate>();
	/** The certificates that were on disk when the latest process was about to start, unless they were replaced in it. */
	#onDiskAtStart = new Map<string, HostCertificate>();
	#mayHaveStarted = false;
	/** Why HAProxy rejected a certificate, by filter. */
	readonly #rejections = new Map<string, string>();

	constructor(files: ProxyFiles, sendCommand: (command: string) => Promise<string>, log: Logger) {
		this.#files = files;
		this.#log = log;
		this.#list = new RuntimeCertificates(files.paths.certificateList, sendCommand);
	}

	/**
	 * Called whenever the first process may be about to start. Only the first call records the files on disk, because the
	 * process may read them at any time after that.
	 */
	beforeStart(): void {
		if (!this.#mayHaveStarted) this.beforeReload();
		this.#mayHaveStarted = true;
	}

	/** Records which certificates are on disk, where the new process will read them. */
	beforeReload(): void {
		this.#onDiskAtStart = new Map(this.#files.written);
	}

	/**
	 * Called after a failed reload. The previous process keeps running, so the next `read` must not assume that it has
	 * loaded the files on disk.
	 */
	reloadFailed(): void {
		this.#onDiskAtStart = new Map();
	}

	/** Finds out which certificates the running process has. Throws the Runtime API's errors. */
	async read(): Promise<void> {
		const files = this.#files;
		await this.#list.read();

		// If a file was replaced after the process started, the process may have read either version, so that certificate
		// must be sent again.
		const isCertain = ([filter, certificate]: [string, HostCertificate]) =>
			this.#list.files.has(files.certificateFile(filter)) && files.written.get(filter) === certificate;
		this.#sent = new Map([...this.#onDiskAtStart].filter(isCertain));

		// A reload between two commands can make HAProxy reject a certificate that the new process has already read from
		// disk. Such a rejection no longer applies.
		for (const filter of this.#sent.keys()) this.#rejections.delete(filter);
	}

	/**
	 * Sends the changed certificates, and deletes obsolete ones. Returns false if it stopped at `certificatesPerPass` and
	 * must be called again. Throws the Runtime API's errors.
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
				this.#rejections.delete(filter);
				continue;
			}

			// HAProxy has kept the obsolete entry, as it does for its default certificate. That entry shadows its
			// replacement, so it must get the new certificate too.
			const name = nameInFilter(filter);
			const successor = byHost.get(name) ?? [...entries].find(([each]) => nameInFilter(each) === name)?.[1];
			if (successor !== undefined && this.#sent.get(filter) !== successor) await this.#sendOne(filter, successor);
		}

		return true;
	}

	async #sendOne(filter: string, certificate: HostCertificate): Promise<void> {
		if (this.#onDiskAtStart.get(filter) !== certificate) this.#onDiskAtStart.delete(filter);

		try {
			await this.#list.set(this.#files.certificateFile(filter), filter, certificate.pem);
			this.#rejections.delete(filter);
		} catch (error) {
			if (errorCode(error) !== "HAPROXY_REFUSED") throw error;
			this.#rejections.set(filter, `HAProxy ${errorMessage(error)}`);
			this.#log.warn(`certificate of ${nameInFilter(filter)}: HAProxy ${errorMessage(error)}`);
		}
		this.#sent.set(filter, certificate);
	}

	/** Returns why HAProxy rejected the certificate for this filter, if it did. */
	rejection(filter: string): string | undefined {
		return this.#rejections.get(filter);
	}
}
