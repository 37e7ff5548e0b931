import { certainSecretWords } from "../../lib/text/secret-words.ts";
import { isSetting } from "./metadata.ts";

type Pair = readonly [key: string, value: string];

/** Only this many characters of a name or value are searched for secrets, because longer ones never become Meta. */
const searchedLengthMax = 512;

/** Words that indicate a secret, even as part of a longer word such as `dbpassword`. */
const secretWordPattern = new RegExp(`(?!secretar)(?:${certainSecretWords})`);
/**
 * Words that usually indicate a secret. They must be followed by a word boundary, so that `keycloak`, `tokenizer` and
 * `passive` do not match.
 */
const likelySecretWordPattern =
	/(?:^|_)(?:[a-z]*tokens?|(?:api|access|account|admin|app|auth|client|crypto|encryption|license|master|priv|private|service|session|shared|sign|signing|ssh|ssl|tls)?keys?|(?:admin|db|ftp|mail|root|smtp|user|[a-z]*sql|redis|require)?(?:pass|pwd|pw)|salt|pepper|creds|psk|jwt|bearer|authorization)\d*(?:_|$)/;

/** Kinds of keys that are not secret. */
const harmlessKeyPattern = /(?<=^|_)(?:public|routing|partition|shard|sort|cache|idempotency|foreign)_keys?(?=_|$)/g;
/** Suffixes of names that describe a secret rather than contain it. */
const descriptiveSuffixPattern =
	/_(?:file|path|dir|url|uri|endpoint|name|ttl|length|enabled|required|policy|algorithm|rotation|expiry|expiration|lifetime|timeout)$/;
/** Names in which a word such as `key` or `token` only describes something, as in `key_prefix` and `max_tokens`. */
const descriptiveNamePattern =
	/_(?:id|alg|audience|bits|count|days|field|format|header|host|hours|interval|issuer|limit|method|minutes|mode|ms|port|prefix|provider|rate|scopes?|seconds|server|service|size|store|type|version)$|(?:^|_)(?:max|min|num)_/;

/** Names whose value is a secret only if it has the form `user:password`. For example, `AUTH=oidc` is harmless. */
const loginNamePattern = /(?:^|_)(?:[a-z]*auth|logins?|users?|userpass|account)(?:_|$)/;
const userAndPasswordPattern = /^[^\s:/]+:(?!\/\/|\d{1,5}(?:$|[/,]))\S+/;
/** The names of the random secrets that Coolify generates, such as `SERVICE_BASE64_APP`. */
const generatedNamePattern = /^(?:real)?base64_|^hex_\d+_/;

/** Values that contain a secret, whatever their name is. */
const secretValuePatterns = [
	// Passwords in the command-line options of curl and mysql.
	/(?:^|\s)(?:-u|--user)[\s=]*["']?[^\s:]+:(?!\d+(?:\s|$))\S|\bmysql\w*\s(?:.*\s)?-p\S/,
	// A URL with a password, or with a token as its user.
	/:\/\/[^\s/:@]*:(?!\d+[/?#,;])\S+@|:\/\/[\w-]{20,}@/,
	// `user:password@host` without a scheme. Email addresses and image references with a digest look similar, and are
	// excluded.
	/(?:^|[\s,;="'])(?!(?:mailto|sips?|xmpp|acct|npm):)[\w.%+-]*:(?!\/\/)[^\s@]+@(?!sha\d+:)/,
	// Oracle's `user/password@host`.
	/^jdbc:oracle:\w+:[^\s/@]+\/\S+@/,
	// The value of an Authorization header.
	/(?:^|[:="'])\s*bearer\s+[^\s"']+\s*(?:["',;]|$)/i,
	// A private key in PEM, and a JWT.
	/PRIVATE KEY(?: BLOCK)?-----|(?<![\w-])eyJ[\w-]+\.[\w-]+\./,
	// Tokens of GitHub, GitLab, Slack, Stripe and Vault, and webhooks whose path is the secret.
	/\b(?:gh[opsur]_|github_pat_|glpat-|xox[abprs]-|[rs]k_(?:live|test)_|hvs\.)[\w-]{10}/,
	/hooks\.slack\.com\/services\/|discord(?:app)?\.com\/api\/webhooks\//,
];

/**
 * Removes variables that appear to be an application's own secrets, because anyone who can read the catalog can see
 * Meta. Applications cannot read labels, so the keys in `labelKeys` are always meant for the catalog and are kept.
 */
export function withoutSecrets(
	pairs: readonly Pair[],
	labelKeys: ReadonlySet<string>,
	prefix: string,
): { readonly kept: readonly Pair[]; readonly warnings: readonly string[] } {
	const secrets = new Set(pairs.filter(([key, value]) => !labelKeys.has(key) && isSecret(key, value)));

	const warnings = [...secrets].map(
		([key]) =>
			`${prefix}${key.toUpperCase()} looks like a secret, so it is not registered as Meta; to publish it, set it as a label instead of a variable`,
	);
	return { kept: pairs.filter((pair) => !secrets.has(pair)), warnings };
}

function isSecret(key: string, value: string): boolean {
	if (isSetting(key)) return false;

	const text = value.slice(0, searchedLengthMax);
	if (isSecretPair(key.slice(0, searchedLengthMax), text)) return true;
	return (
		secretValuePatterns.some((pattern) => pattern.test(text)) ||
		hasSecretField(text) ||
		hasSecretOption(text) ||
		hasBasicAuth(text)
	);
}

function isSecretPair(name: string, value: string): boolean {
	if (/^(?:true|false|)$/i.test(value)) return false;

	const words = name.replaceAll(/[^a-z0-9]/g, "_").replaceAll(harmlessKeyPattern, "");
	if (descriptiveSuffixPattern.test(words)) return false;
	if (secretWordPattern.test(words) || generatedNamePattern.test(words)) return true;

	const isLogin = loginNamePattern.test(words) && userAndPasswordPattern.test(value);
	return (isLogin || likelySecretWordPattern.test(words)) && !descriptiveNamePattern.test(words);
}

/** Returns whether a command line passes a secret as the argument of an option, as in `--password hunter2`. */
function hasSecretOption(text: string): boolean {
	const options = text.matchAll(/(?:^|\s)--?([\w.-]+)(?=\s+([^\s-]\S*))/g);
	return [...options].some(({ 1: name = "", 2: value = "" }) => isSecretPair(name.toLowerCase(), value));
}

/** Returns whether a connection string, query string, option list or JSON text contains a field with a secret. */
function hasSecretField(text: string): boolean {
	const fields = text.matchAll(/(?<![\w.-])([\w.-]+)(?:\s*=|["']\s*:|:\s)\s*["']?(?=([^\s;&,"']*))/g);

	return [...fields].some(({ 1: name = "", 2: value = "", index }) => {
		const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, "_").toLowerCase();
		// These names indicate a secret only in a URL's query string. Elsewhere they are ordinary words, as in `key=value`.
		if (/^(?:key|sig|signature)$/.test(words)) return value !== "" && /[?&]/.test(text[index - 1] ?? "");
		return isSecretPair(words, value);
	});
}

/** Returns whether a text contains `Basic` followed by a base64-encoded user and password. */
function hasBasicAuth(text: string): boolean {
	const encoded = /\bbasic\s+([\w+/]{4,}=*)/i.exec(text)?.[1] ?? "";
	return /^[ -~]*:/.test(Buffer.from(encoded, "base64").toString("latin1"));
}
