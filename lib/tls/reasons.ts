import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { errorCode, errorMessage } from "../errors.ts";

const unknownCa = "it was not issued by any CA in ca_file or ca_path; add its root certificate there";
const expired = "it has expired; create a new one with disco tls cert create";
const wrongRole =
	"it was issued for the wrong role (server or client); create one with disco tls cert create -server or -client";

/** Explanations for OpenSSL's certificate verification error codes. */
const verifyErrors: Readonly<Record<string, string>> = {
	UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownCa,
	UNABLE_TO_GET_ISSUER_CERT: unknownCa,
	UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownCa,
	SELF_SIGNED_CERT_IN_CHAIN: unknownCa,
	DEPTH_ZERO_SELF_SIGNED_CERT: unknownCa,
	CERT_SIGNATURE_FAILURE: unknownCa,
	CERT_HAS_EXPIRED: expired,
	CERT_NOT_YET_VALID: "it is not valid yet; check the clocks",
	CERT_REVOKED: "it was revoked",
	INVALID_PURPOSE: wrongRole,
};

/** Explanations for the handshake errors and alerts that occur when the peer rejects our certificate or settings. */
const handshakeErrors: Readonly<Record<string, string>> = {
	ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "the peer's ca_file does not contain the CA of our certificate",
	ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED: "our certificate has expired; create a new one with disco tls cert create",
	ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: "the peer rejected our certificate",
	ERR_SSL_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
		"the peer rejected our certificate, because it was issued for the wrong role (server or client)",
	ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: "the peer requires a certificate; set cert_file and key_file",
	ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE:
		"the two sides have no TLS settings in common, or the peer requires a certificate",
	ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: "the two sides have no TLS version in common; check tls_min_version",
	ERR_SSL_UNSUPPORTED_PROTOCOL: "the two sides have no TLS version in common; check tls_min_version",
	ERR_SSL_VERSION_TOO_LOW: "the two sides have no TLS version in common; check tls_min_version",
	ERR_SSL_NO_SHARED_CIPHER: "the two sides have no cipher suite in common; check tls_cipher_suites",
	ERR_SSL_WRONG_VERSION_NUMBER: "the peer does not use TLS",
	ERR_SSL_NO_APPLICATION_PROTOCOL: "the peer supports none of the protocols offered on this port",
	ERR_TLS_HANDSHAKE_TIMEOUT: "the handshake took too long",
	ECONNRESET:
		"the peer closed the connection during the handshake; it either rejected our certificate, has no certificate itself, or does not use TLS",
};

/** A peer's name is truncated to this length in messages. */
const nameLengthMax = 100;

/** Explains what is wrong with a peer's certificate and what to do, given an OpenSSL error code. */
export function explainCertificateError(code: string, certificate?: X509Certificate): string {
	const validityProblem = certificate === undefined ? undefined : explainValidityError(code, certificate);
	const why = validityProblem ?? (Object.hasOwn(verifyErrors, code) ? verifyErrors[code] : undefined);
	return `its certificate is not accepted: ${why ?? code}`;
}

/**
 * Explains a certificate that was rejected because of its validity period, with its name and dates. Includes this
 * machine's time, because its clock may be wrong.
 */
function explainValidityError(code: string, { subject, validFrom, validTo }: X509Certificate): string | undefined {
	const now = new Date();
	const name = (subject ?? "").replaceAll("\n", ", ").slice(0, nameLengthMax) || "the certificate";
	const clockNote = `and this machine's clock says ${formatToMinute(now)}`;

	if (code === "CERT_NOT_YET_VALID" && Date.parse(validFrom) > now.getTime())
		return `it is not valid yet: ${name} is valid from ${formatToMinute(validFrom)}, ${clockNote}; check the clocks on both machines`;
	if (code !== "CERT_HAS_EXPIRED") return undefined;
	// The peer's own certificate is still valid, so the expired one must be further up its chain.
	if (Date.parse(validTo) > now.getTime()) return `the CA of ${name} has expired; create a new CA`;
	return `it has expired: ${name} was valid until ${formatToMinute(validTo)}, ${clockNote}; create a new one with disco tls cert create, unless the agent renews it automatically`;
}

function formatToMinute(date: Date | string): string {
	return `${new Date(date).toISOString().slice(0, 16)}Z`;
}

/** Explains why a handshake failed, and what to do. */
export function explainHandshakeError(error: unknown): string {
	const code = errorCode(error) ?? "";
	if (Object.hasOwn(verifyErrors, code)) return explainCertificateError(code);
	const known = Object.hasOwn(handshakeErrors, code) ? handshakeErrors[code] : undefined;
	if (known !== undefined) return known;

	// Node's message lists the names in the certificate.
	if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return `its certificate is for a different name: ${errorMessage(error)}`;
	const reason = typeof error === "object" && error !== null && "reason" in error ? error.reason : undefined;
	return typeof reason === "string" ? reason : errorMessage(error);
}

/**
 * Returns the verification error code for a peer's certificate. Node returns a string here, although its types say
 * otherwise.
 */
export function verifyErrorCode({ authorizationError }: TLSSocket): string {
	return typeof authorizationError === "string" ? authorizationError : (errorCode(authorizationError) ?? "unknown");
}
