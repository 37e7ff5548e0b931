import { DiscoError, errorCode } from "../../lib/errors.ts";
import { readTextFileSync } from "../../lib/node/index.ts";

const fileBytesMax = 64 * 1024;
/** Secrets shorter than this are not masked in messages, because they could match ordinary words. */
const redactedLengthMin = 8;

/**
 * Reads a DNS provider's settings from environment variables. Instead of `NAME`, the user can set `NAME_FILE` to the
 * path of a file that contains the value. Files are read on every use, so that changing a secret needs no restart.
 * Error: `VARIABLE_INVALID`.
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

	/** Works like `get`, and remembers the value so that `redact` can mask it in messages. */
	secret(...names: readonly string[]): string | undefined {
		const value = this.get(...names);
		if (value !== undefined && value.length >= redactedLengthMin) this.#secrets.set(names.join(), value);
		return value;
	}

	/**
	 * Returns the content of the file that a variable points to. Errors omit the path, because users sometimes set the
	 * variable to the secret itself by mistake.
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
	redact(text: string): string {
		return [...this.#secrets.values()].reduce((rest, secret) => rest.replaceAll(secret, "<hidden>"), text);
	}
}

/** Decodes a secret in base64 or base64url. `name` is the variable that it came from. Error: `VARIABLE_INVALID`. */
export function decodeBase64Secret(text: string, name: string): Buffer {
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
