import { existsSync } from "node:fs";
import { type Client, cleanKey, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { createProgress } from "../../../lib/terminal/progress.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { exportBytesMax, type KvEntry, parseExport } from "../../../protocol/kv-export.ts";
import { type CommandIo, isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { readDataArgument } from "../../input/data-argument.ts";
import { messageWithAdvice } from "../../output/error-advice.ts";
import { findPlainKeys, reportPlainValues } from "./secrets.ts";

export const kvImport = simpleCommand({
	usage: "[options] DATA",
	about: `Import keys and values from the output of kv export or the API. DATA is the JSON itself, @FILE, or - for standard input. All data is validated
before the first key is written. Existing keys are overwritten.

With -format env, DATA is a file with NAME=value lines, or -. Quotes, comments and variables follow the rules of Docker Compose.`,
	examples: [
		"disco kv import @app.json",
		"disco kv export app/ | disco kv import -prefix copy/ -",
		"disco kv import -format env -prefix service/api/prod .env",
	],
	flags: {
		format: { kind: "string", usage: "Format of DATA: json (default) or env", placeholder: "format" },
		prefix: {
			kind: "string",
			usage: "Directory for the keys, with or without a trailing slash",
			placeholder: "prefix",
		},
		secret: { kind: "bool", usage: "Store all values encrypted" },
		...clientFlags,
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "the DATA");
		const { format = "json", prefix = "" } = values;
		const [data = ""] = rest;
		const mark = values.secret === true ? ({ secret: true } as const) : {};
		if (values.secret === true && format === "json" && data !== "-" && !data.startsWith("@"))
			throw new DiscoError(
				"ARGUMENT_INVALID",
				"-secret reads only @FILE or standard input; for a .env file, add -format env",
			);

		const parsedEntries = await readEntries(data, format, io);
		const entries = parsedEntries.map((entry) => ({ ...entry, ...mark, key: cleanKey(`${prefix}/${entry.key}`) }));
		if (entries.length === 0 && !isCompatible(io)) io.stderr("Nothing was written: the data has no keys\n");

		return withClient(values, io, async (client) => {
			const secretKeys = entries.filter(({ secret }) => secret).map(({ key }) => key);
			const plainKeys = await findPlainKeys(client, secretKeys);

			if (await importAtomically(client, entries)) io.stdout(writtenLines(entries));
			else {
				await precheckRiskyEntries(client, entries);
				await importInSteps(client, entries, io);
			}

			reportPlainValues(plainKeys, io);
			return 0;
		});
	},
});

function writtenLines(entries: readonly KvEntry[]): string {
	return entries.map(({ key }) => `Written: ${key}\n`).join("");
}

/** Writes the keys in order: each batch at once if the agent accepts that, and otherwise key by key. */
async function importInSteps(client: Client, entries: readonly KvEntry[], io: CommandIo): Promise<void> {
	const progress = createProgress("keys written", entries.length);
	let writtenCount = 0;
	const confirm = (written: readonly KvEntry[]) => {
		io.stdout(writtenLines(written));
		progress.add(written.length);
		writtenCount += written.length;
	};

	const fail = (what: string) => (error: unknown) => {
		const note = writtenCount === 0 ? "nothing was written" : `${writtenCount} of ${entries.length} keys were written`;
		throw importError(what, error, note);
	};

	try {
		for (const batch of splitIntoBatches(entries)) {
			const failBatch = fail(`${batch.length} keys, beginning with ${JSON.stringify(batch[0]?.key)}`);
			if (await importAtomically(client, batch).catch(failBatch)) {
				confirm(batch);
				continue;
			}

			for (const entry of batch) {
				const { key, value, flags, secret } = entry;
				await client.kv.put(key, value, { flags, ...(secret && { secret }) }).catch(fail(`key ${JSON.stringify(key)}`));
				confirm([entry]);
			}
		}
	} finally {
		progress.end();
	}
}

/** A batch stays well below the limits of an atomic import, so that it also fits with the agent's overhead. */
const batchEntriesMax = 1_024;
const batchBytesMax = 512 * 1024;

function* splitIntoBatches(entries: readonly KvEntry[]): Generator<readonly KvEntry[]> {
	let batch: KvEntry[] = [];
	let batchBytes = 0;
	for (const entry of entries) {
		const entryBytes = Buffer.byteLength(entry.key) + entry.value.length;
		if (batch.length === batchEntriesMax || batchBytes + entryBytes > batchBytesMax) {
			yield batch;
			batch = [];
			batchBytes = 0;
		}
		batch.push(entry);
		batchBytes += entryBytes;
	}
	yield batch;
}

async function readEntries(dataArgument: string, format: string, io: CommandIo): Promise<readonly KvEntry[]> {
	if (format === "env") return (await import("./env-entries.ts")).readEnvEntries(dataArgument, io);
	if (format !== "json")
		throw new DiscoError("FLAG_VALUE_INVALID", `option -format: invalid value "${format}"; expected json or env`);

	// Catch a file name without the `@`. Valid DATA begins with `[`, `{` or `@`, or is `-` or empty.
	const looksLikeData = /^\s*(?:[[{@]|-$|$)/.test(dataArgument);
	if (!looksLikeData && existsSync(dataArgument))
		throw new DiscoError("ARGUMENT_INVALID", `DATA is the name of a file; use @${dataArgument} to read it`);

	const name = dataArgument.startsWith("@") ? dataArgument.slice(1) : "the data";
	const text = decodeText(await readDataArgument(dataArgument, io, { maxBytes: exportBytesMax }), name);
	if (/^(?:export )?\w+=/m.test(text))
		throw new DiscoError("ARGUMENT_INVALID", `${name} contains NAME=value lines instead of JSON; add -format env`);
	return parseExport(text, name);
}

/**
 * Writes all keys atomically. Returns false if the caller should write them in steps instead: if there are fewer than
 * two, the agent is Consul, the data is too large, or the agent rejects an entry.
 */
async function importAtomically(client: Client, entries: readonly KvEntry[]): Promise<boolean> {
	const sizeBytes = entries.reduce((sum, { value }) => sum + value.length, 0);
	if (entries.length < 2 || entries.length > atomicEntriesMax || sizeBytes > atomicBytesMax) return false;

	const pairs = entries.map(({ key, value, flags, secret }) => ({
		Key: key,
		Value: value.toString("base64"),
		Flags: flags,
		...(secret && { Secret: secret }),
	}));
	try {
		// Check with a small dry run that the endpoint exists. Consul closes the connection while it receives a large body
		// for an unknown path, so its 404 response to the real request would be lost.
		const sample = pairs.find(({ Secret }) => Secret) ?? pairs[0];
		await client.kv.import([{ ...sample, Key: sample?.Key ?? "", Value: "", Flags: 0 }], {
			overwrite: true,
			dry: true,
		});
		await client.kv.import(pairs, { overwrite: true });
		return true;
	} catch (error) {
		// If the agent rejects an entry, the caller falls back to single writes, which reveal the offending key.
		if ([400, 404, 413].some((status) => isHttpStatus(error, status))) return false;
		throw error;
	}
}

/** The agent's limits for an atomic import. A larger request would be rejected, so it is not sent. */
const atomicEntriesMax = 4_096;
const atomicBytesMax = 2 * 1024 * 1024;

/** An index that no key has. A check-and-set with this index makes the agent validate the request but write nothing. */
const impossibleIndex = Number.MAX_SAFE_INTEGER;

/**
 * Checks whether the agent accepts the entries that it is most likely to reject: the largest value, a key with
 * control characters, and a secret. This way, an import fails before the first key is written, not halfway through.
 */
async function precheckRiskyEntries(client: Client, entries: readonly KvEntry[]): Promise<void> {
	if (entries.length < 2) return;

	const largest = entries.reduce((found, each) => (each.value.length > found.value.length ? each : found));
	const unprintable = entries.find(({ key }) => /\p{Cc}/u.test(key));
	const risky = [entries.find(({ secret }) => secret), largest, unprintable].filter((each) => each !== undefined);
	for (const { key, value, secret } of new Set(risky)) {
		await client.kv.put(key, value, { cas: impossibleIndex, ...(secret && { secret }) }).catch((error: unknown) => {
			throw importError(`key ${JSON.stringify(key)}`, error, "nothing was written");
		});
	}
}

function importError(what: string, error: unknown, progressNote: string): DiscoError {
	return new DiscoError("KV_IMPORT_STOPPED", `failed to write ${what}: ${messageWithAdvice(error)}; ${progressNote}`, {
		cause: error,
	});
}
