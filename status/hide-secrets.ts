import { hideUrlSecrets } from "../lib/net/url-secrets.ts";
import { certainSecretWords } from "../lib/text/secret-words.ts";

const placeholder = "<hidden>";
/**
 * A regular expression fragment that matches words which indicate a secret, such as `password`, `token` and `api_key`.
 * `credential` counts only as a whole word, because it often names a block, whose first key would count as its value.
 */
const secretWords = String.raw`\w{0,40}(?!credential)(?:${certainSecretWords}|token|secret[_-]?(?:access[_-]?)?(?:id|key))|pass|pwd|credentials?|authorization|cookie|(?:api|access|private|encrypt(?:ion)?)[_-]?key|encrypt`;

/**
 * Matches names of fields whose value is a secret: `Authorization`, `X-Consul-Token`, `DB_PASSWORD`, `clientSecret`.
 */
const secretNamePattern = new RegExp(`(?:^|[_.\\- ])(?:${secretWords}|auth)s?$`, "i");

/**
 * Matches secrets in a line of text: `Authorization: Basic ...`, `password=...`, `--password ...`. The first group is
 * the text that stays visible, which includes the authorization scheme (`Basic`, `Bearer`). The second is the secret.
 */
const secretInTextPattern = new RegExp(
	String.raw`((?:^|[^a-z\d])(?:(?:${secretWords})"?\s*[=:]\s*(?:(?:basic|bearer)\s+)?|--(?:[a-z]+-)*(?:${secretWords})\s+))("[^"]*"|[^\s"',;&)\]}]+)`,
	"gi",
);

/** Matches the credentials in an address that has no URL scheme, such as `user:PASSWORD@host:80`. */
const addressWithPasswordPattern = /(?<![\w.-])([\w.-]{1,255}):[^\s:@/"]{1,1000}@(?=[\w.[-]{1,255}:\d)/g;

/**
 * Hides only the passwords and tokens inside URLs and addresses. Use it for error messages, in which `hideSecrets`
 * could also hide ordinary words.
 */
export function hidePasswords(text: string): string {
	return hideUrlSecrets(text).replace(addressWithPasswordPattern, "$1:***@");
}

/** Hides passwords, tokens and keys in text from other programs, such as logs and the output of checks. */
export function hideSecrets(text: string): string {
	return hidePasswords(text).replace(secretInTextPattern, `$1${placeholder}`);
}

/** Hides the secrets in a parsed JSON value: the values of fields with secret names, and secrets within any string. */
export function hideSecretFields(value: unknown, name = ""): unknown {
	if (typeof value === "string") return value !== "" && isSecretName(name) ? placeholder : hideSecrets(value);

	if (Array.isArray(value)) {
		// An array may be a command line, in which the previous element shows whether an argument is a secret.
		return value.map((each, index) => hideSecretFields(hideSecretArgument(each, value[index - 1]), name));
	}

	if (typeof value !== "object" || value === null) return value;
	return Object.fromEntries(Object.entries(value).map(([field, each]) => [field, hideSecretFields(each, field)]));
}

/** Returns whether a field with this name holds a secret. `clientSecret` is treated like `client_secret`. */
function isSecretName(name: string): boolean {
	return secretNamePattern.test(name.replace(/([a-z\d])([A-Z])/g, "$1_$2"));
}

/** Hides a command-line argument if the preceding option takes a secret, as in `--password X` and `-u USER:X`. */
function hideSecretArgument(word: unknown, previous: unknown): unknown {
	if (typeof word !== "string" || typeof previous !== "string" || !/^--?[a-z]/i.test(previous)) return word;
	if (/^(?:-u|--user)$/.test(previous)) return word.replace(/^([^:]*):.+$/s, "$1:***");
	return isSecretName(previous.replace(/^-+/, "")) ? placeholder : word;
}
