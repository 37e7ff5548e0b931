import { unescape as percentDecode } from "node:querystring";
import { hidePasswords } from "../../../lib/api/verdict/hide-secrets.ts";
import type { Project, Variables } from "./plan/project.ts";
import { PlainValues } from "./redactor-plain.ts";

/** Shorter values, such as `1` or `true`, also occur by chance. */
const lengthMin = 8;
const secretLengthMin = 3;

/** These words contain `key` or `pass`, but do not indicate a secret. */
const lookalikes = /keycloak|keyboard|passenger|bypass/gi;
const switchValue = /^(?:true|false|yes|off)$/i;

export const isSecretName = (name: string) =>
	/pass|_pwd?$|secret|token|key|credential|salt|auth(?:_config)?$|pin$/i.test(name.replace(lookalikes, ""));

interface Value {
	readonly name: string;
	readonly text: string;
	/** True if the value must be hidden even if it looks harmless. */
	readonly isSecret: boolean;
}

/**
 * Replaces the values of variables with their names in text from other programs, except values that are known not to be
 * secret.
 */
export class Redactor {
	readonly #values = new Map<string, Value>();
	readonly #plain = new PlainValues();

	add(variables: Partial<Variables> = {}): void {
		this.#plain.addRoutes(variables);

		for (const [name, value] of Object.entries(variables)) {
			const isSecret = isSecretName(name);
			for (const text of (value ?? "").split(/\r?\n/)) {
				if (text.length >= (isSecret ? secretLengthMin : lengthMin) && !switchValue.test(text))
					this.#remember({ name, text, isSecret });
			}

			// A program that has parsed a URL may print its password alone.
			const [, password = ""] = /:\/\/[^\s/:@]*:([^\s/]+)@/.exec(value ?? "") ?? [];
			if (password.length >= secretLengthMin) this.#remember({ name, text: percentDecode(password), isSecret: true });
		}
	}

	/** Keeps the project's names, images and domains readable, unless a secret has the same value. */
	showNamesOf(project: Project): void {
		this.#plain.addProject(project);
	}

	redact(text: string): string {
		// Compose quotes a value or the rest of an env file that it cannot parse.
		let result = text.replace(
			/(in variable name|unterminated quoted value|invalid template:|with another \$\.)\s.*/is,
			"$1 ...",
		);

		const longestFirst = [...this.#hiddenSpellings()].sort(([a], [b]) => b.length - a.length);
		for (const [value, name] of longestFirst) result = result.replaceAll(value, () => `\${${name}}`);
		return hidePasswords(result);
	}

	#remember(value: Value): void {
		this.#values.set(`${value.name}=${value.text}`, value);
	}

	/**
	 * Maps each spelling of a hidden value to its variable. This is computed on demand, because a route that makes a
	 * domain safe to show may be added after the domain.
	 */
	#hiddenSpellings(): ReadonlyMap<string, string> {
		const names = new Map<string, string>();
		for (const { name, text, isSecret } of this.#values.values()) {
			if (!isSecret && this.#plain.has(name, text)) continue;

			const inJson = JSON.stringify(text).slice(1, -1);
			for (const spelling of [text, inJson, encodeURIComponent(text)]) names.set(spelling, name);
		}
		return names;
	}
}
