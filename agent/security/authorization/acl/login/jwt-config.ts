import { createPublicKey, type KeyObject } from "node:crypto";
import { tryParseDurationMs } from "../../../../../lib/duration.ts";
import { isZero } from "../../../../../lib/json/index.ts";
import { aclInvalid } from "../errors.ts";

/** The settings of an auth method of type `jwt`. */
export interface JwtConfig {
	/** The public keys that verify a token's signature, or the URL to fetch them from. */
	readonly source:
		| { readonly kind: "configured"; readonly keys: readonly KeyObject[] }
		/** The URL points to a JSON Web Key Set, or to an OpenID Connect provider that links to one. */
		| { readonly kind: "jwks" | "discovery"; readonly url: string; readonly caCertificate: string };
	/** The accepted signature algorithms. An empty list accepts all that `jwt.ts` supports. */
	readonly algorithms: readonly string[];
	readonly boundAudiences: readonly string[];
	/** Empty to accept any issuer. */
	readonly boundIssuer: string;
	/** Maps a claim to its name in selectors. A claim that begins with `/` is a JSON pointer. */
	readonly claimMappings: ReadonlyMap<string, string>;
	readonly listClaimMappings: ReadonlyMap<string, string>;
	/** If a token has no `exp` claim, it expires this long after its `iat` or `nbf`, whichever is later. */
	readonly expirationLeewayMs: number;
	/** If a token has neither `nbf` nor `iat`, it becomes valid this long before its `exp`. */
	readonly notBeforeLeewayMs: number;
	/** The tolerated clock skew. */
	readonly clockSkewMs: number;
}

const claimLeewayMsDefault = 150_000;
const clockSkewMsDefault = 60_000;

const fields = [
	"JWTSupportedAlgs",
	"BoundAudiences",
	"ClaimMappings",
	"ListClaimMappings",
	"OIDCDiscoveryURL",
	"OIDCDiscoveryCACert",
	"JWKSURL",
	"JWKSCACert",
	"JWTValidationPubKeys",
	"BoundIssuer",
	"ExpirationLeeway",
	"NotBeforeLeeway",
	"ClockSkewLeeway",
] as const;

type RawConfig = Readonly<Partial<Record<(typeof fields)[number], unknown>>>;

const configurableAlgorithms = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];

/** Parses the settings of an auth method. Fails with `ACL_INVALID` and Consul's messages. */
export function parseJwtConfig(config: Readonly<Record<string, unknown>>): JwtConfig {
	const raw = pickFields(config);
	const supported = readStringList(raw, "JWTSupportedAlgs");
	const source = parseKeySource(raw);
	const unsupported = supported.find((each) => !configurableAlgorithms.includes(each));
	if (unsupported !== undefined) throw invalidMethodError(`Invalid supported algorithm: ${unsupported}`);

	return {
		source,
		algorithms: supported,
		boundAudiences: readStringList(raw, "BoundAudiences"),
		boundIssuer: readString(raw, "BoundIssuer"),
		claimMappings: readMappings(raw, "ClaimMappings"),
		listClaimMappings: readMappings(raw, "ListClaimMappings"),
		expirationLeewayMs: readLeewayMs(raw, "ExpirationLeeway", claimLeewayMsDefault),
		notBeforeLeewayMs: readLeewayMs(raw, "NotBeforeLeeway", claimLeewayMsDefault),
		clockSkewMs: readLeewayMs(raw, "ClockSkewLeeway", clockSkewMsDefault),
	};
}

/**
 * Returns the known fields under their canonical names, matching them case-insensitively, and rejects all other keys.
 * If a field appears in several spellings, the extra ones are rejected too, as in Consul.
 */
function pickFields(config: Readonly<Record<string, unknown>>): RawConfig {
	const unused = new Set(Object.keys(config));
	const raw = fields.flatMap((field) => {
		const name = unused.has(field) ? field : [...unused].find((each) => each.toLowerCase() === field.toLowerCase());
		if (name === undefined) return [];
		unused.delete(name);
		return [[field, config[name]] as const];
	});

	if (unused.size > 0) throw decodeError(`'' has invalid keys: ${[...unused].sort().join(", ")}`);
	return Object.fromEntries(raw);
}

function invalidMethodError(text: string) {
	return aclInvalid(`Invalid Auth Method: ${text}`);
}

