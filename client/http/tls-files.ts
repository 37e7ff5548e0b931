import { readdirSync, statSync } from "node:fs";
import type { AgentOptions } from "node:https";
import { join } from "node:path";
import * as tls from "node:tls";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { certificatesIn, readPemText } from "../../lib/tls/pem.ts";
import type { ClientTls } from "../options.ts";

/** Reads the files that a client needs for TLS. Error: `TLS_FILE_UNREADABLE`, which names the file and the problem. */
export function tlsOptions(given: ClientTls): AgentOptions {
	const authorities = [
		...(given.caFile === undefined ? [] : [certificates(given.caFile, "CA file")]),
		...(given.caFolder === undefined ? [] : certificatesOfFolder(given.caFolder)),
	];
	const { moreAuthorities = [] } = given;
	if (authorities.length === 0 && moreAuthorities.length > 0)
		authorities.push(...systemAuthorities(), ...moreAuthorities);
	return {
		...(authorities.length === 0 ? {} : { ca: authorities }),
		...(given.certFile === undefined ? {} : { cert: certificates(given.certFile, "client certificate") }),
		...(given.keyFile === undefined ? {} : { key: privateKey(given.keyFile) }),
		...(given.serverName === undefined ? {} : { servername: given.serverName }),
		rejectUnauthorized: given.verify ?? true,
	};
}

/** Returns the authorities that Node trusts by default. Versions before 22.15 cannot list those in `NODE_EXTRA_CA_CERTS`. */
function systemAuthorities(): readonly string[] {
	const { getCACertificates } = tls as { readonly getCACertificates?: () => readonly string[] };
	return getCACertificates?.() ?? tls.rootCertificates;
}

function certificates(path: string, what: string): string {
	const found = attempt(path, what, () => certificatesIn(path));
	if (found !== undefined) return found;
	throw unusable(path, what, "has no certificate", "a PEM file with -----BEGIN CERTIFICATE-----");
}

/** Reads the certificates in a folder. It may contain other files, but at least one certificate. */
function certificatesOfFolder(folder: string): string[] {
	const what = "CA folder";
	const paths = attempt(folder, what, () => readdirSync(folder).map((name) => join(folder, name)));
	const found = paths
		.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true)
		.flatMap((path) => attempt(path, what, () => certificatesIn(path)) ?? []);
	if (found.length > 0) return found;
	throw unusable(folder, what, "has no file with a certificate", "a folder of PEM certificates");
}

function privateKey(path: string): string {
	const what = "client key";
	const text = attempt(path, what, () => readPemText(path));
	if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)) return text;
	throw unusable(path, what, "has no private key", "a PEM file with -----BEGIN PRIVATE KEY-----");
}

function attempt<T>(path: string, what: string, read: () => T): T {
	try {
		return read();
	} catch (error) {
		throw new DiscoError("TLS_FILE_UNREADABLE", `${what} ${path}: ${errorMessage(error)}; give a readable PEM file`);
	}
}

function unusable(path: string, what: string, found: string, wanted: string): DiscoError {
	return new DiscoError("TLS_FILE_UNREADABLE", `${what} ${path} ${found}; give ${wanted}`);
}
