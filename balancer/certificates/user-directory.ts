import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { inSlices } from "../../lib/async/in-slices.ts";
import type { Steps } from "../../lib/async/steps.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { readBytesSync } from "../../lib/node/index.ts";
import { wildcardForHost } from "../../protocol/routes/index.ts";
import { type PemFile, parsePemFile } from "./pem-file.ts";
import type { CertificateDependencies } from "./types.ts";
import { pairFiles, type UserPair, type UserPairs } from "./user-pairs.ts";

const entriesMax = 10_000;
/** Deep enough to reach `live/NAME/fullchain.pem` in certbot's directory. */
const depthMax = 2;
const fileBytesMax = 1024 * 1024;
const certificateExtension = /\.(?:pem|crt|cer|cert|key|ca-bundle|der|pfx|p12)$/i;

type VersionedFile = PemFile & { readonly version: string };

/**
 * Provides the certificates in the user's `-certificates` directory. A "pair" is a certificate chain together with its
 * matching private key.
 */
export class UserDirectory {
	readonly #dir: string;
	readonly #deps: Pick<CertificateDependencies, "clock" | "log">;
	#files = new Map<string, VersionedFile>();
	#current: UserPairs = { pairs: new Map(), problems: new Map() };
	/** Pairs that are still in use even though their files are now broken. */
	#retained = new Set<UserPair>();
	#dirProblem: string | undefined;
	#fileProblem: string | undefined;

	constructor(dir: string, deps: Pick<CertificateDependencies, "clock" | "log">) {
		this.#dir = dir;
		this.#deps = deps;
	}

	/**
	 * Why the directory or one of its files cannot be read. It is not tied to a host, because an unreadable file could
	 * belong to any of them.
	 */
	get problem(): string | undefined {
		return this.#dirProblem ?? this.#fileProblem;
	}

