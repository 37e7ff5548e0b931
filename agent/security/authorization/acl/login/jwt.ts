import { constants, type KeyObject, verify } from "node:crypto";
import { aclInvalid } from "../errors.ts";
import type { JwtConfig } from "./jwt-config.ts";

export type JwtClaims = Readonly<Record<string, unknown>>;

/** A JSON Web Token whose signature has not been verified yet. */
export interface ParsedJwt {
	/** ID of the key; empty if the token does not name one. */
	readonly keyId: string;
	readonly algorithm: string;
	readonly claims: JwtClaims;
	/** The part of the token that the signature covers: the encoded header and claims. */
	readonly signed: string;
	readonly signature: Buffer;
}

/** Maximum length of a token. Tokens from Kubernetes and CI systems are about 1 to 4 KB. */
const lengthMax = 64 * 1024;

/** Decodes a token. Fails with `ACL_INVALID`; the error message never contains the token. */
export function parseJwt(token: string): ParsedJwt {
	if (token === "") throw aclInvalid("missing jwt");
	if (token.length > lengthMax) throw aclInvalid(`error parsing token: it is longer than ${lengthMax} characters`);

	const [head, body, signature, ...others] = token.split(".");
	if (head === undefined || body === undefined || signature === undefined || others.length > 0) {
		throw aclInvalid("error parsing token: square/go-jose: compact JWS format must have three parts");
	}

	const header = decodeJsonObject(head);
	const claims = decodeJsonObject(body);
	// Reject critical extensions, because they change the token's meaning in ways that we do not know.
	if (header === undefined || claims === undefined || "crit" in header) {
		throw aclInvalid("error parsing token: its header or claims cannot be read");
	}

	const { kid, alg } = header;
	return {
		keyId: typeof kid === "string" ? kid : "",
		algorithm: typeof alg === "string" ? alg : "",
		claims,
		signed: `${head}.${body}`,
		signature: Buffer.from(signature, "base64url"),
	};
}

function decodeJsonObject(part: string): JwtClaims | undefined {
	try {
		const value: unknown = JSON.parse(Buffer.from(part, "base64url").toString("utf8"));
		return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as JwtClaims) : undefined;
	} catch {
		return undefined;
	}
}

/** Only asymmetric algorithms are listed, so that a public key is never used as a shared secret. */
const algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"];
/**
 * The jose library rejects RSA keys that are shorter than this. Consul accepts them, so they are verified with Node's
 * crypto module instead.
 */
const joseRsaBitsMin = 2048;

/** Returns whether one of the keys signed the token. */
export async function isSignedByAny(token: ParsedJwt, keys: readonly KeyObject[]): Promise<boolean> {
	const { compactVerify } = await import("jose/jws/compact/verify");
	const compact = `${token.signed}.${token.signature.toString("base64url")}`;
	for (const key of keys) {
		if (isShortRsaKey(key) && isSignedByShortKey(token, key)) return true;
		// If a key does not match the algorithm, jose throws errors of several classes. They all mean that the key did not
		// sign the token, so any error just leads to the next key.
		const [result] = await Promise.allSettled([compactVerify(compact, key, { algorithms })]);
		if (result.status === "fulfilled") return true;
	}
	return false;
}

function isShortRsaKey({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean {
	return asymmetricKeyType === "rsa" && (asymmetricKeyDetails?.modulusLength ?? 0) < joseRsaBitsMin;
}

function isSignedByShortKey({ algorithm, signed, signature }: ParsedJwt, key: KeyObject): boolean {
	const [, family, bits] = /^(RS|PS)(256|384|512)$/.exec(algorithm) ?? [];
	if (family === undefined) return false;
	const padding = family === "PS" ? constants.RSA_PKCS1_PSS_PADDING : constants.RSA_PKCS1_PADDING;
	const saltLength = constants.RSA_PSS_SALTLEN_DIGEST;
	return verify(`SHA${bits}`, Buffer.from(signed), { key, padding, saltLength }, signature);
}

/**
 * Fails with `ACL_INVALID` if the token has the wrong issuer or audience, or is not currently valid. An empty `issuer`
 * accepts any issuer.
 */
export function requireValidClaims(
	claims: JwtClaims,
	{
		issuer,
		nowMs,
		...config
	}: JwtConfig & { readonly issuer: string; readonly nowMs: number; readonly allowsAnyAudience: boolean },
): void {
	// OpenID Connect requires `exp` (Core 1.0, section 2).
	if (config.source.kind === "discovery" && !claims["exp"]) throw invalidClaims("token has no expiration time (exp)");
	const times = readTimestamps(claims, config);
	if (issuer !== "" && claims["iss"] !== issuer) throw invalidClaims("invalid issuer claim (iss)");

	const skew = config.clockSkewMs;
	if (nowMs + skew < times.notBeforeMs) throw invalidClaims("token not valid yet (nbf)");
	if (nowMs - skew > times.expiresMs) throw invalidClaims("token is expired (exp)");
	if (nowMs + skew < times.issuedMs) throw invalidClaims("token issued in the future (iat)");

	if (config.allowsAnyAudience && config.boundAudiences.length === 0) return;
	requireAudience(claims["aud"], config.boundAudiences);
}

function invalidClaims(text: string) {
	return aclInvalid(`error validating claims: square/go-jose/jwt: validation failed, ${text}`);
}

/** Returns a token's timestamps. If it has no start or expiry time, the configured leeways limit its lifetime. */
function readTimestamps(claims: JwtClaims, config: Pick<JwtConfig, "expirationLeewayMs" | "notBeforeLeewayMs">) {
	const claimMs = (name: string) => {
		const seconds = claims[name] ?? 0;
		if (typeof seconds === "number" && Number.isFinite(seconds)) return seconds * 1000;
		throw aclInvalid("no known key successfully validated the token signature");
	};

	const [issuedMs, expiryMs, startMs] = [claimMs("iat"), claimMs("exp"), claimMs("nbf")];
	if (issuedMs === 0 && expiryMs === 0 && startMs === 0) {
		throw aclInvalid("no issue time, notbefore, or expiration time encoded in token");
	}

	// A missing claim is 0.
	const expiresMs = expiryMs || Math.max(issuedMs, startMs) + config.expirationLeewayMs;
	const notBeforeMs = startMs || issuedMs || expiresMs - config.notBeforeLeewayMs;
	return { issuedMs, expiresMs, notBeforeMs };
}

function requireAudience(claim: unknown, boundAudiences: readonly string[]): void {
	const audiences: readonly unknown[] = claim === undefined ? [] : [claim].flat();
	if (boundAudiences.length === 0) {
		if (audiences.length === 0) return;
		throw aclInvalid("error validating claims: audience claim found in JWT but no audiences are bound");
	}
	if (!boundAudiences.some((each) => audiences.includes(each))) {
		throw aclInvalid("error validating claims: aud claim does not match any bound audience");
	}
}
