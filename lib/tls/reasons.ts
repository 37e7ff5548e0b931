import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { errorCode, errorMessage } from "../errors.ts";

const otherCa = "no authority in ca_file or ca_path issued it; add the root certificate there";
const expired = "it has expired; create a new one with disco tls cert create";
const forClients = "it is for the other role; create one with disco tls cert create -server or -client";

/** Explanations of OpenSSL's codes for errors in the peer's certificate. */
const faults: Readonly<Record<string, string>> = {
	UNABLE_TO_VERIFY_LEAF_SIGNATURE: otherCa,
	UNABLE_TO_GET_ISSUER_CERT: otherCa,
	UNABLE_TO_GET_ISSUER_CERT_LOCALLY: otherCa,
	SELF_SIGNED_CERT_IN_CHAIN: otherCa,
	DEPTH_ZERO_SELF_SIGNED_CERT: otherCa,
	CERT_SIGNATURE_FAILURE: otherCa,
	CERT_HAS_EXPIRED: expired,
	CERT_NOT_YET_VALID: "it is not valid yet; check the clocks",
	CERT_REVOKED: "it was revoked",
	INVALID_PURPOSE: forClients,
};

/** Explanations of the alerts with which the peer refuses our certificate or settings. */
const alerts: Readonly<Record<string, string>> = {
	ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "the peer's ca_file lacks the authority of our certificate",
	ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED: "our certificate has expired; create a new one with disco tls cert create",
	ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: "the peer refuses our certificate",
	ERR_SSL_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE: "the peer refuses our certificate, because it is for the other role",
	ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: "the peer requires a certificate; set cert_file and key_file",
	ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE: "the two have no common TLS settings, or the peer requires a certificate",
	ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: "the two have no common TLS version; check tls_min_version",
	ERR_SSL_UNSUPPORTED_PROTOCOL: "the two have no common TLS version; check tls_min_version",
	ERR_SSL_VERSION_TOO_LOW: "the two have no common TLS version; check tls_min_version",
	ERR_SSL_NO_SHARED_CIPHER: "the two have no common cipher suite; check tls_cipher_suites",
	ERR_SSL_WRONG_VERSION_NUMBER: "the peer does not use TLS",
	ERR_SSL_NO_APPLICATION_PROTOCOL: "the peer supports none of the protocols of this port",
	ERR_TLS_HANDSHAKE_TIMEOUT: "the handshake took too long",
	ECONNRESET:
		"the peer ended the connection within the handshake, because it refuses our certificate, has none, or does not use TLS",
};

/** Limits the part of a peer's name that a message has. */
const nameLengthMax = 100;

/** Returns what is wrong with a peer's certificate, and what to do, for a code of OpenSSL. */
export function certificateFault(code: string, certificate?: X509Certificate): string {
	const dated = certificate === undefined ? undefined : dateFault(code, certificate);
	const why = dated ?? (Object.hasOwn(faults, code) ? faults[code] : undefined);
	return `its certificate is not accepted: ${why ?? code}`;
}

/** Returns the name and the date of a certificate that is refused because of its dates. This machine's clock is named, because it may be wrong. */
function dateFault(code: string, { subject, validFrom, validTo }: X509Certificate): string | undefined {
	const now = new Date();
	const name = (subject ?? "").replaceAll("\n", ", ").slice(0, nameLengthMax) || "the certificate";
	const clock = `and this machine's clock says ${minute(now)}`;
	if (code === "CERT_NOT_YET_VALID" && Date.parse(validFrom) > now.getTime())
		return `it is not valid yet: ${name} is valid from ${minute(validFrom)} on, ${clock}; set the clocks of both machines`;
	if (code !== "CERT_HAS_EXPIRED") return undefined;
	if (Date.parse(validTo) > now.getTime()) return `the authority of ${name} has expired; create a new authority`;
	return `it has expired: ${name} was valid until ${minute(validTo)}, ${clock}; create a new one with disco tls cert create, unless the agent renews it by itself`;
}

function minute(date: Date | string): string {
	return `${new Date(date).toISOString().slice(0, 16)}Z`;
}

/** Returns why a handshake has failed, and what to do. */
export function handshakeFault(error: unknown): string {
	const code = errorCode(error) ?? "";
	if (Object.hasOwn(faults, code)) return certificateFault(code);
	const known = Object.hasOwn(alerts, code) ? alerts[code] : undefined;
	if (known !== undefined) return known;
	// This message contains the names in the certificate.
	if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return `its certificate has another name: ${errorMessage(error)}`;
	const reason = typeof error === "object" && error !== null && "reason" in error ? error.reason : undefined;
	return typeof reason === "string" ? reason : errorMessage(error);
}

/** Returns the code of the error in a peer's certificate. Node returns a string here, although its types say otherwise. */
export function faultOf({ authorizationError }: TLSSocket): string {
	return typeof authorizationError === "string" ? authorizationError : (errorCode(authorizationError) ?? "unknown");
}
