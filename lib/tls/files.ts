import { constants } from "node:crypto";
import { statSync } from "node:fs";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { DiscoError, errorMessage } from "../errors.ts";
import type { InterfaceTls } from "./interface-tls.ts";
import { findKeyProblem } from "./key-problem.ts";
import { readCertificatesInDirectory, readCertificatesInFile, readPemText } from "./pem.ts";
import { trustAnchors } from "./trust-anchors.ts";

/**
 * The TLS settings and PEM contents for one of the agent's interfaces (HTTPS, RPC or gRPC). `ca` is absent if no CA is
 * configured.
 */
export interface TlsFiles extends SecureContextOptions {
	readonly ca?: string[];
	readonly cert?: string;
	readonly key?: string;
}

/**
 * Returns Node's options for a server. The server accepts client certificates only from the configured CAs, never from
 * the system's.
 */
export function serverOptions(files: TlsFiles): SecureContextOptions {
	return { ...files, ca: trustAnchors(files.ca ?? []) };
}

/** Returns the TLS context options for connections between agents, which do not use session tickets. */
export function contextOptions(files: TlsFiles): SecureContextOptions {
	return { ...serverOptions(files), secureOptions: constants.SSL_OP_NO_TICKET };
}

/**
 * Reads and checks the files of an interface: the certificates must be readable, and the key must match its
 * certificate. Fails with `TLS_FILE_INVALID`, which includes the file name and what was expected. Errors never contain
 * key material.
 */
export function readTlsFiles(tls: InterfaceTls): TlsFiles {
	const { texts } = tls;
	const ca = [
		...(tls.caFile === "" ? [] : [readCertificates(tls.caFile)]),
		...(tls.caFolder === "" ? [] : readDir(tls.caFolder)),
	];

	const ciphers = buildCipherList(tls);
	const { curves = [] } = tls;
	const settings = {
		minVersion: tls.versionMin,
		...(ciphers === undefined ? {} : { ciphers }),
		...(curves.length === 0 ? {} : { ecdhCurve: curves.join(":") }),
	};
	if (texts !== undefined) return { ...settings, ca: [...texts.ca, ...ca], cert: texts.cert, key: texts.key };

	// Reject an empty CA directory, because without any CA, the system's CAs would be trusted instead.
	if (ca.length === 0 && tls.caFolder !== "")
		throw invalidFileError(`ca_path ${tls.caFolder} has no certificate; put the CA's PEM file there, or set ca_file`);

	const keyPair = readKeyPair(tls);
	const files: TlsFiles = { ...settings, ...(ca.length === 0 ? {} : { ca }), ...keyPair };
	assertOpenSslAccepts(files, tls);
	return files;
}

/** Reads the certificate and its key, and checks that they match. Returns no fields if neither is configured. */
function readKeyPair(tls: InterfaceTls): Pick<TlsFiles, "cert" | "key"> {
	const cert = tls.certFile === "" ? undefined : readCertificates(tls.certFile);
	const key = tls.keyFile === "" ? undefined : readOrThrow(tls.keyFile, () => readPemText(tls.keyFile));
	if (cert === undefined && key === undefined) return {};

	if (cert === undefined || key === undefined) {
		const [present, missing] = cert === undefined ? ["key_file", "cert_file"] : ["cert_file", "key_file"];
		throw invalidFileError(`${missing} is missing; ${present} requires it`);
	}

	const problem = findKeyProblem({ path: tls.keyFile, text: key }, { path: tls.certFile, text: cert });
	if (problem !== undefined) throw invalidFileError(`key_file ${problem}`);
	return { cert, key };
}

function assertOpenSslAccepts(files: TlsFiles, tls: InterfaceTls): void {
	try {
		// The empty `ca` keeps Node from parsing its built-in CA list, which takes a tenth of an agent's startup time.
		createSecureContext({ ca: [], ...files });
	} catch (error) {
		throw invalidFileError(
			`${tls.certFile} and ${tls.keyFile} cannot be used together: ${errorMessage(error)}; create a new certificate and key`,
			error,
		);
	}
}

/** Returns a warning for each key file of these interfaces that other users can access. */
export function keyPermissionWarnings(interfaces: readonly InterfaceTls[]): readonly string[] {
	const paths = new Set(interfaces.map(({ keyFile }) => keyFile).filter((path) => path !== ""));
	return [...paths].flatMap((path) => {
		const mode = (statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o777;
		if ((mode & 0o007) === 0) return [];
		return [`key_file ${path}: every user can read it (mode ${mode.toString(8)}); run chmod 600 ${path}`];
	});
}

/**
 * Returns the cipher list in OpenSSL's format, or undefined to use Node's default. If TLS 1.0 or 1.1 is allowed, it
 * lowers the security level to 0, because OpenSSL 3 negotiates those versions only at that level.
 */
function buildCipherList({ suites, versionMin }: InterfaceTls): string | undefined {
	const allowsOldVersions = versionMin === "TLSv1" || versionMin === "TLSv1.1";
	if (suites.length === 0) return allowsOldVersions ? "DEFAULT:@SECLEVEL=0" : undefined;

	// Always include the TLS 1.3 suites because, as in Consul, those cannot be configured.
	const allSuites = ["TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256", ...suites];
	return [...allSuites, ...(allowsOldVersions ? ["@SECLEVEL=0"] : [])].join(":");
}

function readDir(dir: string): string[] {
	try {
		return readCertificatesInDirectory(dir);
	} catch (error) {
		throw invalidFileError(
			`failed to read ca_path ${dir}: ${errorMessage(error)}; specify a directory of PEM certificates`,
			error,
		);
	}
}

function readCertificates(path: string): string {
	const found = readOrThrow(path, () => readCertificatesInFile(path));
	if (found !== undefined) return found;
	throw invalidFileError(`${path} has no certificate; specify a PEM file with -----BEGIN CERTIFICATE-----`);
}

function readOrThrow<T>(path: string, read: () => T): T {
	try {
		return read();
	} catch (error) {
		// Keep only the start of Node's message, because the rest repeats the path.
		throw invalidFileError(
			`failed to read ${path}: ${errorMessage(error).split(", ")[0]}; specify a readable PEM file`,
			error,
		);
	}
}

function invalidFileError(text: string, cause?: unknown): DiscoError {
	return new DiscoError("TLS_FILE_INVALID", `TLS: ${text}`, cause === undefined ? {} : { cause });
}
