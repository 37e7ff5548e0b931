import { hash } from "node:crypto";
import { appendFileSync, chmodSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join, relative, sep } from "node:path";
import { inSlices } from "../../lib/async/in-slices.ts";
import type { Steps } from "../../lib/async/steps.ts";
import { makeDirs, nodeClock, writeFileAtomic } from "../../lib/node/index.ts";
import { mapText } from "../../template/haproxy/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import type { RoutesConfig } from "../settings/index.ts";
import { certificateEntries, nameInFilter } from "./certificate-entries.ts";

/** Returns the paths in a balancer's data directory. Everything in `run` is rewritten on each start. */
export function routePaths(dataDir: string) {
	const run = join(dataDir, "run");
	return {
		run,
		/** The last known routes, with which the balancer can start while the agent is down. */
		saved: join(dataDir, "routes.json"),
		bans: join(dataDir, "bans.map"),
		socket: join(run, "haproxy.sock"),
		master: join(run, "master.sock"),
		map: join(run, "routes.map"),
		/** A copy of the rendered configuration, which is used to validate it. */
		check: join(run, "check.cfg"),
		certificateList: join(run, "certificates.txt"),
		certificates: join(run, "certificates"),
		/** HAProxy's root directory (chroot) after it has dropped its privileges. It contains only sockets. */
		jail: join(run, "jail"),
	};
}

const ownerOnly = { mode: 0o600 };

/**
 * Makes a socket's full path work inside the chroot jail too, by recreating the jail's own path inside it and adding a
 * symlink there. HAProxy needs that for its local peer, because it uses one address both to bind (outside the jail) and
 * to connect (from inside).
 */
function linkInsideJail(jail: string, socket: string): void {
	const mirror = join(jail, jail);
	makeDirs(mirror, 0o711);
	for (let directory = mirror; directory !== jail; directory = dirname(directory)) chmodSync(directory, 0o711);

	const link = join(mirror, socket);
	if (!readdirSync(mirror).includes(socket)) symlinkSync(relative(mirror, join(jail, socket)), link);
}

/** The public members of `RouteFiles`, so that a simulation can replace the class. */
export type ProxyFiles = Pick<RouteFiles, keyof RouteFiles>;

/**
 * Manages the files that HAProxy or nginx reads when it starts or reloads, apart from the rendered configuration
 * itself: the certificates, their list, and the route map.
 */
export class RouteFiles {
	readonly paths: ReturnType<typeof routePaths>;
	readonly #isJailed: boolean;
	readonly #renderedPath: string;
	#written = new Map<string, HostCertificate>();
	/** The last set of certificates that was written completely, including its list file. */
	#complete: ReadonlyMap<string, HostCertificate> | undefined;
	// The last contents of these two files, so that they are rewritten only when they change.
	#listText: string | undefined;
	#mapText: string | undefined;

	constructor({ dataDir, user, file }: Pick<RoutesConfig, "dataDir" | "user" | "file">) {
		this.#renderedPath = file;
		this.#isJailed = user !== undefined;
		this.paths = routePaths(dataDir);
	}

	prepare(): void {
		const { run, certificates, jail } = this.paths;
		for (const dir of [run, certificates, jail]) makeDirs(dir, 0o700);
		chmodSync(run, 0o700);
		chmodSync(jail, 0o755);
		if (this.#isJailed) linkInsideJail(jail, "limits.sock");

		// Create these files if they are missing, because the configuration refers to them and is first validated before
		// any map has been written.
		appendFileSync(this.paths.map, "", ownerOnly);
		appendFileSync(this.paths.bans, "", ownerOnly);
	}

	/** Returns the configuration file that the template has written. */
	readRendered(): Promise<string> {
		return readFile(this.#renderedPath, "utf8");
	}

	/** The certificates that are on disk, by their filter in HAProxy's `crt-list`. */
	get written(): ReadonlyMap<string, HostCertificate> {
		return this.#written;
	}

	/**
	 * Returns the path of the certificate for a `crt-list` filter, which is a host, or a wildcard with its exceptions.
	 * Each filter has its own file, because HAProxy can add and delete entries, but cannot change their filters.
	 */
	certificateFile(filter: string): string {
		const name = nameInFilter(filter);
		const unique = name === filter ? name : `${name.slice(0, 200)}+${hash("sha256", filter, "hex").slice(0, 16)}`;
		return `${this.paths.certificates}${sep}${unique.replace("*", "+")}.pem`;
	}

	async writeCertificates(byHost: ReadonlyMap<string, HostCertificate>): Promise<void> {
		const certificates = certificateEntries(byHost).entries;
		if (certificates === this.#complete) return;

		this.#complete = undefined;
		await inSlices(this.#writePairs(certificates), nodeClock);
		await this.#writeList(certificates);
		this.#complete = certificates;
	}

	/**
	 * Writes the certificates that have changed. The files are not flushed to disk, because they are rewritten after a
	 * crash anyway.
	 */
	*#writePairs(certificates: ReadonlyMap<string, HostCertificate>): Steps<void> {
		const temporary = join(this.paths.certificates, `.${process.pid}.tmp`);
		for (const [filter, certificate] of certificates) {
			if (this.#written.get(filter) === certificate) continue;
			writeFileSync(temporary, certificate.pem, ownerOnly);
			renameSync(temporary, this.certificateFile(filter));
			this.#written.set(filter, certificate);
			yield;
		}
	}

	/** Writes HAProxy's `crt-list`, and deletes the certificate files that are no longer in it. */
	async #writeList(certificates: ReadonlyMap<string, HostCertificate>): Promise<void> {
		const filters = [...certificates.keys()].sort();
		const list = filters.map((filter) => `${this.certificateFile(filter)} ${filter}\n`).join("");
		if (list === this.#listText) return;

		await writeFileAtomic(this.paths.certificateList, list, ownerOnly);
		this.#listText = list;
		this.#written = new Map(certificates);

		const listedFiles = new Set(filters.map((filter) => this.certificateFile(filter)));
		for (const name of readdirSync(this.paths.certificates)) {
			const path = join(this.paths.certificates, name);
			if (!listedFiles.has(path)) rmSync(path, { force: true });
		}
	}

	async writeMap(entries: ReadonlyMap<string, string>): Promise<void> {
		const text = mapText(entries);
		if (text !== this.#mapText) await writeFileAtomic(this.paths.map, text, ownerOnly);
		this.#mapText = text;
	}
}
