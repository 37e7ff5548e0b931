import { DiscoError, errorCode } from "../../../lib/errors.ts";
import { readTextFileSync } from "../../../lib/node/index.ts";

const fileBytesMax = 64 * 1024;
/** Shorter secrets are not hidden, because they could match ordinary words in a message. */
const hiddenLengthMin = 8;

/**
 * Reads a provider's environment variables, or the files that `NAME_FILE` variables point to. Files are read on every
 * use, so that changing a secret needs no restart. Error: `VARIABLE_INVALID`.
 */
export class ProviderVariables {
	readonly all: Readonly<Record<string, string | undefined>>;
	readonly #secrets = new Map<string, string>();

	constructor(all: ProviderVariables["all"]) {
		this.all = all;
	}

	/** Returns the first of these variables that is set. */
	get(...names: readonly string[]): string | undefined {
		for (const name of names) {
			const value = unquote(this.all[name]) || unquote(this.file(`${name}_FILE`));
			if (!value) continue;
			if (/[^!-~]/.test(value)) throw invalid(`${name} must contain only ASCII characters, without spaces`);
			return value;
		}
		return undefined;
	}

	/** Works like `get`, and remembers the value for `hide`. */
	secret(...names: readonly string[]): string | undefined {
		const value = this.get(...names);
		if (value !== undefined && value.length >= hiddenLengthMin) this.#secrets.set(names.join(), value);
		return value;
	}

	/**
	 * Returns the content of the file that a variable points to. Errors omit the path, because people put the secret
	 * itself there by mistake.
	 */
	file(name: string): string | undefined {
		const path = unquote(this.all[name]);
		if (!path) return undefined;

		let text: string;
		try {
			text = readTextFileSync(path, { maxBytes: fileBytesMax }).trim();
		} catch (error) {
			throw invalid(`cannot read the file specified in ${name} (${errorCode(error)})`);
		}

		if (text === "") throw invalid(`the file specified in ${name} is empty`);
		return text;
	}

	/** Replaces the secrets that have been read so far with `<hidden>`. */
	hide(text: string): string {
		return [...this.#secrets.values()].reduce((rest, secret) => rest.replaceAll(secret, "<hidden>"), text);
	}
}

/** Decodes a secret in base64 or base64url. Error: `VARIABLE_INVALID`. */
export function secretBytes(text: string, name: string): Buffer {
	if (!/^[\w+/-]{2,}={0,2}$/.test(text)) throw invalid(`${name} is not valid base64`);
	return Buffer.from(text, "base64");
}

/** Removes surrounding quotes, which Docker's --env-file and lists in Compose files leave in the value. */
function unquote(text: string | undefined): string | undefined {
	return text?.trim().replace(/^(["'])(.*)\1$/, "$2");
}

function invalid(message: string): DiscoError {
	return new DiscoError("VARIABLE_INVALID", message);
}
