import { X509Certificate } from "node:crypto";
import { readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "../errors.ts";
import { readBytesSync } from "../node/read-text.ts";
import { decodeLossy, textEncoding } from "../text/index.ts";

const fileBytesMax = 4 * 1024 * 1024;
/** Maximum depth of subdirectories in a CA directory. */
const dirLevelsMax = 8;

/**
 * Returns the certificates in a file as PEM, or undefined if there are none. Other text around them is allowed. If the
 * file or a certificate cannot be read, it throws an error that says what to do but does not include the file name.
 */
export function readCertificatesInFile(path: string): string | undefined {
	const bytes = readBytesSync(path, { maxBytes: fileBytesMax });
	const blocks = certificateBlocks(decodePem(bytes));
	if (blocks.length === 0 && isDerCertificate(bytes)) {
		throw new Error("it is in DER form; convert it with openssl x509 -inform DER");
	}
	if (blocks.length === 0) return undefined;

	for (const block of blocks) {
		try {
			new X509Certificate(block);
		} catch (error) {
			throw new Error(`a certificate in it cannot be read: ${errorMessage(error)}`, { cause: error });
		}
	}

	return `${blocks.join("\n")}\n`;
}

/** Returns each certificate in a text, without checking it. */
export function certificateBlocks(text: string): string[] {
	return text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
}

/**
 * Returns the certificates (PEM) of each file in a directory and its subdirectories. Skips files without a certificate,
 * as Consul does. If a file cannot be read, throws an error that includes its name.
 */
export function readCertificatesInDirectory(dir: string): string[] {
	return filesBelow(dir, dirLevelsMax).flatMap((path) => {
		try {
			return readCertificatesInFile(path) ?? [];
		} catch (error) {
			throw new Error(`${path}: ${errorMessage(error)}`, { cause: error });
		}
	});
}

/**
 * Returns the real path of each file in a directory and up to `levels` levels of subdirectories, without duplicates.
 * Skips dangling symlinks.
 */
export function filesBelow(dir: string, levels: number, seen = new Set<string>()): string[] {
	return readdirSync(dir)
		.sort()
		.flatMap((name) => {
			const stats = statSync(join(dir, name), { throwIfNoEntry: false });
			if (stats === undefined) return [];

			const path = realpathSync.native(join(dir, name));
			if (seen.has(path)) return [];
			seen.add(path);

			if (stats.isDirectory() && levels > 0) return filesBelow(path, levels - 1, seen);
			return stats.isFile() ? [path] : [];
		});
}

/** Returns the text of a PEM file. Only ASCII characters matter, so comments can be in any encoding. */
export function readPemText(path: string): string {
	return decodePem(readBytesSync(path, { maxBytes: fileBytesMax }));
}

function decodePem(bytes: Buffer): string {
	const text = decodeLossy(bytes);
	// Reject UTF-16 with or without a mark, because other programs that use the same file could not read it either.
	if (textEncoding(bytes) !== "utf-8" || text.includes("B\0E\0G\0I\0N"))
		throw new Error("it is UTF-16 text; save it as UTF-8");
	return text.replace(/\r\n?/g, "\n");
}

function isDerCertificate(bytes: Buffer): boolean {
	try {
		// Every DER certificate begins with 0x30, the tag of a SEQUENCE.
		return bytes[0] === 0x30 && new X509Certificate(bytes).raw.length > 0;
	} catch {
		// The file contains something else in DER, such as a key or a PKCS#12 store.
		return false;
	}
}
