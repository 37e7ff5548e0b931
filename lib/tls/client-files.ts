import type { AgentOptions } from "node:https";
import { DiscoError, errorMessage } from "../errors.ts";
import { clientTls } from "./client.ts";
import { findKeyProblem, type PemFile } from "./key-problem.ts";
import { readCertificatesInDirectory, readCertificatesInFile, readPemText } from "./pem.ts";
import { systemCaCerts } from "./system-ca-certs.ts";

/** The TLS settings of a client, as the user specified them. */
export interface ClientFiles {
	readonly caFile?: string | undefined;
	/** The CA certificates as PEM text, as an alternative to `caFile`. */
	readonly caText?: string | undefined;
	/** A directory of CA certificates. */
	readonly caFolder?: string | undefined;
	/** CAs to trust in addition to the system's. They are ignored if other CAs are configured. */
	readonly moreAuthorities?: readonly string[] | undefined;
	readonly certFile?: string | undefined;
	readonly keyFile?: string | undefined;
	readonly serverName?: string | undefined;
	readonly verify?: boolean | undefined;
}

/** Reads the files that a client needs for TLS. Throws `TLS_FILE_UNREADABLE` with the file name and the problem. */
export function tlsOptions(settings: ClientFiles): AgentOptions {
	if (settings.caText?.includes("-----BEGIN CERTIFICATE-----") === false) {
		throw unusableFileError("ca_cert_bytes", "the setting", "has no certificate", "the text of a PEM file");
	}

	const caCerts = [
		...(settings.caText === undefined ? [] : [settings.caText.replace(/^[ \t]+/gm, "")]),
		...(settings.caFile === undefined ? [] : [readCertificateFile(settings.caFile, "CA file")]),
		...(settings.caFolder === undefined ? [] : readCertificateDir(settings.caFolder)),
	];
	const { moreAuthorities = [] } = settings;
	if (caCerts.length === 0 && moreAuthorities.length > 0) caCerts.push(...systemCaCerts(), ...moreAuthorities);

	const { certFile, keyFile } = settings;
	const cert =
		certFile === undefined ? undefined : { path: certFile, text: readCertificateFile(certFile, "client certificate") };
	const key = keyFile === undefined ? undefined : readPrivateKey(keyFile, cert);

	return {
		...clientTls({ ca: caCerts, cert: cert?.text, key }),
		...(settings.serverName === undefined ? {} : { servername: settings.serverName }),
		rejectUnauthorized: settings.verify ?? true,
	};
}

function readCertificateFile(path: string, label: string): string {
	const found = readOrThrow(path, label, () => readCertificatesInFile(path));
	if (found !== undefined) return found;
	throw unusableFileError(path, label, "has no certificate", "a PEM file with -----BEGIN CERTIFICATE-----");
}

/**
 * Reads the certificates in a directory and its subdirectories. Other files are allowed, but there must be at least one
 * certificate.
 */
function readCertificateDir(dir: string): string[] {
	const label = "CA directory";
	const found = readOrThrow(dir, label, () => readCertificatesInDirectory(dir));
	if (found.length > 0) return found;
	throw unusableFileError(dir, label, "contains no certificate files", "a directory of PEM certificates");
}

function readPrivateKey(path: string, certificate: PemFile | undefined): string {
	const label = "client key";
	const text = readOrThrow(path, label, () => readPemText(path));
	const problem = findKeyProblem({ path, text }, certificate);
	if (problem === undefined) return text;
	throw new DiscoError("TLS_FILE_UNREADABLE", `${label} ${problem}`);
}

function readOrThrow<T>(path: string, label: string, read: () => T): T {
	try {
		return read();
	} catch (error) {
		throw new DiscoError(
			"TLS_FILE_UNREADABLE",
			`${label} ${path}: ${errorMessage(error)}; specify a readable PEM file`,
		);
	}
}

function unusableFileError(path: string, label: string, found: string, expected: string): DiscoError {
	return new DiscoError("TLS_FILE_UNREADABLE", `${label} ${path} ${found}; specify ${expected}`);
}
