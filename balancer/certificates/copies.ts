import { createHash } from "node:crypto";
import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { errorMessage } from "../../lib/errors.ts";
import { asObject, asString, parseObject } from "../../lib/json/json-object.ts";
import type { Logger } from "../../lib/log/index.ts";
import { abandonedFileTarget, makeDirs, writeFileAtomic } from "../../lib/node/index.ts";
import type { HostCertificate } from "./types.ts";

/** A private key that all balancers share: the key of the local CA or of the ACME account. */
export interface SharedKey {
	/** The certificate of the local CA, or the thumbprint of the ACME account. */
	readonly publicPart: string;
	readonly privateKey: string;
}

/** A certificate from an ACME CA. */
export interface OrderedCertificate extends HostCertificate {
	/** The hash of `pem`. */
	readonly id: string;
	/** Identifies the CA that issued it, by the hash of its ACME directory URL. */
	readonly authority: string;
	readonly notBeforeMs: number;
}

export function shortHash(text: string): string {
	return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

/**
 * Keeps this balancer's own copies of values from the KV store, in memory and as one JSON file each. The balancer
 * therefore has them even if it starts while the agent is down.
 */
export class LocalCopies<Value extends object> {
	readonly #dir: string;
	readonly #log: Logger;
	readonly #values = new Map<string, Value>();

	constructor(dir: string, log: Logger) {
		this.#dir = dir;
		this.#log = log;
	}

	get(name: string): Value | undefined {
		return this.#values.get(name);
	}

	entries(): Iterable<readonly [string, Value]> {
		return this.#values;
	}

	/** Reads all files into memory. Damaged files are logged and skipped. */
	async load(): Promise<void> {
		makeDirs(this.#dir, 0o700);

		for (const file of await readdir(this.#dir)) {
			const path = join(this.#dir, file);
			try {
				// Delete temporary files that an interrupted write has left behind.
				if (abandonedFileTarget(file) !== undefined) await rm(path);
				if (!file.endsWith(".json")) continue;

				const { name, value, hash } = parseObject(await readFile(path, "utf8"));
				if (hash !== shortHash(JSON.stringify([name, value]))) throw new Error("the file is damaged");
				this.#values.set(asString(name) ?? "", asObject(value) as Value);
			} catch (error) {
				this.#log.warn(`ignoring ${path}: ${errorMessage(error)}`);
			}
		}
	}

	/** Sets or removes a value. A disk error is logged, and the change still takes effect in memory. */
	async set(name: string, value: Value | undefined): Promise<void> {
		// File names are limited to 255 bytes, and a host name can be just as long, so long names are hashed.
		const fileName = name.length > 200 ? shortHash(name) : name.replace("*", "+");
		const path = join(this.#dir, `${fileName}.json`);

		try {
			const text = JSON.stringify({ name, value, hash: shortHash(JSON.stringify([name, value])) });
			await (value === undefined ? rm(path, { force: true }) : writeFileAtomic(path, text, { mode: 0o600 }));
		} catch (error) {
			this.#log.error(
				`failed to update ${path}, which is needed to restart while the agent is down: ${errorMessage(error)}`,
			);
		}

		if (value === undefined) this.#values.delete(name);
		else this.#values.set(name, value);
	}
}
