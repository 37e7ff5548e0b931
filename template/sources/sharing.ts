import { createHash } from "node:crypto";
import { deflateSync, inflateSync } from "node:zlib";
import { type Client, kvBytes } from "../../client/index.ts";
import { formatDuration } from "../../lib/duration.ts";
import { type Clock, pause, type Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { KvPair } from "../../protocol/api/index.ts";
import { createDenialTracker } from "../../protocol/tools/denial-tracker.ts";
import type { DedupConfig, TemplateConfig } from "../config/index.ts";

/** The data that a template was rendered from, by dependency ID. */
export type SharedData = ReadonlyMap<string, unknown>;

/**
 * Implements deduplication (test/conformance/template/RUNNER.md). When several programs have the same template, only
 * one of them, the leader, queries the agent for its data. The leader stores the data under a key that it has locked,
 * and the other programs watch only that key.
 */
export interface Sharing {
	/** Returns whether this program is the leader for the template at `position`, and therefore queries its data. */
	isLeader(position: number): boolean;
	/** Publishes the data from which the leader has rendered a template. */
	publish(position: number, data: SharedData): void;
	/** Starts competing for the leadership of each template. */
	start(): void;
	/** Releases the locks, which also removes the shared data. */
	close(): Promise<void>;
}

/** The `Flags` value that marks a key as a lock. Consul's lock command and consul-template use the same value. */
const lockFlag = 0x2ddccbc058a50c18n;
const sessionName = "Consul-Template de-duplication";
const retryMs = 5_000;

export interface SharingSettings {
	readonly client: Client;
	readonly clock: Clock;
	readonly config: DedupConfig;
	readonly templates: readonly TemplateConfig[];
	/** The source text of each template, in the same order as `templates`. */
	readonly contents: readonly string[];
	readonly waitMs: number;
	readonly log: Logger;
	/** Called with the data that another program has published as the leader. */
	readonly onData: (data: SharedData) => void;
	/** Called when this program has gained or lost the leadership of a template. */
	readonly onLeadershipChange: () => void;
}

export function createSharing(settings: SharingSettings): Sharing {
	const { client, clock, config, log } = settings;
	const keys = settings.templates.map(
		(template, position) => `${config.prefix}${templateHash(template, settings.contents[position] ?? "")}/data`,
	);

	const leading = new Set<number>();
	// The data that was last published for each template, to avoid writing the same data again.
	const published = new Map<number, string>();
	const abort = new AbortController();
	const { signal } = abort;
	const loops: Promise<void>[] = [];

	const refusals = createDenialTracker();
	// A permission error that was already logged is repeated only at debug level.
	const warn = (subject: string, error: unknown) => {
		const isNews = !(error instanceof Error) || refusals.shouldLog(subject, error);
		log[isNews ? "warn" : "debug"](`(dedup) ${subject}: ${errorMessage(error)}`);
	};

	let session: string | undefined;
	let sessionRequest: Promise<void> | undefined;
	let renewal: Timer | undefined;

	function setLeading(position: number, isLeader: boolean): void {
		if (leading.has(position) === isLeader) return;

		if (isLeader) leading.add(position);
		else leading.delete(position);
		published.delete(position);

		log.info(`(dedup) ${isLeader ? "leader" : "not the leader"} for ${keys[position]}`);
		settings.onLeadershipChange();
	}

	/** Renews the session, or creates one. All templates share the session, so concurrent calls share one request. */
	function ensureSession(): Promise<void> {
		sessionRequest ??= renewOrCreate().finally(() => {
			sessionRequest = undefined;
		});
		return sessionRequest;
	}

	async function renewOrCreate(): Promise<void> {
		const alive = session !== undefined && (await client.session.renew(session)) !== undefined;
		if (!alive) {
			session = await client.session.create({
				Name: sessionName,
				Behavior: "delete",
				LockDelay: "1ms",
				TTL: formatDuration(config.ttlMs),
			});
		}
	}

	function renewLater(): void {
		renewal = clock.after(config.ttlMs / 2, () => {
			void ensureSession()
				.catch((error: unknown) => warn("session", error))
				.finally(() => {
					if (!signal.aborted) renewLater();
				});
		});
	}

	/**
	 * Watches the key of one template. Acquires the lock if it is free, and otherwise uses the data of the program that
	 * holds it.
	 */
	async function competeForLock(position: number): Promise<void> {
		const key = keys[position] ?? "";
		let index = 0;
		while (!signal.aborted) {
			try {
				if (session === undefined) await ensureSession();
				const response = await client.kv.get(key, { index, waitMs: settings.waitMs, signal });
				index = response.index;

				const holder = response.value?.Session;
				if (holder === undefined && session !== undefined) {
					const acquired = await client.kv.put(key, "", { acquire: session, flags: lockFlag, signal });
					if (acquired) setLeading(position, true);
					// Read the key again without blocking, to see who holds the lock now.
					index = 0;
				} else if (holder !== session) {
					setLeading(position, false);
					if (response.value !== undefined) applySharedData(response.value);
				}
			} catch (error) {
				if (signal.aborted) return;
				warn(key, error);
				await pause(retryMs, clock, signal);
			}
		}
	}

	function applySharedData(pair: KvPair): void {
		const bytes = kvBytes(pair);
		if (bytes.length > 0) settings.onData(decodeShared(bytes));
	}

	return {
		isLeader: (position) => leading.has(position),
		publish(position, data) {
			const key = keys[position];
			const text = encodeShared(data);
			if (key === undefined || session === undefined || published.get(position) === text) return;

			published.set(position, text);
			client.kv.put(key, deflateSync(text), { acquire: session, flags: lockFlag, signal }).catch((error: unknown) => {
				published.delete(position);
				if (!signal.aborted) warn(key, error);
			});
		},
		start() {
			renewLater();
			for (const position of keys.keys()) loops.push(competeForLock(position));
		},
		async close() {
			abort.abort();
			renewal?.cancel();
			await Promise.all(loops);
			if (session !== undefined) await client.session.destroy(session).catch(() => undefined);
		},
	};
}

/**
 * Returns a hash that identifies a template. Programs share a template only if its source, contents and destination are
 * the same.
 */
function templateHash(template: TemplateConfig, contents: string): string {
	const text = [template.source ?? "", contents, template.destination].join("\0");
	return createHash("sha256").update(text).digest("hex");
}

/**
 * Encodes shared data as JSON. Bigints, which occur in the flags of keys, are wrapped because JSON does not support
 * them.
 */
function encodeShared(data: SharedData): string {
	return JSON.stringify([...data], (_, value: unknown) =>
		typeof value === "bigint" ? { $bigint: String(value) } : value,
	);
}

function decodeShared(bytes: Uint8Array): SharedData {
	const pairs = JSON.parse(inflateSync(bytes).toString("utf8"), (_, value: unknown) =>
		typeof value === "object" && value !== null && "$bigint" in value ? BigInt(String(value.$bigint)) : value,
	) as [string, unknown][];
	return new Map(pairs);
}
