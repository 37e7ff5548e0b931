import { isUtf8 } from "node:buffer";
import { type Client, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { readBytes } from "../../../lib/node/index.ts";
import { listWithMore } from "../../../lib/text/lists.ts";
import type { CommandIo } from "../../command.ts";

/** Stands for the value of a secret in listings. */
export const maskedValue = "(secret)";
/** The maximum number of keys that one message names. */
export const namedKeysMax = 5;

/**
 * Reads the value of a secret from `@FILE`, or else from a hidden prompt or standard input. Fails with
 * `ARGUMENT_INVALID` for a value on the command line, and for an empty one, which a failed pipeline would give.
 */
export async function readSecretValue(key: string, argument: string, io: CommandIo): Promise<Buffer> {
	if (argument !== "-" && !argument.startsWith("@"))
		throw new DiscoError(
			"ARGUMENT_INVALID",
			"a secret on the command line would stay in the shell's history and show in the process list; leave it out to get a prompt, or use @FILE or standard input",
		);

	const value = argument === "-" ? await readInput(key, io) : withoutLineBreak(await readSecretFile(argument.slice(1)));
	if (value.length === 0) throw new DiscoError("ARGUMENT_INVALID", "the secret is empty; nothing was written");
	return value;
}

/** The error leaves out the file's name, which may be a password that begins with `@`. */
function readSecretFile(path: string): Promise<Buffer> {
	return readBytes(path).catch((error: unknown) => {
		throw new DiscoError("FILE_UNREADABLE", `the file after @ cannot be read: ${describeFileError(error)}`);
	});
}

async function readInput(key: string, io: CommandIo): Promise<Buffer> {
	const typed = await io.askHidden?.(`Value of ${key}: `);
	return typed === undefined ? withoutLineBreak(await io.stdin()) : Buffer.from(typed);
}

/** `echo`, editors and password managers end their one line with a line break, which is not part of the password. */
function withoutLineBreak(input: Buffer): Buffer {
	const [, line] = (isUtf8(input) && /^(\P{Cc}*)\r?\n$/u.exec(input.toString())) || [];
	return line === undefined ? input : Buffer.from(line);
}

/** Returns the value for an ordinary write. For a secret, one line loses its line break, as with `-secret`. */
export async function adaptToSecret(client: Client, key: string, value: Buffer): Promise<Buffer> {
	const line = withoutLineBreak(value);
	return line !== value && (await client.kv.get(key, { mask: true })).value?.Secret ? line : value;
}

/** Returns which of the keys have a plain value now or in their history. Call it before they become secrets. */
export async function findPlainKeys(client: Client, keys: readonly string[]): Promise<readonly string[]> {
	const found: string[] = [];
	for (const key of keys) {
		const { value: current } = await client.kv.get(key, { mask: true });
		const wasPlain = current === undefined ? await hasPlainHistory(client, key) : !current.Secret;
		if (wasPlain) found.push(key);
	}
	return found;
}

async function hasPlainHistory(client: Client, key: string): Promise<boolean> {
	try {
		return (await client.kv.history(key)).value.some(({ Deleted, Secret }) => !Deleted && !Secret);
	} catch (error) {
		// Consul has no history.
		if (isHttpStatus(error, 404)) return false;
		throw error;
	}
}

/** Tells the user where the earlier values of keys that have just become secrets can still be found. */
export function reportPlainValues(keys: readonly string[], io: CommandIo): void {
	if (keys.length === 0) return;
	io.stderr(
		`The history of ${listWithMore(keys, namedKeysMax)} was erased, so this cannot be undone. Older backups and the servers' logs of writes still have the plain values, so change a password that was among them.\n`,
	);
}
