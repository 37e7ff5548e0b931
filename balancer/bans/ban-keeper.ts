import { readFile } from "node:fs/promises";
import { kvBytes } from "../../client/index.ts";
import { type Activity, pause } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { quoteShort } from "../../lib/text/index.ts";
import type { KvPair, ToolProblem } from "../../protocol/api/index.ts";
import { parseBans, routeKeys } from "../../protocol/routes/index.ts";
import { commandRefusedError } from "../../template/haproxy/index.ts";
import type { RouteDriver } from "../proxy/driver.ts";
import { type FollowContext, followQuery } from "../sources/following.ts";
import { type BanList, type BanPart, createBanPart, diffBans, networksIn, withoutExpiredBans } from "./ban-list.ts";

const pollMs = 200;
const retryMs = 2_000;
/**
 * If there are more changes than this, the entire map is replaced instead of updated, because older versions of HAProxy
 * scan the map once for each removal.
 */
const changesMax = 50;
/** The number of networks that fit into one command. */
const batchSize = 300;

type Dependencies = Omit<FollowContext, "onChange" | "onError"> & {
	readonly activity: Activity;
	readonly log: Logger;
	readonly driver: RouteDriver;
};

/**
 * Keeps HAProxy's map of banned networks in sync with the KV store. The map is also saved to a file, so that bans stay
 * active if the balancer starts while the agent is down.
 */
export class BanKeeper {
	readonly #path: string;
	readonly #deps: Dependencies;
	/** The bans that should be active. */
	#desired: BanList = new Map();
	/** The list that was last written to the file. */
	#written: BanList | undefined;
	/** The list that was last sent to HAProxy, and the process that received it. */
	#sent: { readonly pid: number; readonly list: BanList } | undefined;
	/** The `ModifyIndex` at which each KV key was last parsed. */
	#indexes: ReadonlyMap<string, number> = new Map();
	#hasMap = true;
	/** Whether the token is not allowed to read some of the keys. */
	#hasHiddenKeys = false;
	/** The error of the last sync attempt. It is "" after a first failure, which is not reported yet. */
	#error: string | undefined;

	constructor(path: string, deps: Dependencies) {
		this.#path = path;
		this.#deps = deps;
	}

	/** Whether bans take effect. They do not if HAProxy's configuration (from a custom template) does not use the map. */
	get isActive(): boolean {
		return this.#hasMap;
	}

	get problems(): readonly ToolProblem[] {
		const Text = `some bans may be missing: the balancer's token needs key:read for all keys in ${routeKeys.bans}`;
		return this.#hasHiddenKeys ? [{ Code: "side-job-failed", Text }] : [];
	}

