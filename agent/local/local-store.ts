import { createHash } from "node:crypto";
import { InOrder } from "../../lib/async/in-order.ts";
import type { Disk } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { type Logger, silentLogger } from "../../lib/log/index.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";
import {
	type Override,
	parseStoredCheck,
	parseStoredOverride,
	parseStoredService,
	parseStoredTtlState,
	type TtlState,
} from "./stored-records.ts";

/** Stores registrations across restarts. Each promise resolves once the change would survive a crash. */
export interface LocalStore {
	/**
	 * Loads everything that was stored. A damaged file is logged and renamed to `NAME.damaged`, and only its record is
	 * lost. A file from a newer version is left intact, because that version can still read it, and loading fails with
	 * `LOCAL_STATE_CORRUPT`.
	 */
	load(): Promise<{ services: LocalService[]; checks: LocalCheck[]; ttlStates: TtlState[]; overrides: Override[] }>;
	saveService(service: LocalService): Promise<void>;
	removeService(id: string): Promise<void>;
	saveCheck(check: LocalCheck): Promise<void>;
	removeCheck(id: string): Promise<void>;
	saveTtlState(state: TtlState): Promise<void>;
	removeTtlState(checkId: string): Promise<void>;
	saveOverride(override: Override): Promise<void>;
	removeOverride(key: string): Promise<void>;
	/** Returns whether services or checks are being written or removed. */
	isChanging(): boolean;
}

/**
 * Converts the parsed JSON files of another program, such as Consul, into disco's records. It is used for files without
 * a `version` field. The results are validated like disco's own records. If a function throws, the file counts as
 * damaged.
 */
export interface ForeignRecords {
	service(file: unknown): unknown;
	check(file: unknown): unknown;
	state(file: unknown): unknown;
}

/** Files with a higher version are rejected, because this version of disco could misread them. */
const formatVersion = 1;

const recordParsers = {
	service: parseStoredService,
	check: parseStoredCheck,
	state: parseStoredTtlState,
	override: parseStoredOverride,
} as const;

/** Parts of the log message about a lost file: "..., so the DESCRIPTION is lost; ADVICE". */
const recordDescriptions = {
	service: "service stored in that file",
	check: "check stored in that file",
	state: "last report of a TTL check",
	override: "changed weight or maintenance of a container",
} as const;
const advice = {
	service: "register it again",
	check: "register it again",
	state: "the check starts with the status that it was registered with",
	override: "set it again",
} as const;

/** A store that keeps nothing, for `-dev`. */
export const memoryStore: LocalStore = {
	load: async () => ({ services: [], checks: [], ttlStates: [], overrides: [] }),
	saveService: async () => {},
	removeService: async () => {},
	saveCheck: async () => {},
	removeCheck: async () => {},
	saveTtlState: async () => {},
	removeTtlState: async () => {},
	saveOverride: async () => {},
	removeOverride: async () => {},
	isChanging: () => false,
};

/**
 * Stores each record in its own JSON file, in `services/`, `checks/`, `checks/state/` and `overrides/` under `root`.
 * The files are replaced atomically, and have mode 0600 because they contain tokens. IDs can contain any character, so
 * each file is named after the SHA-256 of its ID.
 */
