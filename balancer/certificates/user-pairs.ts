import { createPublicKey, type KeyObject, type X509Certificate } from "node:crypto";
import { dirname } from "node:path";
import type { Steps } from "../../lib/async/steps.ts";
import { errorMessage } from "../../lib/errors.ts";
import { certificateNames, formatPemPair, opensslRejection } from "./pair.ts";
import type { PemFile } from "./pem-file.ts";
import type { HostCertificate } from "./types.ts";

/** A user-supplied certificate whose private key was found. */
export interface UserPair {
	readonly path: string;
	readonly notBeforeMs: number;
	readonly certificate: HostCertificate;
}

export interface UserPairs {
	/** The usable pairs, by host or wildcard. */
	readonly pairs: ReadonlyMap<string, readonly UserPair[]>;
	/** The reason why a certificate cannot be used, by host or wildcard. */
	readonly problems: ReadonlyMap<string, string>;
}

/** A certificate with its chain and key, which OpenSSL may still reject. */
interface Candidate {
	readonly path: string;
	readonly leaf: X509Certificate;
	readonly pem: string;
}

const chainLengthMax = 8;
/**
 * Creating a TLS context costs six times as much as loading a chain into it, so this many chains are checked with one
 * context.
 */
const chainsPerCheck = 32;

// Exporting keys and checking chains are slow, so the results are cached for files that have not changed.
const publicKeyCache = new WeakMap<KeyObject | X509Certificate, string>();
const pemCache = new WeakMap<X509Certificate, { readonly chain: string; readonly pem: string }>();
/** For each leaf certificate, the PEM text (chain and key) that OpenSSL has accepted. */
const acceptedPems = new WeakMap<X509Certificate, string>();

/**
 * Finds the private key and the chain for each certificate in the user's files, which are passed by path. Keys are
 * matched by their content, so the files may have any names. It yields regularly, so that the caller can spread the
 * work over time slices.
 */
export function* pairFiles(files: ReadonlyMap<string, PemFile>): Steps<UserPairs> {
	const problems = new Map<string, string>();
	const reject = (path: string, leaf: X509Certificate, reason: string) => {
		for (const name of certificateNames(leaf)) problems.set(name, `cannot use ${path}: ${reason}`);
	};

	const candidates = yield* findCandidates(files, reject);

	// Have OpenSSL check the new candidates in batches. Only if a batch is rejected are its candidates checked one by
	// one.
	const unchecked = candidates.filter(({ leaf, pem }) => acceptedPems.get(leaf) !== pem);
	while (unchecked.length > 0) {
		const batch = unchecked.splice(0, chainsPerCheck);
		const areAllUsable = opensslRejection(batch.map(({ pem }) => pem)) === undefined;
		for (const { path, leaf, pem } of batch) {
			const rejection = areAllUsable ? undefined : opensslRejection([pem]);
			if (rejection === undefined) acceptedPems.set(leaf, pem);
			else reject(path, leaf, rejection);
			yield;
		}
	}

	const pairs = new Map<string, UserPair[]>();
	for (const { path, leaf, pem } of candidates) {
		if (acceptedPems.get(leaf) !== pem) continue;
		const notBeforeMs = Date.parse(leaf.validFrom);
		const certificate = { source: "file", pem, notBeforeMs, notAfterMs: Date.parse(leaf.validTo) } as const;
		for (const name of certificateNames(leaf)) append(pairs, name, { path, notBeforeMs, certificate });
		yield;
	}

	return { pairs, problems };
}

/** Pairs each certificate with its chain and key. Calls `reject` for the certificates for which that fails. */
function* findCandidates(
	files: ReadonlyMap<string, PemFile>,
	reject: (path: string, leaf: X509Certificate, reason: string) => void,
): Steps<readonly Candidate[]> {
	const caCertsByDir = new Map<string, X509Certificate[]>();
	for (const [path, file] of files) {
		for (const certificate of file.certificates) if (certificate.ca) append(caCertsByDir, dirname(path), certificate);
		yield;
	}

	// Building the index exports every key, so do it only if a certificate's key is not in its own file.
	let index: ReadonlyMap<string, KeyObject> | undefined;
	function* findKey(leaf: X509Certificate, [keyInSameFile]: readonly KeyObject[]): Steps<KeyObject> {
		if (keyInSameFile !== undefined && leaf.checkPrivateKey(keyInSameFile)) return keyInSameFile;

		index ??= yield* indexKeys(files);
		const key = index.get(publicKeyText(leaf));
		if (key === undefined) throw new Error("no private key in the directory matches it");
		return key;
	}

	const candidates: Candidate[] = [];
	for (const [path, { certificates, keys }] of files) {
		// A file with several certificates contains its own chain. Otherwise, look for the issuers in the same directory.
		const issuers = certificates.length > 1 ? certificates : (caCertsByDir.get(dirname(path)) ?? []);
		for (const leaf of certificates) {
			if (certificateNames(leaf).length === 0) continue;
			try {
				const key = yield* findKey(leaf, keys);
				candidates.push({ path, leaf, pem: cachedPem(leaf, buildChain(leaf, issuers), key) });
			} catch (error) {
				reject(path, leaf, errorMessage(error));
			}
			yield;
		}
	}

	return candidates;
}

/** Returns all private keys, indexed by their public keys. */
function* indexKeys(files: ReadonlyMap<string, PemFile>): Steps<ReadonlyMap<string, KeyObject>> {
	const index = new Map<string, KeyObject>();
	for (const { keys } of files.values()) {
		for (const key of keys) index.set(publicKeyText(key), key);
		yield;
	}
	return index;
}

/** Returns the certificate and its issuers in order. The root is left out, because clients already have it. */
function buildChain(leaf: X509Certificate, candidates: readonly X509Certificate[]): readonly X509Certificate[] {
	const chain = [leaf];
	let last = leaf;

	while (chain.length < chainLengthMax) {
		const child = last;
		const issuer = candidates.find((each) => {
			const isRoot = each.subject === each.issuer;
			return !isRoot && !chain.includes(each) && child.checkIssued(each);
		});
		if (issuer === undefined) break;

		chain.push(issuer);
		last = issuer;
	}

	return chain;
}

function cachedPem(leaf: X509Certificate, certificates: readonly X509Certificate[], key: KeyObject): string {
	const chain = certificates.map((each) => each.fingerprint256).join();
	const known = pemCache.get(leaf);
	if (known?.chain === chain) return known.pem;

	const pem = formatPemPair(certificates, key);
	pemCache.set(leaf, { chain, pem });
	return pem;
}

function publicKeyText(source: KeyObject | X509Certificate): string {
	let text = publicKeyCache.get(source);
	if (text === undefined) {
		const key = "publicKey" in source ? source.publicKey : createPublicKey(source);
		text = key.export({ type: "spki", format: "der" }).toString("base64");
		publicKeyCache.set(source, text);
	}
	return text;
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
	const list = lists.get(key);
	if (list === undefined) lists.set(key, [item]);
	else list.push(item);
}
