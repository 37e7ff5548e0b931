import { existsSync } from "node:fs";
import { delimiter } from "node:path";
import { rootCertificates } from "node:tls";
import { certificateBlocks, filesBelow, readPemText } from "./pem.ts";

/** The locations where a system keeps its trusted CAs. */
export interface SystemStore {
	/** Bundle files that contain all CAs. Only the first one that exists is read. */
	readonly bundles: readonly string[];
	/** Directories that contain one file per CA. */
	readonly directories: readonly string[];
}

/** The locations on Debian, Red Hat, SUSE, Alpine and macOS. Go reads the same ones. */
const defaultStore: SystemStore = {
	bundles: [
		"/etc/ssl/certs/ca-certificates.crt",
		"/etc/pki/tls/certs/ca-bundle.crt",
		"/etc/ssl/ca-bundle.pem",
		"/etc/pki/tls/cacert.pem",
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
		"/etc/ssl/cert.pem",
	],
	directories: ["/etc/ssl/certs", "/etc/pki/tls/certs"],
};

let cached: readonly string[] | undefined;

/** Returns the CAs (PEM) that a client trusts if none are configured. They are read once, on first use. */
export function systemCaCerts(): readonly string[] {
	cached ??= readSystemCaCerts(process.env, defaultStore);
	return cached;
}

/**
 * Reads the system's CAs as Go does: `SSL_CERT_FILE` replaces the bundle, and `SSL_CERT_DIR` replaces the directories.
 * `NODE_EXTRA_CA_CERTS` adds more. Unless both `SSL_CERT_FILE` and `SSL_CERT_DIR` are set, it also adds the certificate
 * store of macOS or Windows and, on systems without a bundle such as slim images, Node's built-in list.
 */
export function readSystemCaCerts(env: NodeJS.ProcessEnv, store: SystemStore): readonly string[] {
	const { SSL_CERT_FILE: file, SSL_CERT_DIR: dirs, NODE_EXTRA_CA_CERTS: extra } = env;
	const bundle = store.bundles.find((path) => existsSync(path));
	const inDirs = (dirs ? dirs.split(delimiter) : store.directories).flatMap((dir) =>
		ifReadable(() => filesBelow(dir, 0)),
	);
	const paths = new Set([file || bundle, ...inDirs, extra]);
	const texts = [...paths].flatMap((path) => (path ? ifReadable(() => [readPemText(path)]) : []));

	const hasBothOverrides = Boolean(file && dirs);
	const builtIn = hasBothOverrides
		? []
		: [...(bundle === undefined ? rootCertificates : []), ...readOsCertificateStore()];
	const blocks = [...texts, ...builtIn].flatMap(certificateBlocks);
	// Remove duplicates, because most CAs are both in the bundle and in a directory.
	return [...new Map(blocks.map((block) => [block.replace(/\s/g, ""), block])).values()];
}

/** Returns the CAs that macOS and Windows keep in their certificate stores. Node can read them since 22.15. */
function readOsCertificateStore(): readonly string[] {
	const tls = process.getBuiltinModule("node:tls");
	const { getCACertificates } = tls as { readonly getCACertificates?: (type: "system") => readonly string[] };
	return process.platform === "linux" ? [] : (getCACertificates?.("system") ?? []);
}

function ifReadable(read: () => string[]): string[] {
	try {
		return read();
	} catch {
		// Every system lacks some of these locations, and the directories may contain other files. Go and OpenSSL skip them
		// too.
		return [];
	}
}
