import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import {
	createWriteOrigin,
	type KvChange,
	type KvChanged,
	type KvChangeOptions,
	type Server,
	type SoleWriter,
} from "../endpoints/index.ts";
import { planChange } from "./kv-plan.ts";
import type { KvSecrets } from "./kv-secrets.ts";

/**
 * The maximum number of attempts at a change. An attempt fails if another client writes one of its keys in the
 * meantime.
 */
const attemptsMax = 5;

interface ChangeContext {
	readonly clock: Clock;
	readonly secrets: KvSecrets;
	readonly options: KvChangeOptions;
}

/**
 * Applies a change to several keys (a copy, import, delete or undo) as one ordinary transaction, so that every version
 * of disco can read it from the log. Fails with the errors of `planChange`, with `KV_CONFLICT` if existing keys would
 * be overwritten, with `KV_PREVIEW_OUTDATED`, or with `KV_BUSY` if concurrent writes made every attempt fail.
 */
export function changeKeys(server: Server, change: KvChange, context: ChangeContext): Promise<KvChanged> {
	// `delete-tree` has no condition, so it would also delete a key whose write is still on its way through the log.
	const { previewId, isDryRun } = context.options;
	const deletesTree = change.kind === "delete" && change.names.some((name) => name.endsWith("/"));
	if (deletesTree && previewId && !isDryRun) return server.alone((writer) => planAndApply(writer, change, context));

	return planAndApply(server, change, context);
}

async function planAndApply(
	server: SoleWriter,
	change: KvChange,
	{ clock, secrets, options }: ChangeContext,
): Promise<KvChanged> {
	await server.admit(options);

	for (let attempt = 0; attempt < attemptsMax; attempt++) {
		// An undo reads the history, so wait until the history has recorded all deletions.
		if (change.kind === "undo") await server.store.settled();
		const { operations, changed, preview } = planChange({ ...server, secrets }, change, options);
		if (options.isDryRun) return { index: 0, ...changed, preview };

		if (options.previewId && options.previewId !== preview.id)
			throw new DiscoError("KV_PREVIEW_OUTDATED", "the keys have changed since the preview; nothing was written");
		if ("overwrites" in change && !change.overwrites) rejectOverwrites(changed.changed);
		if (operations.length === 0) return { index: 0, ...changed };

		const command = { kind: "txn", operations, origin: createWriteOrigin(options, clock) } as const;
		const { index, result } = await server.apply(options, command).catch((error: unknown) => {
			throw errorCode(error) === "ENTRY_TOO_LARGE" ? tooManyBytes(server.entryBytesMax) : error;
		});
		if (result.value) return { index, ...changed };
	}

	throw new DiscoError("KV_BUSY", "other clients changed the same keys; nothing was written. Try again", {
		retryable: true,
	});
}

function rejectOverwrites(names: readonly string[]): void {
	if (names.length === 0) return;
	const examples = `${names.slice(0, 3).join(", ")}${names.length > 3 ? " ..." : ""}`;
	const subject = names.length === 1 ? "1 key exists" : `${names.length} keys exist`;
	throw new DiscoError(
		"KV_CONFLICT",
		`${subject} with a different value (${examples}); nothing was written. Use overwrite to replace existing values`,
	);
}

function tooManyBytes(bytesMax: number): DiscoError {
	return new DiscoError(
		"KV_CHANGE_TOO_LARGE",
		`the keys and values exceed ${bytesMax / 1024 ** 2} MiB in total; nothing was written. Change one prefix at a time`,
	);
}
