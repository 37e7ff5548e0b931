import { hidePasswords } from "../../../lib/api/verdict/hide-secrets.ts";
import type { Variables } from "./plan/project.ts";

/** Shorter values, such as `1` or `true`, also occur by chance. */
const lengthMin = 8;
const secretLengthMin = 3;
const secretName = /pass|secret|token|key|credential|pin$/i;

/** Replaces the values of variables by their names in text from other programs. */
export class Redactor {
	readonly #names = new Map<string, string>();

	add(variables: Partial<Variables> = {}): void {
		for (const [name, value] of Object.entries(variables)) {
			const shortest = secretName.test(name) ? secretLengthMin : lengthMin;
			for (const line of (value ?? "").split(/\r?\n/)) {
				if (line.length < shortest) continue;
				this.#names.set(line, name);
				this.#names.set(JSON.stringify(line).slice(1, -1), name);
			}
		}
	}

	redact(text: string): string {
		// Compose quotes the rest of an env file that it cannot parse.
		let result = text.replace(/(in variable name|unterminated quoted value|invalid template:) .*/is, "$1 ...");

		const longestFirst = [...this.#names].sort(([a], [b]) => b.length - a.length);
		for (const [value, name] of longestFirst) result = result.replaceAll(value, () => `\${${name}}`);
		return hidePasswords(result);
	}
}
