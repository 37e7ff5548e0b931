import { unescape as percentDecode } from "node:querystring";
import { hidePasswords } from "../../../lib/api/verdict/hide-secrets.ts";
import type { Variables } from "./plan/project.ts";

/** Shorter values, such as `1` or `true`, also occur by chance. */
const lengthMin = 8;
const secretLengthMin = 3;

export const isSecretName = (name: string) =>
	/pass|_pwd?$|secret|token|key|credential|salt|auth(?:_config)?$|pin$/i.test(name);

/** Replaces the values of variables by their names in text from other programs. */
export class Redactor {
	readonly #names = new Map<string, string>();

	add(variables: Partial<Variables> = {}): void {
		for (const [name, value] of Object.entries(variables)) {
			const shortest = isSecretName(name) ? secretLengthMin : lengthMin;
			for (const line of (value ?? "").split(/\r?\n/)) if (line.length >= shortest) this.#addSpellings(line, name);

			// A program that has parsed a URL may print its password alone.
			const [, password = ""] = /:\/\/[^\s/:@]*:([^\s/]+)@/.exec(value ?? "") ?? [];
			if (password.length >= secretLengthMin) this.#addSpellings(percentDecode(password), name);
		}
	}

	#addSpellings(value: string, name: string): void {
		const inJson = JSON.stringify(value).slice(1, -1);
		for (const spelling of [value, inJson, encodeURIComponent(value)]) this.#names.set(spelling, name);
	}

	redact(text: string): string {
		// Compose quotes a value or the rest of an env file that it cannot parse.
		let result = text.replace(
			/(in variable name|unterminated quoted value|invalid template:|with another \$\.)\s.*/is,
			"$1 ...",
		);

		const longestFirst = [...this.#names].sort(([a], [b]) => b.length - a.length);
		for (const [value, name] of longestFirst) result = result.replaceAll(value, () => `\${${name}}`);
		return hidePasswords(result);
	}
}
