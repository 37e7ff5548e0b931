import type { Client, TxnKvOperation } from "../../../client/index.ts";
import { cleanKey, isHttpStatus, kvBytes } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { KvPair } from "../../../protocol/api/index.ts";
import { type Command, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { type HiddenEntries, keysBelow } from "../../input/hidden-entries.ts";

/** The API's limit on operations per transaction. */
const operationsMax = 64;

const flags = {
	force: { kind: "bool", usage: "Overwrite existing keys" },
	recurse: { kind: "bool", usage: "Copy all keys from the prefix FROM to the prefix TO" },
	datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
	...clientFlags,
} as const;

export const kvCp = createCopyCommand("cp", "Copy a key, or everything below a prefix, with its flags.", {
	move: false,
});
export const kvMv = createCopyCommand(
	"mv",
	"Rename a key, or everything below a prefix. A single key is renamed atomically.",
	{
		move: true,
	},
);

/** Creates `kv cp` or `kv mv`. They differ only in whether the source keys are deleted. */
function createCopyCommand(name: string, about: string, { move }: { readonly move: boolean }): Command {
	return simpleCommand({
		usage: "[options] FROM TO",
		about: `${about} An existing key is overwritten only with -force.`,
		examples: [`disco kv ${name} app/old app/new`, `disco kv ${name} -recurse staging/ production/`],
		flags,
		// TO may begin with a dash, so up to two words count as arguments and not as options.
		literal: (words) => words.length <= 2,
		async run({ values, rest }, io) {
			requireArguments(rest, 2, 2, "FROM and TO");
			const [from = "", to = ""] = rest.map(cleanKey);
			if (from === to) throw new DiscoError("ARGUMENT_INVALID", `FROM and TO are both ${from}`);

			const recurse = values.recurse === true;
			if (move && recurse && to.startsWith(from)) {
				throw new DiscoError("ARGUMENT_INVALID", `${to} is below ${from}: the keys would be moved into themselves`);
			}

			const force = values.force === true;
			const destinationKey = (pair: KvPair) => to + pair.Key.slice(from.length);

			return withClient(values, io, async (client, _read, hidden) => {
				const pairs = recurse ? await readAllKeys(client, from, hidden) : await readSingleKey(client, from);
				if (pairs.length === 0) {
					const hasKeysWithPrefix = !recurse && (await client.kv.keys(from, { separator: "/" })).value.length > 0;
					const hint = hasKeysWithPrefix
						? `; use -recurse to ${move ? "rename" : "copy"} the keys with this prefix`
						: "";
					throw new DiscoError("KV_NOT_FOUND", recurse ? `no key begins with ${from}` : `no key ${from} exists${hint}`);
				}

				if (!recurse && from.endsWith("/") && pairs[0]?.Secret)
					throw new DiscoError(
						"ARGUMENT_INVALID",
						"a secret whose name ends in a slash can be copied only with -recurse",
					);

				// Only the server can copy a secret, because a transaction cannot mark a key.
				const hasSecrets = pairs.some(({ Secret }) => Secret);
				const wasCopiedAtomically =
					(pairs.length > 1 || hasSecrets) && (await copyAtomically(client, { from, to, recurse, move, force }));
				if (wasCopiedAtomically) {
					io.stdout(pairs.map((pair) => formatResultLine(move, pair.Key, destinationKey(pair))).join(""));
					return 0;
				}

				if (hasSecrets)
					throw new DiscoError(
						"KV_CHANGE_TOO_LARGE",
						"keys with secrets are copied only in one step, and these are too many; nothing was written. Use a longer prefix",
					);

				// Otherwise, write the keys in a series of transactions. A copy takes up to two operations per key, and a move
				// three. All operations for one key must be in the same transaction.
				const batchSize = Math.floor(operationsMax / (move ? 3 : 2));
				for (let start = 0; start < pairs.length; start += batchSize) {
					const batch = pairs.slice(start, start + batchSize).map((pair) => ({ pair, to: destinationKey(pair) }));
					const operations = batch.flatMap((each) => buildOperations(each, { move, force }));

					const result = await client.txn.kv(operations);
					if (!result.committed) throw batchConflictError(result.errors, start);

					for (const each of batch) io.stdout(formatResultLine(move, each.pair.Key, each.to));
				}
				return 0;
			});
		},
	});
}

/**
 * Returns the error for a rejected transaction. `writtenCount` is the number of keys that earlier transactions wrote.
 */
function batchConflictError(errors: readonly { readonly What: string }[], writtenCount: number): DiscoError {
	const reasons = [...new Set(errors.map(({ What }) => What))].join("; ");
	const progressNote = writtenCount === 0 ? "nothing was written" : `${writtenCount} keys were already written`;
	return new DiscoError("KV_CONFLICT", `${reasons} (${progressNote}); use -force to overwrite existing keys`);
}

/**
 * Copies a key or a prefix atomically. Returns false if the agent cannot do that, either because it has no such
 * endpoint (404, from Consul) or because the data exceeds the size limit for an atomic copy (413).
 */
async function copyAtomically(
	client: Client,
	{
		from,
		to,
		recurse,
		move,
		force,
	}: {
		readonly from: string;
		readonly to: string;
		readonly recurse: boolean;
		readonly move: boolean;
		readonly force: boolean;
	},
): Promise<boolean> {
	const options = { recurse, move, overwrite: force };
	try {
		// Without -force, use a dry run to check that none of the destination keys exists.
		if (!force) {
			const { Changed, Equal } = await client.kv.copy(from, to, { ...options, dry: true });
			const [existing] = [...Changed, ...Equal];
			if (existing !== undefined) {
				const reason = `key ${JSON.stringify(existing)} exists`;
				throw new DiscoError("KV_CONFLICT", `${reason} (nothing was written); use -force to overwrite existing keys`);
			}
		}

		await client.kv.copy(from, to, options);
		return true;
	} catch (error) {
		if (isHttpStatus(error, 404) || isHttpStatus(error, 413)) return false;
		throw error;
	}
}

function formatResultLine(move: boolean, from: string, to: string): string {
	return `${move ? "Moved" : "Copied"}: ${from} -> ${to}\n`;
}

async function readAllKeys(client: Client, prefix: string, hidden: HiddenEntries): Promise<readonly KvPair[]> {
	const stored = await client.kv.list(prefix, { mask: true });
	await hidden.refuse(stored, keysBelow(prefix));
	return stored.value;
}

async function readSingleKey(client: Client, key: string): Promise<readonly KvPair[]> {
	const { value } = await client.kv.get(key, { mask: true });
	return value === undefined ? [] : [value];
}

/**
 * Returns the operations for one key. A move deletes the source only if it has not changed since it was read, so that
 * no write is lost.
 */
function buildOperations(
	{ pair, to }: { readonly pair: KvPair; readonly to: string },
	{ move, force }: { readonly move: boolean; readonly force: boolean },
): TxnKvOperation[] {
	return [
		...(force ? [] : [{ verb: "check-not-exists" as const, key: to }]),
		{ verb: "set", key: to, value: kvBytes(pair), flags: pair.Flags },
		...(move ? [{ verb: "delete-cas" as const, key: pair.Key, index: pair.ModifyIndex }] : []),
	];
}