export function createDiskStore(
	disk: Disk,
	root: string,
	logger: Logger = silentLogger,
	foreign?: ForeignRecords,
): LocalStore {
	const dirs = {
		service: `${root}/services`,
		check: `${root}/checks`,
		state: `${root}/checks/state`,
		override: `${root}/overrides`,
	} as const;
	const recordPath = (kind: keyof typeof dirs, id: string) =>
		`${dirs[kind]}/${createHash("sha256").update(id).digest("hex")}`;

	/**
	 * The queue of pending operations for each file. They run in order, so that a removal cannot overtake an earlier
	 * write.
	 */
	const pendingByPath = new Map<string, InOrder>();
	/** Number of pending operations on services and checks. */
	let changeCount = 0;

	function enqueue(kind: keyof typeof dirs, path: string, operation: () => Promise<void>): Promise<void> {
		const countedChange = kind === "service" || kind === "check" ? 1 : 0;
		changeCount += countedChange;

		const operations = pendingByPath.get(path) ?? new InOrder();
		pendingByPath.set(path, operations);
		const result = operations.run(operation);

		const settled = operations.idle();
		void settled.then(() => {
			changeCount -= countedChange;
			// Remove the queue, unless another operation has been added to it in the meantime.
			if (operations.idle() === settled) pendingByPath.delete(path);
		});
		return result;
	}

	const remove = (kind: keyof typeof dirs, id: string) => {
		const path = recordPath(kind, id);
		return enqueue(kind, path, () => disk.remove(path));
	};

	async function save(kind: keyof typeof dirs, id: string, value: unknown): Promise<void> {
		const text = JSON.stringify({ version: formatVersion, [kind]: value });
		const path = recordPath(kind, id);
		const write = () => disk.writeAtomic(path, new TextEncoder().encode(text), 0o600);

		await enqueue(kind, path, () =>
			write().catch(async (error: unknown) => {
				if (errorCode(error) !== "ENOENT") throw notStoredError(path, error);
				// The directory does not exist: this is the first record of its kind, or the directory was deleted.
				await disk.makeDir(dirs[kind]);
				await write();
			}),
		);
	}

	async function loadAll<Value>(kind: keyof typeof dirs): Promise<Value[]> {
		const values: Value[] = [];
		for (const name of await disk.list(dirs[kind])) {
			// Skip directories, and temporary files that a crash left behind.
			if (!/^[0-9a-f]{64}$/.test(name)) continue;

			const path = `${dirs[kind]}/${name}`;
			const bytes = await disk.read(path).catch((error: unknown) => {
				// Bad disk sectors must not prevent the agent from starting; only the affected files are lost.
				logger.error(`failed to read ${path}, so the ${recordDescriptions[kind]} is lost; ${advice[kind]}`, {
					error: errorMessage(error),
				});
				return undefined;
			});
			if (bytes === undefined) continue;

			const value = parseFile(path, kind, bytes, foreign);
			if (value === undefined) await renameDamagedFile(kind, path);
			else values.push(value as Value);
		}
		return values;
	}

	async function renameDamagedFile(kind: keyof typeof dirs, path: string): Promise<void> {
		const damagedPath = `${path}.damaged`;
		logger.error(`${path} is damaged, so the ${recordDescriptions[kind]} is lost; ${advice[kind]}`, {
			kept: damagedPath,
		});
		try {
			await disk.rename(path, damagedPath);
		} catch (error) {
			logger.warn("failed to rename a damaged file", { path, error: errorMessage(error) });
		}
	}

	return {
		load: async () => ({
			services: await loadAll<LocalService>("service"),
			checks: await loadAll<LocalCheck>("check"),
			ttlStates: await loadAll<TtlState>("state"),
			overrides: await loadAll<Override>("override"),
		}),
		saveService: ({ content, token, container }) => save("service", content.id, { content, token, container }),
		removeService: (id) => remove("service", id),
		// The check's result is not stored. As in Consul, a check starts with the status from its registration after a
		// restart.
		saveCheck: ({ registered: plan, token }) =>
			save("check", plan.content.checkId, { plan, content: plan.content, token }),
		removeCheck: (id) => remove("check", id),
		saveTtlState: (state) => save("state", state.checkId, state),
		removeTtlState: (checkId) => remove("state", checkId),
		saveOverride: (override) => save("override", override.key, override),
		removeOverride: (key) => remove("override", key),
		isChanging: () => changeCount > 0,
	};
}

function notStoredError(path: string, error: unknown): DiscoError {
	const reason = errorCode(error) === "ENOSPC" ? "the disk is full" : errorMessage(error);
	return new DiscoError(
		"REGISTRATION_NOT_STORED",
		`failed to write ${path}: ${reason}. The registration lasts only until this agent stops; register again once the agent can write to disk`,
		{ cause: error },
	);
}

/**
 * Parses a stored record. Returns undefined if the file is damaged; after a power failure, a file can be empty or full
 * of zero bytes.
 */
function parseFile(
	path: string,
	kind: keyof typeof recordParsers,
	bytes: Uint8Array,
	foreign: ForeignRecords | undefined,
): unknown {
	let parsed: unknown;
	try {
		parsed = JSON.parse(new TextDecoder().decode(bytes));
	} catch {
		return undefined;
	}

	if (typeof parsed !== "object" || parsed === null) return undefined;
	if (!("version" in parsed)) return kind === "override" ? undefined : parseForeignRecord(kind, parsed, foreign);
	if (typeof parsed.version === "number" && parsed.version > formatVersion) {
		throw new DiscoError(
			"LOCAL_STATE_CORRUPT",
			`${path} has format version ${parsed.version}, but this disco supports only version ${formatVersion}; run the disco version that wrote the file`,
		);
	}

	const value = (parsed as unknown as Readonly<Record<string, unknown>>)[kind];
	return parsed.version === formatVersion ? recordParsers[kind](value) : undefined;
}

function parseForeignRecord(kind: keyof ForeignRecords, file: unknown, foreign: ForeignRecords | undefined): unknown {
	try {
		return recordParsers[kind](foreign?.[kind](file));
	} catch {
		return undefined;
	}
}
