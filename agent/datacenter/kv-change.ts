import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import { type KvChange, type KvChanged, type KvChangeOptions, originOf, type Server } from "../endpoints/index.ts";
import { planChange } from "./kv-plan.ts";

/** Number of plans after which a change fails, because its keys were written by others each time. */
const attemptsMax = 5;

/**
 * Makes a change of several keys as one transaction, which every version of disco can read in the log. Errors: those of `planChange`,
 * `KV_CONFLICT` (existing keys would be overwritten), `KV_BUSY`.
 */
export async function changeKeys(
	server: Server,
	change: KvChange,
	{ clock, options }: { readonly clock: Clock; readonly options: KvChangeOptions },
): Promise<KvChanged> {
	await server.admit(options);
	for (let attempt = 0; attempt < attemptsMax; attempt++) {
		if (change.kind === "undo") await server.store.settled();
		const { operations, changed } = planChange(server.store, change, options.permissions);
		if (options.isDry) return { index: 0, ...changed };
		if ("overwrites" in change && !change.overwrites) refuseOverwriting(changed.changed);
		if (operations.length === 0) return { index: 0, ...changed };
		const command = { kind: "txn", operations, origin: originOf(options, clock) } as const;
		const { index, result } = await server.apply(options, command).catch(refuseTooLarge);
		if (result.value) return { index, ...changed };
	}
	throw new DiscoError("KV_BUSY", "other clients changed the same keys; nothing was written, try again", {
		retryable: true,
	});
}

function refuseOverwriting(names: readonly string[]): void {
	if (names.length === 0) return;
	const shown = `${names.slice(0, 3).join(", ")}${names.length > 3 ? " ..." : ""}`;
	const what = names.length === 1 ? "1 key exists" : `${names.length} keys exist`;
	throw new DiscoError(
		"KV_CONFLICT",
		`${what} with another value (${shown}); nothing was written, overwrite replaces them`,
	);
}

function refuseTooLarge(error: unknown): never {
	if (errorCode(error) !== "ENTRY_TOO_LARGE") throw error;
	throw new DiscoError(
		"KV_CHANGE_TOO_LARGE",
		"the keys and values have more than 2 MiB together; nothing was written, change one folder after the other",
		{ cause: error },
	);
}