	/** Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		// Start with the saved bans, under a placeholder key, until the KV store has been read.
		const { bans } = parseBans(await readFile(this.#path, "utf8"));
		this.#desired = new Map([["", createBanPart(bans, this.#deps.clock.nowMs())]]);
		// This function runs until shutdown, so free the parsed copy now.
		bans.clear();

		await Promise.all([this.#follow(), this.#syncLoop()]);
	}

	async #follow(): Promise<void> {
		const { client, log } = this.#deps;
		// Whatever breaks this query also breaks the queries for the other route keys, which report it. A debug line is
		// therefore enough here.
		const onError: FollowContext["onError"] = (what, message) => {
			if (message !== undefined) log.debug(`routes: ${what}: ${message}`);
		};

		const lists = followQuery({ ...this.#deps, onError }, routeKeys.bans, async (query) => {
			try {
				const response = await client.kv.list(routeKeys.bans, query);
				this.#hasHiddenKeys = response.filteredByAcls === true;
				return response;
			} catch (error) {
				if (errorCode(error) === "READ_DENIED") this.#hasHiddenKeys = true;
				throw error;
			} finally {
				// Report the problem without delay.
				if (this.#hasHiddenKeys) this.#deps.activity.statusChanged();
			}
		});

		for await (const pairs of lists) await this.#loadBans(pairs);
	}

	async #loadBans(pairs: readonly KvPair[]): Promise<void> {
		const { clock, log } = this.#deps;
		const isUnchanged = ({ Key, ModifyIndex }: KvPair) => this.#indexes.get(Key) === ModifyIndex;
		if (pairs.length === this.#desired.size && pairs.every(isUnchanged)) return;

		// A key that the token cannot see may still exist, so keep its bans.
		const list = new Map<string, BanPart>(this.#hasHiddenKeys ? this.#desired : []);
		for (const pair of pairs) {
			let part = isUnchanged(pair) ? this.#desired.get(pair.Key) : undefined;
			if (part === undefined) {
				const { bans, invalid } = parseBans(kvBytes(pair).toString());
				if (invalid[0] !== undefined)
					log.warn(`routes: ignoring invalid bans in ${quoteShort(pair.Key)}, such as ${quoteShort(invalid[0])}`);
				part = createBanPart(bans, clock.nowMs());
				// Yield, so that a long list does not delay route changes.
				await pause(0, clock);
			}
			list.set(pair.Key, part);
		}

		this.#desired = list;
		this.#deps.activity.notify();
		this.#indexes = new Map(pairs.map(({ Key, ModifyIndex }) => [Key, ModifyIndex]));
	}

	async #syncLoop(): Promise<void> {
		const { clock, activity, signal, log } = this.#deps;
		while (!signal.aborted) {
			this.#desired = withoutExpiredBans(this.#desired, clock.nowMs());

			// Write and send independently, so that a full disk does not keep a ban from reaching HAProxy.
			const results = await Promise.allSettled([this.#writeFile(this.#desired), this.#sendToHaproxy(this.#desired)]);
			const [error] = results.flatMap((result) => (result.status === "rejected" ? errorMessage(result.reason) : []));

			// A reload can interrupt a single attempt, so report an error only from the second failure in a row.
			const isPersistent = error !== undefined && this.#error !== undefined;
			if (isPersistent && error !== this.#error) {
				log.warn(`routes: failed to update the bans: ${error}; retrying`);
				activity.notify();
			}
			this.#error = error === undefined || isPersistent ? error : "";

			const expiryTimes = [...this.#desired.values()].map(({ nextExpiryAtMs }) => nextExpiryAtMs);
			const dueInMs = Math.min(...expiryTimes) - clock.nowMs();
			if (isPersistent) await pause(retryMs, clock, signal);
			else await activity.pause(pollMs, signal, { hasWork: error !== undefined, dueInMs });
		}
	}

	async #writeFile(list: BanList): Promise<void> {
		if (list === this.#written) return;
		await writeFileAtomic(this.#path, [...list.values()].map(({ text }) => text).join(""), { mode: 0o600 });
		this.#written = list;
	}

	async #sendToHaproxy(list: BanList): Promise<void> {
		const pid = this.#deps.driver.status().process?.pid;
		// A new HAProxy process may have read an outdated version of the file, so it gets the complete list instead of the
		// changes.
		const before = this.#sent?.pid === pid ? this.#sent?.list : undefined;
		if (pid === undefined || before === list) return;

		const changes = before && this.#hasMap ? diffBans(before, list, changesMax) : undefined;
		// If a command fails, the contents of the map are unknown, so the next attempt must replace all of it.
		this.#sent = undefined;
		if (changes === undefined) await this.#replaceMap(list);
		else {
			await this.#addNetworks(this.#path, changes.added);
			for (const network of changes.removed) await this.#runMapCommand(`del map ${this.#path} ${network}`);
		}

		this.#sent = { pid, list };
	}

	/** Replaces HAProxy's map atomically, by filling a new version and then committing it. */
	async #replaceMap(list: BanList): Promise<void> {
		const command = `prepare map ${this.#path}`;
		const response = await this.#deps.driver.ask(command);
		this.#hasMap = !response.startsWith("Unknown map");
		if (!this.#hasMap) return;

		const version = /^New version created: (\d+)/.exec(response)?.[1];
		if (version === undefined) throw commandRefusedError(command, response);
		for (const part of list.values()) await this.#addNetworks(`@${version} ${this.#path}`, networksIn(part));
		await this.#runMapCommand(`commit map @${version} ${this.#path}`);
	}

	async #addNetworks(map: string, networks: readonly string[]): Promise<void> {
		for (let offset = 0; offset < networks.length; offset += batchSize)
			// `<<` starts a payload with one `KEY VALUE` line per entry. The value is always 1, because only the key matters.
			await this.#runMapCommand(`add map ${map} <<\n${networks.slice(offset, offset + batchSize).join(" 1\n")} 1\n`);
	}

	async #runMapCommand(command: string): Promise<void> {
		const response = (await this.#deps.driver.ask(command)).trim();
		if (response !== "") throw commandRefusedError(command, response);
	}
}
