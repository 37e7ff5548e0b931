import { existsSync } from "node:fs";
import { cleanKey } from "../../../client/index.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { readBytes } from "../../../lib/node/index.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { exportBytesMax, fromBase64 } from "../../../protocol/kv-export.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { keysBelow } from "../../input/hidden-entries.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { previewValue } from "./preview.ts";
import { isJsonOutput, parseKvOutput } from "./printed.ts";
import { maskedValue } from "./secrets.ts";

const exitCodeDifferent = 1;

/** Maps keys to values in base64. */
type Entries = ReadonlyMap<string, string>;

/** One side of the comparison. */
interface Side {
	readonly entries: Entries;
	readonly secretKeys: readonly string[];
}

export const kvDiff = simpleCommand({
	usage: "[options] FROM TO",
	about: `Compare two prefixes, or a prefix with a file (@FILE) that contains the output of kv export, kv get -recurse, kv get -detailed or the API.
The exit code is 0 if they are equal and 1 if they differ. Lines begin with - (only in FROM), + (only in TO) or ~ (different value).`,
	examples: ["disco kv diff staging/ production/", "disco kv diff @backup.json app/"],
	flags: {
		base64: { kind: "bool", usage: "Decode the file's values from base64, as printed by kv get -base64" },
		quiet: { kind: "bool", usage: "Print nothing, and only set the exit code" },
		...formatFlags,
		...serverFlags,
		...clientFlags,
	},
	// TO may begin with a dash, so up to two words count as arguments and not as options.
	literal: (words) => words.length <= 2,
	async run({ values, rest }, io) {
		requireArguments(rest, 2, 2, "FROM and TO");
		const json = wantsJson(values.format);
		const [from = "", to = ""] = rest.map((each) => (isFileArgument(each) ? each : cleanKey(each)));

		return withClient(values, io, async (client, read, hidden) => {
			const readStoredEntries = async (argument: string): Promise<Side | undefined> => {
				if (isFileArgument(argument)) return undefined;
				const stored = await client.kv.list(argument, read);
				await hidden.refuse(stored, keysBelow(argument));
				return {
					entries: new Map(stored.value.map(({ Key, Value }) => [Key, Value ?? ""])),
					secretKeys: stored.value.filter(({ Secret }) => Secret).map(({ Key }) => Key),
				};
			};

			// Read the prefixes before the files, because the stored keys help to parse a file.
			const storedLeft = await readStoredEntries(from);
			const storedRight = await readStoredEntries(to);
			const isBase64 = values.base64 === true;
			const left =
				storedLeft ?? (await readFileEntries(from.slice(1), { other: to, stored: storedRight?.entries, isBase64 }));
			const right =
				storedRight ?? (await readFileEntries(to.slice(1), { other: from, stored: storedLeft?.entries, isBase64 }));

			if (storedLeft?.entries.size === 0) io.stderr(`${emptyPrefixWarning(rest[0] ?? "")}\n`);
			if (storedRight?.entries.size === 0) io.stderr(`${emptyPrefixWarning(rest[1] ?? "")}\n`);

			// When two prefixes are compared, strip them from the keys. A file contains full keys, so the other side then
			// keeps its prefix too.
			const usesFullKeys = isFileArgument(from) || isFileArgument(to);
			const before = usesFullKeys ? left : withoutPrefix(left, from);
			const after = usesFullKeys ? right : withoutPrefix(right, to);
			// A key that is a secret on one side is masked on both, because the other value is probably a password too.
			const secretKeys = new Set([...before.secretKeys, ...after.secretKeys]);
			const changes = findChanges(before.entries, after.entries).map((change) => ({
				...change,
				isSecret: secretKeys.has(change.key),
			}));

			if (values.quiet !== true) io.stdout(json ? jsonText(changes.map(changeToJson)) : formatChanges(changes));
			return changes.length === 0 ? 0 : exitCodeDifferent;
		});
	},
});

/** Returns whether an argument has the form `@FILE`. Any other argument is a key prefix. */
function isFileArgument(argument: string): boolean {
	return argument.startsWith("@");
}

/** A key that differs, with its values in base64. The value is undefined on the side that does not have the key. */
interface Change {
	readonly key: string;
	readonly before: string | undefined;
	readonly after: string | undefined;
	readonly isSecret?: boolean;
}

