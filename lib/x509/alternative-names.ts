import { formatIpAddress, parseIpBytes } from "../net/ip-address.ts";
import { context, sequence } from "./der.ts";
import { derElements } from "./der-reader.ts";

/** The subject alternative names that programs check (RFC 5280 §4.2.1.6). */
export interface AlternativeNames {
	readonly dnsNames?: readonly string[];
	readonly uris?: readonly string[];
	readonly ipAddresses?: readonly string[];
}

/** The DER tags of the kinds of names, which are the context-specific tags [2], [6] and [7]. */
const tags = { dnsName: 0x82, uri: 0x86, ipAddress: 0x87 } as const;

/** Encodes the names as the content of a subjectAltName extension. */
export function encodeNames({ dnsNames = [], uris = [], ipAddresses = [] }: AlternativeNames): Buffer {
	// `false` selects the primitive form, in which the content is plain bytes rather than nested elements.
	return sequence(
		...dnsNames.map((name) => context(2, false, Buffer.from(name, "latin1"))),
		...uris.map((uri) => context(6, false, Buffer.from(uri, "latin1"))),
		...ipAddresses.map((address) => context(7, false, addressOctets(address))),
	);
}

/**
 * Decodes the content of a subjectAltName extension. `others` counts the names of other kinds, such as email addresses.
 * Throws if it is malformed.
 */
export function decodeNames(extension: Uint8Array): Required<AlternativeNames> & { readonly others: number } {
	const [outer] = derElements(extension);
	const names = derElements(outer?.content ?? new Uint8Array());
	const stringsWithTag = (tag: number) =>
		names.filter((each) => each.tag === tag).map(({ content }) => Buffer.from(content).toString("latin1"));
	const known: ReadonlySet<number> = new Set(Object.values(tags));

	return {
		dnsNames: stringsWithTag(tags.dnsName),
		uris: stringsWithTag(tags.uri),
		ipAddresses: names.filter(({ tag }) => tag === tags.ipAddress).map(({ content }) => formatAddress(content)),
		others: names.filter(({ tag }) => !known.has(tag)).length,
	};
}

/** Returns the octets of an IP address; the caller must have validated it. */
function addressOctets(address: string): Buffer {
	const bytes = parseIpBytes(address);
	if (bytes === undefined) throw new Error(`${address} is not an IP address`);
	return Buffer.from(bytes);
}

function formatAddress(bytes: Uint8Array): string {
	if (bytes.length !== 4 && bytes.length !== 16) throw new Error("it contains an IP address of invalid length");
	return formatIpAddress({ version: bytes.length === 4 ? 4 : 6, bytes });
}
