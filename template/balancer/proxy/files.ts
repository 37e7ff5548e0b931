import { hash } from "node:crypto";
import { appendFileSync, chmodSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join, relative, sep } from "node:path";
import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import { makeDirs, nodeClock, writeFileAtomic } from "../../../lib/node/index.ts";
import type { RoutesConfig } from "../../config/index.ts";
import { mapText } from "../../haproxy/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import { certificateEntries, nameInFilter } from "./certificate-entries.ts";

/** Returns the paths in a balancer's data directory. Everything in `run` is rewritten on each start. */
export function routePaths(dataDir: string) {
	const run = join(dataDir, "run");
	return {
		run,
		saved: join(dataDir, "routes.json"),
		bans: join(dataDir, "bans.map"),
		socket: join(run, "haproxy.sock"),
		master: join(run, "master.sock"),
		map: join(run, "routes.map"),
		/** The copy of the rendered file that is being checked. */
		check: join(run, "check.cfg"),
		certificateList: join(run, "certificates.txt"),
		certificates: join(run, "certificates"),
		/** HAProxy's root directory after it has dropped its privileges. It contains only sockets. */
		jail: join(run, "jail"),
	};
}

const ownerOnly = { mode: 0o600 };

/**
 * Makes a socket's full path work inside the jail, too. HAProxy uses one address for its local peer, but binds to it
 * outside the jail and connects to it from inside.
 */
function linkInsideJail(jail: string, socket: string): void {
	const mirror = join(jail, jail);
	makeDirs(mirror, 0o711);
	for (let directory = mirror; directory !== jail; directory = dirname(directory)) chmodSync(directory, 0o711);

	const link = join(mirror, socket);
	if (!readdirSync(mirror).includes(socket)) symlinkSync(relative(mirror, join(jail, socket)), link);
}

export type ProxyFiles = Pick<RouteFiles, keyof RouteFiles>;

/** Manages the files, besides the rendered one, that the balancer reads when it starts or reloads. */
export class RouteFiles {
	readonly paths: ReturnType<typeof routePaths>;
	readonly #isJailed: boolean;
	readonly #rendered: string;
	#written = new Map<string, HostCertificate>();
	/** The last certificates that were written completely, including their list. */
	#complete: ReadonlyMap<string, HostCertificate> | undefined;
	#list: string | undefined;
	#map: string | undefined;

	constructor({ dataDir, user, file }: Pick<RoutesConfig, "dataDir" | "user" | "file">) {
		this.#rendered = file;
		this.#isJailed = user !== undefined;
		this.paths = routePaths(dataDir);
	}

	prepare(): void {
		const { run, certificates, jail } = this.paths;
		for (const dir of [run, certificates, jail]) makeDirs(dir, 0o700);
		chmodSync(run, 0o700);
		chmodSync(jail, 0o755);
		if (this.#isJailed) linkInsideJail(jail, "limits.sock");

		// Create these files, because the rendered file is first checked before any map has been written.
		appendFileSync(this.paths.map, "", ownerOnly);
		appendFileSync(this.paths.bans, "", ownerOnly);
	}

	/** Returns the configuration file that the template has written. */
	readRendered(): Promise<string> {
		return readFile(this.#rendered, "utf8");
	}

	/** The certificates that are on disk, by filter. */
	get written(): ReadonlyMap<string, HostCertificate> {
		return this.#written;
	}

	/** Each filter has its own file, because HAProxy can add and delete entries, but cannot change their filters. */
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

	/** These files are not synced, because they are rewritten after a crash anyway. */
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

	async #writeList(certificates: ReadonlyMap<string, HostCertificate>): Promise<void> {
		const filters = [...certificates.keys()].sort();
		const list = filters.map((filter) => `${this.certificateFile(filter)} ${filter}\n`).join("");
		if (list === this.#list) return;

		await writeFileAtomic(this.paths.certificateList, list, ownerOnly);
		this.#list = list;
		this.#written = new Map(certificates);

		const kept = new Set(filters.map((filter) => this.certificateFile(filter)));
		for (const name of readdirSync(this.paths.certificates)) {
			const path = join(this.paths.certificates, name);
			if (!kept.has(path)) rmSync(path, { force: true });
		}
	}

	async writeMap(entries: ReadonlyMap<string, string>): Promise<void> {
		const text = mapText(entries);
		if (text !== this.#map) await writeFileAtomic(this.paths.map, text, ownerOnly);
		this.#map = text;
	}
}