function decodeError(text: string) {
	return invalidMethodError(`error decoding config: 1 error(s) decoding:\n\n* ${text}`);
}

function parseKeySource(raw: RawConfig): JwtConfig["source"] {
	const keys = readStringList(raw, "JWTValidationPubKeys");
	const jwksUrl = readString(raw, "JWKSURL");
	const discoveryUrl = readString(raw, "OIDCDiscoveryURL");
	if ([keys.length > 0, jwksUrl !== "", discoveryUrl !== ""].filter(Boolean).length !== 1) {
		throw invalidMethodError(
			`exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type "jwt"`,
		);
	}

	const jwksCertificate = readString(raw, "JWKSCACert");
	const discoveryCertificate = readString(raw, "OIDCDiscoveryCACert");
	if (jwksCertificate !== "" && jwksUrl === "") {
		throw invalidMethodError("'JWKSCACert' should not be set unless 'JWKSURL' is set");
	}
	if (discoveryCertificate !== "" && discoveryUrl === "") {
		throw invalidMethodError("'OIDCDiscoveryCACert' should not be set unless 'OIDCDiscoveryURL' is set");
	}

	if (jwksUrl !== "") return { kind: "jwks", url: jwksUrl, caCertificate: jwksCertificate };
	if (discoveryUrl !== "") return { kind: "discovery", url: discoveryUrl, caCertificate: discoveryCertificate };
	return { kind: "configured", keys: keys.map(parsePublicKey) };
}

/** Parses a PEM-encoded public key or certificate. */
function parsePublicKey(pem: string, index: number): KeyObject {
	const text = "data does not contain any valid RSA, ECDSA, or ED25519 public keys";
	const parseError = invalidMethodError(`error parsing public key JWTValidationPubKeys[${index}]: ${text}`);

	// `createPublicKey` would also accept a private key, which must not be in a configuration that others may read.
	if (!/-----BEGIN (?:RSA )?(?:PUBLIC KEY|CERTIFICATE)-----/.test(pem)) throw parseError;
	try {
		const key = createPublicKey(pem);
		if (["rsa", "ec", "ed25519"].includes(key.asymmetricKeyType ?? "")) return key;
	} catch {
		// Ignore this error and throw `parseError` below, which says which key is invalid.
	}
	throw parseError;
}

function readString(raw: RawConfig, name: keyof RawConfig): string {
	const value = raw[name] ?? "";
	if (typeof value !== "string") throw decodeError(`'${name}' expected type 'string', got another type`);
	return value;
}

/**
 * Reads a list of strings. A single string counts as a one-element list, and null in a list counts as an empty string.
 */
function readStringList(raw: RawConfig, name: keyof RawConfig): readonly string[] {
	const value = raw[name] ?? [];
	let list: readonly unknown[];
	if (Array.isArray(value)) list = value.map((each) => each ?? "");
	else list = isZero(value) ? [] : [value];

	if (!list.every((each) => typeof each === "string")) {
		throw decodeError(`'${name}' expected a list of strings, got another type`);
	}
	return list;
}

function readMappings(raw: RawConfig, name: keyof RawConfig): ReadonlyMap<string, string> {
	const value = raw[name] ?? {};
	const mappings =
		typeof value === "object"
			? Object.entries(value).map(([claim, key]): [string, unknown] => [claim, key ?? ""])
			: undefined;
	if (mappings === undefined || !mappings.every((each): each is [string, string] => typeof each[1] === "string")) {
		throw decodeError(`'${name}' expected a map of strings, got another type`);
	}

	const seen = new Set<string>();
	for (const [, key] of mappings) {
		if (seen.has(key)) throw invalidMethodError(`${name} contains multiple mappings for key ${JSON.stringify(key)}`);
		seen.add(key);
	}
	return new Map(mappings);
}

/**
 * Reads a duration given as a string or in nanoseconds. 0 selects the default, and a negative value means no leeway.
 */
function readLeewayMs(raw: RawConfig, name: keyof RawConfig, defaultMs: number): number {
	const value = raw[name] ?? 0;
	const leewayMs = typeof value === "number" ? value / 1e6 : tryParseDurationMs(String(value));
	if (leewayMs === undefined) throw decodeError(`'${name}' is not a duration; use a value such as 10s or 1m30s`);
	return leewayMs === 0 ? defaultMs : Math.max(0, leewayMs);
}
