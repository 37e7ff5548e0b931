import { existsSync } from "node:fs";
import { readFile, rename, stat, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { uuid } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeDisk, nodeRandom, writeFileAtomic } from "../../lib/node/index.ts";
import { type DirectoryLock, lockDir } from "./directory-lock.ts";

/** A data directory that this process has locked. */
export interface DataDirectory {
	readonly path: string;
	readonly nodeId: string;
	/** Whether no agent has run in this directory before. */
	readonly isNew: boolean;
	readonly lock: DirectoryLock;
	/** Releases the lock, so that another agent can use the directory. May be called several times. */
	release(): void;
}

/**
 * Creates the directory if it does not exist, locks it, and reads or creates the node's ID. If the ID file is missing
 * or empty, `recoverId` is called; it returns the lost ID, or undefined if a new ID can be used.
 *
 * Fails with `DATA_FOLDER_UNUSABLE` (not a directory, or not writable) or `DATA_FOLDER_IN_USE` (locked by another
 * running agent).
 */
export async function openDataDir(
	path: string,
	configuredNodeId: string,
	recoverId: () => Promise<string | undefined>,
	logger: Logger,
): Promise<DataDirectory> {
	try {
		await nodeDisk.makeDir(path);
		// Write a test file, because an existing directory may not be writable (different owner, read-only mount).
		const probe = join(path, `.probe.${process.pid}`);
		await writeFile(probe, "");
		await unlink(probe);
	} catch (error) {
		throw unusableDirError(path, error);
	}

	const lock = await lockDir(path).catch((error: unknown) => {
		throw error instanceof DiscoError ? error : unusableDirError(path, error);
	});

	try {
		await checkSubdirs(path, logger);
		const isNew = !existsSync(join(path, "node-id"));
		return {
			path,
			isNew,
			nodeId: await loadNodeId(path, configuredNodeId, recoverId, logger),
			lock,
			release: lock.release,
		};
	} catch (error) {
		lock.release();
		throw error instanceof DiscoError ? error : unusableDirError(path, error);
	}
}

/** The directories with registrations. They can be recreated, because services can be registered again. */
const replaceableDirs = ["services", "checks", "checks/state"];
/** The directories that cannot be recreated. */
const requiredDirs = ["serf", "raft"];

/**
 * Checks that the subdirectories are not files, because repairing the file system after a crash can turn a directory
 * into a file. For a replaceable directory, the file is moved aside; for a required one, this function fails.
 */
async function checkSubdirs(path: string, logger: Logger): Promise<void> {
	for (const name of [...replaceableDirs, ...requiredDirs]) {
		const dir = join(path, name);
		const found = await stat(dir).catch(() => undefined);
		if (found === undefined || found.isDirectory()) continue;

		if (requiredDirs.includes(name))
			throw new DiscoError(
				"DATA_FOLDER_UNUSABLE",
				`${dir} is a file, but it must be a directory; restore the directory, or move the file away`,
			);

		const movedTo = `${dir}.damaged`;
		await rename(dir, movedTo);
		logger.error(`${dir} was a file instead of a directory, so its registrations are lost; register them again`, {
			kept: movedTo,
		});
	}
}

/**
 * Returns the node's ID and saves it in the file `node-id`. In order of preference, it is the configured ID, the stored
 * one, a recovered one, or a new one.
 */
async function loadNodeId(
	path: string,
	configuredId: string,
	recoverId: () => Promise<string | undefined>,
	logger: Logger,
): Promise<string> {
	const file = join(path, "node-id");
	const text = await readFile(file, "utf8").catch((error: unknown) => {
		if (errorCode(error) === "ENOENT") return undefined;
		throw error;
	});

	// After a power cut, a small file can be empty or full of zero bytes.
	const storedId = (text ?? "").replaceAll("\0", "").trim().toLowerCase();
	if (storedId !== "" && !/^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(storedId)) {
		throw new DiscoError(
			"DATA_FOLDER_UNUSABLE",
			`${file} does not contain a UUID; remove the file, and the agent will recover its ID from the Raft log or create a new one`,
		);
	}

	if (configuredId === "" && storedId !== "") return storedId;

	const recoveredId = configuredId === "" ? await recoverId() : undefined;
	const id = configuredId !== "" ? configuredId : (recoveredId ?? uuid(nodeRandom));
	if (id === storedId) return id;

	if (recoveredId !== undefined)
		logger.warn(`${file} was missing or empty; the node keeps the ID that is in its Raft log`, { id });
	else if (text !== undefined && storedId === "" && configuredId === "")
		logger.warn(`${file} was empty; the node now has a new ID`, { id });

	await writeFileAtomic(file, id, { mode: 0o600 });
	return id;
}

function unusableDirError(path: string, error: unknown): DiscoError {
	return new DiscoError(
		"DATA_FOLDER_UNUSABLE",
		`data directory ${path} cannot be used: ${errorMessage(error)}; set -data-dir to a directory that this user can write to`,
	);
}
