import { createHash } from "node:crypto";
import { InOrder } from "../../lib/async/in-order.ts";
import type { Disk } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { type Logger, silentLogger } from "../../lib/log/index.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";
import { storedCheck, storedService, storedTtlState, type TtlState } from "./stored-records.ts";

/** Stores registrations across restarts. The promises resolve when the change would survive a crash. */
export interface LocalStore {
	/**
	 * Loads everything that was stored. A damaged file is logged and renamed to `NAME.damaged`, and only its record is lost. Fails with
	 * `LOCAL_STATE_CORRUPT` if a newer version wrote a file, because that version can still read it.
	 */
	load(): Promise<{ services: LocalService[]; checks: LocalCheck[]; ttlStates: TtlState[] }>;
	saveService(service: LocalService): Promise<void>;
	removeService(id: string): Promise<void>;
	saveCheck(check: LocalCheck): Promise<void>;
	removeCheck(id: string): Promise<void>;
	saveTtlState(state: TtlState): Promise<void>;
	removeTtlState(checkId: string): Promise<void>;
	/** Returns whether services or checks are being written or removed. */
	isChanging(): boolean;
}

/** Converts the JSON of another program's files. The results are validated like disco's own records. The functions may throw any error. */
export interface ForeignRecords {
	service(file: unknown): unknown;
	check(file: unknown): unknown;
	state(file: unknown): unknown;
}

/** Files with a higher version are refused, because this disco could misread them. */
const formatVersion = 1;

const stored = { service: storedService, check: storedCheck, state: storedTtlState } as const;

const names = { service: "service in it", check: "check in it", state: "last report of a TTL check" } as const;
const advice = {
	service: "register it again",
	check: "register it again",
	state: "the check starts with the status of its registration",
} as const;

/** Stores nothing, for `-dev`. */
export const memoryStore: LocalStore = {
	load: async () => ({ services: [], checks: [], ttlStates: [] }),
	saveService: async () => {},
	removeService: async () => {},
	saveCheck: async () => {},
	removeCheck: async () => {},
	saveTtlState: async () => {},
	removeTtlState: async () => {},
	isChanging: () => false,
};

/**
 * Stores each service, check and TTL state in a JSON file of its own, in `services/`, `checks/` and `checks/state/` below `root`. The files
 * have mode 0600, because they contain tokens, and are replaced atomically. Ids can contain any character, so the name of a file is the
 * SHA-256 of its id.
 */
export function createDiskStore(
	disk: Disk,
	root: string,
	logger: Logger = silentLogger,
	foreign?: ForeignRecords,
): LocalStore {
	const dirs = { service: `${root}/services`, check: `${root}/checks`, state: `${root}/checks/state` } as const;
	const pathOf = (kind: keyof typeof dirs, id: string) =>
		`${dirs[kind]}/${createHash("sha256").update(id).digest("hex")}`;
	/** The operations on each path. A removal must wait for the write before it. */
	const underWay = new Map<string, InOrder>();
	/** Number of operations on services and checks. */
	let changeCount = 0;

	function inOrder(kind: keyof typeof dirs, path: string, operation: () => Promise<void>): Promise<void> {
		const change = kind === "state" ? 0 : 1;
		changeCount += change;
		const operations = underWay.get(path) ?? new InOrder();
		underWay.set(path, operations);
		const mine = operations.run(operation);
		const settled = operations.idle();
		void settled.then(() => {
			changeCount -= change;
			if (operations.idle() === settled) underWay.delete(path);
		});
		return mine;
	}

	const remove = (kind: keyof typeof dirs, id: string) => {
		const path = pathOf(kind, id);
		return inOrder(kind, path, () => disk.remove(path));
	};

	async function save(kind: keyof typeof dirs, id: string, value: unknown): Promise<void> {
		const text = JSON.stringify({ version: formatVersion, [kind]: value });
		const path = pathOf(kind, id);
		const write = () => disk.writeAtomic(path, new TextEncoder().encode(text), 0o600);
		await inOrder(kind, path, () =>
			write().catch(async (error: unknown) => {
				if (errorCode(error) !== "ENOENT") throw notStored(path, error);
				// This is the first record of its kind, or somebody deleted the folder.
				await disk.makeDir(dirs[kind]);
				await write();
			}),
		);
	}

	async function loadAll<Value>(kind: keyof typeof dirs): Promise<Value[]> {
		const values: Value[] = [];
		for (const name of await disk.list(dirs[kind])) {
			// Skip folders and the temporary files that a crash left behind.
			if (!/^[0-9a-f]{64}$/.test(name)) continue;
			const path = `${dirs[kind]}/${name}`;
			const bytes = await disk.read(path).catch((error: unknown) => {
				// Bad sectors of a disk must not prevent the start: only the files on them are lost.
				logger.error(`failed to read ${path}, and the ${names[kind]} is lost; ${advice[kind]}`, {
					error: errorMessage(error),
				});
				return undefined;
			});
			if (bytes === undefined) continue;
			const value = parseFile(path, kind, bytes, foreign);
			if (value === undefined) await setAside(kind, path);
			else values.push(value as Value);
		}
		return values;
	}

	async function setAside(kind: keyof typeof dirs, path: string): Promise<void> {
		const kept = `${path}.damaged`;
		logger.error(`${path} is damaged, and the ${names[kind]} is lost; ${advice[kind]}`, { kept });
		try {
			await disk.rename(path, kept);
		} catch (error) {
			logger.warn("failed to rename a damaged file", { path, error: errorMessage(error) });
		}
	}

	return {
		load: async () => ({
			services: await loadAll<LocalService>("service"),
			checks: await loadAll<LocalCheck>("check"),
			ttlStates: await loadAll<TtlState>("state"),
		}),
		saveService: ({ content, token }) => save("service", content.id, { content, token }),
		removeService: (id) => remove("service", id),
		// Without the check's result: after a restart, a check starts with the status of its registration, like in Consul.
		saveCheck: ({ registered: plan, token }) =>
			save("check", plan.content.checkId, { plan, content: plan.content, token }),
		removeCheck: (id) => remove("check", id),
		saveTtlState: (state) => save("state", state.checkId, state),
		removeTtlState: (checkId) => remove("state", checkId),
		isChanging: () => changeCount > 0,
	};
}

function notStored(path: string, error: unknown): DiscoError {
	const why = errorCode(error) === "ENOSPC" ? "the disk is full" : errorMessage(error);
	return new DiscoError(
		"REGISTRATION_NOT_STORED",
		`failed to write ${path}: ${why}. The registration is valid until this agent stops; register again when the agent can write`,
		{ cause: error },
	);
}

/** Returns undefined if the file is damaged. After a power failure, a file can be empty or full of zero bytes. */
function parseFile(
	path: string,
	kind: "service" | "check" | "state",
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
	if (!("version" in parsed)) return foreignRecord(kind, parsed, foreign);
	if (typeof parsed.version === "number" && parsed.version > formatVersion) {
		throw new DiscoError(
			"LOCAL_STATE_CORRUPT",
			`${path} has format version ${parsed.version}, this disco reads ${formatVersion}; start the version that wrote it`,
		);
	}
	const value = (parsed as unknown as Readonly<Record<string, unknown>>)[kind];
	return parsed.version === formatVersion ? stored[kind](value) : undefined;
}

function foreignRecord(kind: keyof typeof stored, file: unknown, foreign: ForeignRecords | undefined): unknown {
	try {
		return stored[kind](foreign?.[kind](file));
	} catch {
		return undefined;
	}
}