/** Returns the keys that differ, sorted. */
export function findChanges(left: Entries, right: Entries): readonly Change[] {
	const keys = [...new Set([...left.keys(), ...right.keys()])].sort();
	return keys
		.map((key) => ({ key, before: left.get(key), after: right.get(key) }))
		.filter(({ before, after }) => before !== after);
}

function formatChanges(changes: readonly Change[]): string {
	return changes.map((change) => `${formatChange(change)}\n`).join("");
}

function formatChange({ key, before, after, isSecret }: Change): string {
	const preview = isSecret ? () => maskedValue : previewValue;
	if (after === undefined) return `- ${key}: ${preview(before)}`;
	if (before === undefined) return `+ ${key}: ${preview(after)}`;
	return `~ ${key}: ${preview(before)} -> ${preview(after)}`;
}

function changeToJson({ key, before, after, isSecret }: Change): object {
	if (!isSecret) return { Key: key, From: before ?? null, To: after ?? null };

	const mask = (value: string | undefined) => (value === undefined ? null : maskedValue);
	return { Key: key, From: mask(before), To: mask(after), Secret: true };
}

function withoutPrefix({ entries, secretKeys }: Side, prefix: string): Side {
	return {
		entries: new Map([...entries].map(([key, value]) => [key.slice(prefix.length), value])),
		secretKeys: secretKeys.map((key) => key.slice(prefix.length)),
	};
}

/**
 * Returns the warning for a prefix that has no keys. A mistyped prefix would otherwise look like a real difference, or
 * like a match.
 */
function emptyPrefixWarning(prefix: string): string {
	return `No key begins with ${prefix}${existsSync(prefix) ? `; use @${prefix} to read the file` : ""}`;
}

interface FileOptions {
	/** The prefix or file to compare with. */
	readonly other: string;
	/** The keys below that prefix, or undefined if the other side is also a file. */
	readonly stored: Entries | undefined;
	readonly isBase64: boolean;
}

/** Reads the keys and values from a file that contains the output of a kv command or of the API. */
async function readFileEntries(path: string, { other, stored, isBase64 }: FileOptions): Promise<Side> {
	const bytes = await readBytes(path, { maxBytes: exportBytesMax }).catch((error: unknown) => {
		if (errorCode(error) === "FILE_TOO_LARGE") throw error;
		throw new DiscoError("FILE_UNREADABLE", `cannot read file ${path}: ${describeFileError(error)}`);
	});

	const { text, encoding } = decodeFile(bytes, path);
	const toFileEncoding = (name: string) => Buffer.from(name).toString(encoding);
	const entries = parseKvOutput(text, {
		name: path,
		prefix: stored === undefined ? "" : toFileEncoding(other),
		known: new Set([...(stored?.keys() ?? [])].map(toFileEncoding)),
		encoding,
	});

	const isJson = isJsonOutput(text);
	const toName = (key: string) => cleanKey(Buffer.from(key, encoding).toString());
	const values = new Map(
		entries.map(({ key, value }) => {
			const name = toName(key);
			// A plain key may really have this text as its value.
			if (!isJson && value.toString() === maskedValue && stored?.get(name) !== value.toString("base64")) {
				const problem = `the value of the secret ${JSON.stringify(name)} is masked`;
				throw new DiscoError("KV_EXPORT_INVALID", `${path}: ${problem}; use disco kv export -secrets=include`);
			}
			if (!isBase64) return [name, value.toString("base64")];

			const decoded = fromBase64(value.toString("latin1"));
			if (decoded === undefined) {
				throw new DiscoError("KV_EXPORT_INVALID", `${path}: the value of key ${JSON.stringify(name)} is not base64`);
			}
			return [name, decoded.toString("base64")];
		}),
	);
	return { entries: values, secretKeys: entries.filter(({ secret }) => secret).map(({ key }) => toName(key)) };
}

/**
 * Decodes a file. `kv get -recurse` also prints binary values, so a file that is not UTF-8 is decoded as Latin-1 to
 * preserve its bytes. JSON is an exception: it never contains raw binary data, so it must be valid text.
 */
function decodeFile(bytes: Buffer, path: string): { readonly text: string; readonly encoding: "utf8" | "latin1" } {
	try {
		return { text: decodeText(bytes, path), encoding: "utf8" };
	} catch (error) {
		const text = bytes.toString("latin1");
		if (isJsonOutput(text)) throw error;
		return { text, encoding: "latin1" };
	}
}
