import { readFile } from "node:fs/promises";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import { defaultHaproxyConfig } from "../config/index.ts";
import { bytesToText } from "../gotmpl/index.ts";
import { createDriver, type Driver, type DriverDependencies } from "./driver.ts";
import { readFileLayout } from "./file-layout.ts";
import { ReloadRule, toFileVersion } from "./reload-rule.ts";
import { hasSection } from "./section.ts";

export interface FileDriverDependencies extends Omit<DriverDependencies, "reload" | "follower"> {
	/** Called when a file needs its reload command, although the data of its template has not changed. */
	readonly onReloadDue: () => void;
}

/** Reading all servers costs more than a change, and finds only manual changes, so it is done about once a minute. */
const pollsPerComparison = 60;

/** A backend that the template has declared. */
interface DeclaredBackend {
	readonly service: string;
	/** One signal for each watch that reads the backend's lines. It is aborted when the template stops using it. */
	readonly users: Set<AbortSignal>;
	readonly removal: AbortController;
}

/**
 * Drives the HAProxy of one destination whose template calls `haproxyServers` without a `haproxy` block. The file names
 * the socket, and the template's command or `-exec` is the reload.
 */
export class FileDriver {
	readonly driver: Driver;
	readonly #file: string;
	readonly #deps: FileDriverDependencies;
	readonly #rule: ReloadRule;
	readonly #declared = new Map<string, DeclaredBackend>();
	readonly #started: Promise<void>;
	/** The structure from which the socket was last taken. */
	#connectedStructure: string | undefined;
	#isClosed = false;

	constructor(file: string, deps: FileDriverDependencies) {
		const { clock, log, onReloadDue } = deps;
		this.#file = file;
		this.#deps = deps;
		this.#rule = new ReloadRule({ file, clock, log, onReloadDue });

		this.driver = createDriver(defaultHaproxyConfig(file), {
			...deps,
			reload: undefined,
			follower: {
				pollsPerComparison,
				onPass: (missingItems) => this.#passFinished(missingItems),
				onFailed: (socket, error) => this.#rule.failed(`${socket}: ${errorMessage(error)}`),
			},
		});
		this.#started = this.#start();
	}

	/** Whether the running HAProxy is left alone, so that the file is treated like any other. */
	get isPlain(): boolean {
		return this.#deps.once || this.#deps.passive;
	}

	/** Records that the command runs at our start, even if the file is unchanged. */
	expectReload(): void {
		this.#rule.expectReload();
	}

	/** Connects to the HAProxy of the existing file, so that its servers keep their names. */
	async #start(): Promise<void> {
		const text = this.isPlain ? undefined : await this.#readExisting();
		if (this.#isClosed) return;

		if (text !== undefined) {
			const { structure } = toFileVersion(text);
			this.#rule.assumeLoaded(structure);
			this.#connect(structure, /* reportsProblem */ false);
		}
		this.driver.start();
	}

	/** Returns undefined if there is no readable file. The first write reports why, if that is a problem. */
	async #readExisting(): Promise<string | undefined> {
		try {
			return bytesToText(await readFile(this.#file));
		} catch (error) {
			if (errorCode(error) !== "ENOENT") this.#deps.log.debug(`${this.#file}: ${errorMessage(error)}`);
			return undefined;
		}
	}

	/**
	 * Follows a service in a backend. After `signal` is aborted, it continues until the next reload, because HAProxy
	 * still has the backend, and would otherwise keep its last servers for as long as the reload fails.
	 */
	async declare(name: string, service: string, signal: AbortSignal): Promise<void> {
		await this.#started;
		if (signal.aborted || this.#isClosed) return;

		const existing = this.#declared.get(name);
		if (existing?.service === service) {
			existing.users.add(signal);
			return;
		}

		existing?.removal.abort();
		const removal = new AbortController();
		this.#declared.set(name, { service, users: new Set([signal]), removal });
		this.driver.declare(name, service, removal.signal);
	}

	/** Returns whether HAProxy must be reloaded after this text is written. */
	needsReload(text: string): boolean {
		const version = toFileVersion(text);
		if (version.structure !== this.#rule.latest?.structure) this.driver.beforeConfigWrite(text);

		// A file that keeps the structure that it had at our start may never be reloaded, so its problem is reported here.
		if (version.structure === this.#rule.loadedStructure) this.#connect(version.structure, /* reportsProblem */ true);
		return this.#rule.needsReload(version);
	}

	/** Called when the reload command has succeeded, after a rollback with the previous file. */
	reloaded(wasRolledBack: boolean): void {
		this.#rule.reloaded(wasRolledBack);

		const { latest } = this.#rule;
		if (!wasRolledBack && latest !== undefined) {
			this.#removeUnused();
			this.#connect(latest.structure, /* reportsProblem */ true);
		}
		this.driver.notifyReloaded();
	}

	#removeUnused(): void {
		for (const [name, { users, removal }] of this.#declared) {
			for (const signal of users) if (signal.aborted) users.delete(signal);
			if (users.size > 0) continue;

			removal.abort();
			this.#declared.delete(name);
		}
	}

	/** Takes the socket and the kind of servers from the structure that HAProxy has loaded. */
	#connect(structure: string, reportsProblem: boolean): void {
		if (structure === this.#connectedStructure) return;
		if (reportsProblem) this.#connectedStructure = structure;

		const { access, slotsReason } = readFileLayout(structure);
		if (slotsReason !== undefined) this.driver.useSlots(slotsReason);
		this.driver.useSockets("socket" in access ? [access.socket] : []);
		if ("problem" in access && reportsProblem) this.#rule.useReloads(access.problem);
	}

	#passFinished(missingItems: readonly string[]): void {
		// A backend that is not in the file yet, for example because of `wait`, gets its reload when it is written.
		const structure = this.#rule.latest?.structure ?? "";
		const missing = missingItems.find((item) => hasSection(structure, item.split("/")[0] ?? ""));

		if (missing === undefined) this.#rule.delivered();
		else this.#rule.failed(`the running HAProxy lacks ${missing}`);
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		await this.#started;
		await this.driver.close();
	}
}
