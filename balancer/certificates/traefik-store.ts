import { isIP } from "node:net";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { asList, asObject, asString } from "../../lib/json/json-object.ts";
import { quoteShort } from "../../lib/text/index.ts";
import { type ImportedCertificate, parseImportedCertificate } from "./imported.ts";
import { isLocalName } from "./local-names.ts";
import { checkedPem, formatUtcTime } from "./pair.ts";
import { parsePemFile } from "./pem-file.ts";

const certificatesMax = 5_000;

/**
 * Returns the usable certificates in Traefik's `acme.json`, and a message for each unusable one. Error:
 * `IMPORT_INVALID`.
 */
export function readTraefikStore(document: unknown, nowMs: number) {
	// Traefik 2 and later group certificates by resolver. Traefik 1 has no resolvers, so the top level is searched too.
	const resolvers = [document, ...Object.values(asObject(document))];
	const lists = resolvers
		.map((each) => field(each, "certificates"))
		.filter((each) => each === null || Array.isArray(each));
	if (lists.length === 0)
		throw new DiscoError("IMPORT_INVALID", 'the file is not a Traefik acme.json: it has no "Certificates" list');

	const entries = lists.flatMap(asList);
	if (entries.length > certificatesMax)
		throw new DiscoError(
			"IMPORT_INVALID",
			`the file has ${entries.length} certificates, but the limit is ${certificatesMax}`,
		);

	const byPem = new Map<string, ImportedCertificate>();
	const leftOut: string[] = [];
	for (const [index, entry] of entries.entries()) {
		try {
			const certificate = parseCertificateEntry(entry, nowMs);
			byPem.set(certificate.pem, certificate);
		} catch (error) {
			const name = asString(field(field(entry, "domain"), "main"));
			const label = name === undefined ? index + 1 : `for ${quoteShort(name)}`;
			leftOut.push(`certificate ${label}: ${errorMessage(error)}`);
		}
	}

	return { certificates: [...byPem.values()], leftOut };
}

/** Looks up a field case-insensitively, because the case differs between Traefik versions. */
function field(value: unknown, name: string): unknown {
	return Object.entries(asObject(value)).find(([key]) => key.toLowerCase() === name)?.[1];
}

function parseCertificateEntry(entry: unknown, nowMs: number): ImportedCertificate {
	const read = (name: string) => parsePemFile(Buffer.from(asString(field(entry, name)) ?? "", "base64"));
	const { certificates: chain, problem } = read("certificate");
	const [leaf] = chain;
	const [key] = read("key").keys;
	if (leaf === undefined || problem !== undefined) throw new Error("its chain is missing or damaged");
	if (key === undefined) throw new Error("its private key is missing or damaged");

	if (/\(STAGING\)|Fake LE /.test(leaf.issuer)) throw new Error("it is from a staging CA, which browsers do not trust");
	const certificate = parseImportedCertificate(checkedPem(chain, key));
	const notBeforeMs = Date.parse(leaf.validFrom);
	if (certificate.notAfterMs <= nowMs) throw new Error(`it expired on ${formatUtcTime(certificate.notAfterMs)}`);
	if (nowMs < notBeforeMs) throw new Error(`it is not valid before ${formatUtcTime(notBeforeMs)}`);
	if (certificate.names.every((name) => isLocalName(name) || isIP(name) !== 0))
		throw new Error("it has no public name, and local names use disco's local CA");

	return certificate;
}
