import { isIP } from "node:net";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { listOf, objectOf, textOf } from "../../../lib/json/json-object.ts";
import { quoteShort } from "../../../lib/text/index.ts";
import { type ImportedCertificate, importedCertificate } from "./imported.ts";
import { isLocalName } from "./local-names.ts";
import { checkedPem, timeText } from "./pair.ts";
import { parsePemFile } from "./pem-file.ts";

const certificatesMax = 5_000;

/**
 * Returns the usable certificates in Traefik's `acme.json`, and a message for each unusable one. Error:
 * `IMPORT_INVALID`.
 */
export function readTraefikStore(document: unknown, nowMs: number) {
	// Traefik 1 has no resolvers, so its certificates are at the top level.
	const resolvers = [document, ...Object.values(objectOf(document))];
	const lists = resolvers
		.map((each) => field(each, "certificates"))
		.filter((each) => each === null || Array.isArray(each));
	if (lists.length === 0)
		throw new DiscoError("IMPORT_INVALID", 'the file is not a Traefik acme.json: it has no "Certificates" list');

	const entries = lists.flatMap(listOf);
	if (entries.length > certificatesMax)
		throw new DiscoError(
			"IMPORT_INVALID",
			`the file has ${entries.length} certificates, but the limit is ${certificatesMax}`,
		);

	const byPem = new Map<string, ImportedCertificate>();
	const leftOut: string[] = [];
	for (const [at, entry] of entries.entries()) {
		try {
			const certificate = certificateOf(entry, nowMs);
			byPem.set(certificate.pem, certificate);
		} catch (error) {
			const name = textOf(field(field(entry, "domain"), "main"));
			leftOut.push(`certificate ${name === undefined ? at + 1 : `for ${quoteShort(name)}`}: ${errorMessage(error)}`);
		}
	}

	return { certificates: [...byPem.values()], leftOut };
}

/** Looks up a field case-insensitively, because the case differs between Traefik versions. */
function field(value: unknown, name: string): unknown {
	return Object.entries(objectOf(value)).find(([key]) => key.toLowerCase() === name)?.[1];
}

function certificateOf(entry: unknown, nowMs: number): ImportedCertificate {
	const read = (name: string) => parsePemFile(Buffer.from(textOf(field(entry, name)) ?? "", "base64"));
	const { certificates: chain, problem } = read("certificate");
	const [[leaf], [key]] = [chain, read("key").keys];
	if (leaf === undefined || problem !== undefined) throw new Error("its chain is missing or damaged");
	if (key === undefined) throw new Error("its private key is missing or damaged");

	if (/\(STAGING\)|Fake LE /.test(leaf.issuer)) throw new Error("it is from a staging CA, which browsers do not trust");
	const certificate = importedCertificate(checkedPem(chain, key));
	const notBeforeMs = Date.parse(leaf.validFrom);
	if (certificate.notAfterMs <= nowMs) throw new Error(`it expired on ${timeText(certificate.notAfterMs)}`);
	if (nowMs < notBeforeMs) throw new Error(`it is not valid before ${timeText(notBeforeMs)}`);
	if (certificate.names.every((name) => isLocalName(name) || isIP(name) !== 0))
		throw new Error("it has no public name, and local names use disco's local CA");

	return certificate;
}
