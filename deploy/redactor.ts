import { unescape as percentDecode } from "node:querystring";
import { certainSecretWords } from "../lib/text/secret-words.ts";
import { hidePasswords } from "../status/hide-secrets.ts";
import type { Project, Variables } from "./plan/project.ts";
import { SafeValues } from "./safe-values.ts";

/** Shorter values, such as `1` or `true`, are not hidden, because they also occur in unrelated text. */
const lengthMin = 8;
/** The lower limit that applies if the variable's name suggests a secret. */
const secretLengthMin = 3;

const secretNamePattern = new RegExp(`${certainSecretWords}|pass|_pwd?$|token|key|salt|auth(?:_config)?$|pin$`, "i");
/** Words that contain `key` or `pass`, but do not indicate a secret when they occur in a variable's name. */
const harmlessWordsPattern = /keycloak|keyboard|passenger|bypass/gi;
const booleanValuePattern = /^(?:true|false|yes|off)$/i;

/** Returns whether a variable's name suggests that its value is a secret. */
export const isSecretName = (name: string) => secretNamePattern.test(name.replace(harmlessWordsPattern, ""));

interface VariableValue {
	readonly name: string;
	readonly text: string;
	/** True if the value must be hidden even if it looks harmless. */
	readonly isSecret: boolean;
}

/**
 * Hides secrets in text from other programs, by replacing the value of each known variable with `${NAME}`. Any variable
 * may contain a secret, so all values are hidden except very short ones and those that `SafeValues` recognizes.
 */
export class Redactor {
	readonly #values = new Map<string, VariableValue>();
	readonly #safeValues = new SafeValues();

	/** Registers variables whose values `redact` must hide. Each line of a multi-line value is hidden separately. */
	add(variables: Partial<Variables> = {}): void {
		this.#safeValues.addRoutes(variables);

		for (const [name, value] of Object.entries(variables)) {
			const isSecret = isSecretName(name);
			const hiddenLengthMin = isSecret ? secretLengthMin : lengthMin;
			for (const text of (value ?? "").split(/\r?\n/)) {
				if (text.length >= hiddenLengthMin && !booleanValuePattern.test(text)) this.#remember({ name, text, isSecret });
			}

			// A program that has parsed a URL may print its password alone.
			const [, password = ""] = /:\/\/[^\s/:@]*:([^\s/]+)@/.exec(value ?? "") ?? [];
			if (password.length >= secretLengthMin) this.#remember({ name, text: percentDecode(password), isSecret: true });
		}
	}

	/** Keeps the project's names, images and domains readable. */
	allowProjectNames(project: Project): void {
		this.#safeValues.addProject(project);
	}

	redact(text: string): string {
		// When Compose cannot parse a value or an env file, its error quotes the raw text, which may contain secrets that
		// we do not know. Cut off everything after these phrases.
		let result = text.replace(
			/(in variable name|unterminated quoted value|invalid template:|with another \$\.)\s.*/is,
			"$1 ...",
		);

		// Replace longer values first, because a value may contain a shorter one.
		const longestFirst = [...this.#hiddenSpellings()].sort(([a], [b]) => b.length - a.length);
		for (const [value, name] of longestFirst) result = result.replaceAll(value, () => `\${${name}}`);
		return hidePasswords(result);
	}

	#remember(value: VariableValue): void {
		this.#values.set(`${value.name}=${value.text}`, value);
	}

	/**
	 * Maps each form in which a hidden value may appear (literal, JSON-escaped or URL-encoded) to its variable's name.
	 * This is computed on demand, because a value may become safe to show later, when a route with that domain is added.
	 */
	#hiddenSpellings(): ReadonlyMap<string, string> {
		const names = new Map<string, string>();
		for (const { name, text, isSecret } of this.#values.values()) {
			if (this.#safeValues.isProjectName(text) || (!isSecret && this.#safeValues.isSafeToShow(name, text))) continue;

			const inJson = JSON.stringify(text).slice(1, -1);
			for (const spelling of [text, inJson, encodeURIComponent(text)]) names.set(spelling, name);
		}
		return names;
	}
}