	/**
	 * Returns the best certificate for a host. In order of priority, it prefers one that is valid, has the exact name,
	 * expires last, and has the longest chain.
	 */
	find(host: string, nowMs: number): { readonly pair: UserPair | undefined; readonly problem: string | undefined } {
		const { pairs, problems } = this.#current;
		const wildcard = wildcardForHost(host) ?? "";
		const candidates = [...(pairs.get(host) ?? []), ...(pairs.get(wildcard) ?? [])];
		const validPair = candidates.find((each) => each.notBeforeMs <= nowMs && nowMs < each.certificate.notAfterMs);
		if (validPair === undefined) {
			return { pair: candidates[0], problem: problems.get(host) ?? problems.get(wildcard) };
		}

		// Unusable files do not matter if the host has a valid pair in other files.
		if (!this.#retained.has(validPair)) return { pair: validPair, problem: undefined };

		// The pair's own files are broken. If they could not even be parsed, the problem is not listed under any host.
		return { pair: validPair, problem: problems.get(host) ?? problems.get(wildcard) ?? this.problem };
	}

	/** Returns the time until the next certificate becomes valid or expires. */
	untilValidityChangesMs(nowMs: number): number {
		const pairs = [...this.#current.pairs.values()].flat();
		const times = pairs.flatMap(({ notBeforeMs, certificate }) => [notBeforeMs, certificate.notAfterMs]);
		return times.reduce((soonest, atMs) => (atMs > nowMs ? Math.min(soonest, atMs - nowMs) : soonest), Infinity);
	}

	/** Reads the files that have changed. If the directory cannot be read, its certificates are kept. */
	async scan(): Promise<void> {
		const previousProblem = this.#dirProblem;
		const versions = new Map<string, string>();

		try {
			await inSlices(listFileVersions(this.#dir, 0, { versions, entries: 0 }), this.#deps.clock);
			this.#dirProblem = undefined;
		} catch (error) {
			this.#dirProblem = `cannot read the -certificates directory: ${errorMessage(error)}`;
			if (this.#dirProblem !== previousProblem) this.#deps.log.error(this.#dirProblem);
			return;
		}

		const isSame = ([path, version]: readonly [string, string]) => this.#files.get(path)?.version === version;
		if (versions.size === this.#files.size && [...versions].every(isSame)) return;

		const files = await inSlices(this.#readChanged(versions), this.#deps.clock);
		this.#current = this.#merge(await inSlices(pairFiles(files), this.#deps.clock), files);
		this.#files = files;
		const broken = [...files].find(([, { problem }]) => problem !== undefined);
		this.#fileProblem = broken && `cannot use ${broken[0]}: ${broken[1].problem}`;
	}

	/**
	 * Reads the files whose version has changed. The reads are synchronous, because for such small files the thread
	 * pool's overhead is several times the cost of the read.
	 */
	*#readChanged(versions: ReadonlyMap<string, string>): Steps<Map<string, VersionedFile>> {
		const files = new Map<string, VersionedFile>();
		for (const [path, version] of versions) {
			const known = this.#files.get(path);
			files.set(path, known?.version === version ? known : { ...this.#read(path), version });
			yield;
		}
		return files;
	}

	#read(path: string): PemFile {
		let file: PemFile;
		try {
			file = parsePemFile(readBytesSync(path, { maxBytes: fileBytesMax }));
		} catch (error) {
			file = { certificates: [], keys: [], problem: errorMessage(error) };
		}

		if (file.problem !== undefined) this.#deps.log.warn(`cannot use ${path}: ${file.problem}`);
		return file;
	}

	/**
	 * Combines the result of a scan with the current pairs. A name keeps its previous pairs while their files are broken,
	 * so that replacing the certificate and the key one after the other causes no interruption.
	 */
	#merge(next: UserPairs, files: ReadonlyMap<string, PemFile>): UserPairs {
		const pairs = new Map(next.pairs);
		this.#retained = new Set();
		for (const [name, previous] of this.#current.pairs) {
			const isBroken = ({ path }: UserPair) => next.problems.has(name) || files.get(path)?.problem !== undefined;
			if (pairs.has(name) || !previous.some(isBroken)) continue;
			pairs.set(name, previous);
			for (const pair of previous) this.#retained.add(pair);
		}

		for (const [name, problem] of next.problems) {
			if (!next.pairs.has(name) && this.#current.problems.get(name) !== problem)
				this.#deps.log.warn(problem, { host: name });
		}

		for (const [name, found] of pairs) pairs.set(name, found.toSorted(byPreference));
		return { pairs, problems: next.problems };
	}
}

/** Orders pairs by latest expiry, and then by longest chain. */
function byPreference({ certificate: one }: UserPair, { certificate: other }: UserPair): number {
	return other.notAfterMs - one.notAfterMs || other.pem.length - one.pem.length;
}

/**
 * Adds the path of each certificate file to `found.versions`, with a version string that changes whenever the file
 * does. `found.entries` counts the directory entries seen so far. Follows symlinks and skips hidden names.
 */
function* listFileVersions(
	dir: string,
	depth: number,
	found: { readonly versions: Map<string, string>; entries: number },
): Steps<void> {
	for (const name of readdirSync(dir).sort()) {
		if (name.startsWith(".")) continue;
		if (++found.entries > entriesMax) throw new Error(`it has more than ${entriesMax} entries`);

		const path = join(dir, name);
		try {
			const stats = statSync(path);
			if (stats.isDirectory() && depth < depthMax) yield* listFileVersions(path, depth + 1, found);
			else if (stats.isFile() && certificateExtension.test(name))
				found.versions.set(path, `${stats.ino} ${stats.size} ${stats.ctimeMs}`);
		} catch (error) {
			if (errorCode(error) === undefined) throw error;
			// List the path anyway. Reading it will fail in the same way, which reports the error for this one file instead
			// of failing the whole scan.
			found.versions.set(path, errorMessage(error));
		}

		yield;
	}
}
