import type { Disk } from "./disk.ts";

/** A worker's certificates, and the Runtime API commands that manage them. */
export class CertificateStore {
	readonly #listPath: string;
	/** The content of each file that HAProxy knows. It is empty until the first commit. */
	readonly #store = new Map<string, string>();
	#list: { readonly file: string; readonly filter: string }[] = [];
	/** HAProxy has one transaction for all files. */
	#transaction: { readonly file: string; readonly pem: string } | undefined;

	constructor(listPath: string, certificates: Disk["certificates"]) {
		this.#listPath = listPath;
		for (const [file, { filter, pem }] of certificates) {
			this.#store.set(file, pem.trim());
			this.#list.push({ file, filter });
		}
	}

	/** The certificate that a client gets for each filter. */
	get served(): ReadonlyMap<string, string | undefined> {
		return new Map(this.#list.map(({ file, filter }) => [filter, this.#store.get(file)]));
	}

	/** Returns the reply without its final empty line. */
	execute(command: string): string {
		const [line = "", payload = ""] = command.split(" <<\n");
		const [verb, , kind, name = "", entry = ""] = line.split(" ");

		switch (`${verb} ${kind}`) {
			case "show crt-list":
				return [`# ${this.#listPath}`, ...this.#list.map(({ file, filter }) => `${file} ${filter}`)].join("\n");
			case "new cert":
				if (this.#store.has(name)) return `Certificate '${name}' already exists!`;
				this.#store.set(name, "");
				return `New empty certificate store '${name}'!`;
			case "set cert":
				return this.#set(name, payload.trim());
			case "commit cert":
			case "abort cert":
				return this.#endTransaction(name, verb === "commit");
			case "add crt-list":
				return this.#addEntry(payload.trim());
			case "del crt-list":
				return this.#deleteEntry(entry);
			case "del cert":
				return this.#delete(name);
			default:
				throw new Error(`the model lacks the command "${line}"`);
		}
	}

	#set(file: string, pem: string): string {
		const open = this.#transaction?.file;
		if (open !== undefined && open !== file)
			return `The ongoing transaction is about '${open}' but you are trying to set '${file}'`;
		if (!this.#store.has(file)) return "Can't replace a certificate which is not referenced by the configuration!";

		this.#transaction = { file, pem };
		return `Transaction ${open === undefined ? "created" : "updated"} for certificate ${file}!`;
	}

	#endTransaction(file: string, commits: boolean): string {
		const open = this.#transaction;
		if (open === undefined) return commits ? "No ongoing transaction! !" : "No ongoing transaction!";
		if (open.file !== file)
			return `The ongoing transaction is about '${open.file}' but you are trying to ${commits ? "set" : "abort a transaction for"} '${file}'`;

		this.#transaction = undefined;
		if (!commits) return `Transaction aborted for certificate '${file}'!`;
		this.#store.set(file, open.pem);
		return `Committing ${file}\nSuccess!`;
	}

	#addEntry(line: string): string {
		const [file = "", ...filter] = line.split(" ");
		if (!this.#store.has(file)) return `Can't edit the crt-list: certificate '${file}' does not exist!`;
		if (this.#store.get(file) === "") return `Can't edit the crt-list: certificate '${file}' is empty!`;

		this.#list.push({ file, filter: filter.join(" ") });
		return `Inserting certificate '${file}' in crt-list '${this.#listPath}'.\nSuccess!`;
	}

	#deleteEntry(file: string): string {
		if (!this.#store.has(file)) return `Can't delete the entry: certificate '${file}' does not exist!`;
		const at = this.#list.findIndex((entry) => entry.file === file);
		if (at < 0) return `Can't delete the entry: can't find the entry in crt-list '${this.#listPath}'`;

		this.#list.splice(at, 1);
		return `Entry '${file}' deleted in crtlist '${this.#listPath}'!`;
	}

	#delete(file: string): string {
		if (this.#transaction?.file === file)
			return `Can't remove the certificate: ongoing transaction for the certificate '${file}'`;
		if (!this.#store.has(file)) return `Can't remove the certificate: certificate '${file}' doesn't exist!`;
		if (this.#list.some((entry) => entry.file === file))
			return `Can't remove the certificate: certificate '${file}' in use, can't be deleted!`;

		this.#store.delete(file);
		return `Certificate '${file}' deleted!`;
	}
}
