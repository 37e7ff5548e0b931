import { DiscoError } from "../../../lib/errors.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import { fromBase64 } from "../../../protocol/kv-export.ts";
import { type CommandIo, isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { readDataArgument } from "../../input/data-argument.ts";
import { adaptToSecret, findPlainKeys, readSecretValue, reportPlainValues } from "./secrets.ts";

export const kvPut = simpleCommand({
	usage: "[options] KEY [VALUE]",
	about: "Write a key. VALUE is the value itself, @FILE, or - for standard input; without it the value is empty.",
	examples: [
		"disco kv put app/version 1.2.3",
		"disco kv put app/config @config.json",
		"disco kv put -secret app/DB_PASSWORD",
		"disco kv put -cas -modify-index 42 app/version 1.2.4",
	],
	flags: {
		acquire: { kind: "bool", usage: "Acquire the key's lock for -session" },
		base64: { kind: "bool", usage: "Decode the value from base64 before writing it" },
		cas: {
			kind: "bool",
			usage: "Write only if the key's ModifyIndex is -modify-index (0 means that the key must not exist)",
		},
		flags: { kind: "string", usage: "Number to store with the value, 0 to 2^64-1", placeholder: "number" },
		"modify-index": { kind: "int", usage: "Index for -cas", placeholder: "index" },
		note: { kind: "string", usage: "Reason for the change, shown by kv log", placeholder: "text" },
		plain: { kind: "bool", usage: "Turn a secret into an ordinary key" },
		release: { kind: "bool", usage: "Release the lock held by -session" },
		secret: { kind: "bool", usage: "Store the value encrypted; it comes from a prompt, @FILE or standard input" },
		session: { kind: "string", usage: "Session for -acquire and -release", placeholder: "id" },
		...serverFlags,
		...clientFlags,
	},
	// VALUE may begin with a dash, as in `kv put key -5`, so up to two words count as arguments and not as options.
	// The exceptions are -secret and -plain, which would otherwise replace a password with that word.
	literal: (words) => words.length <= 2 && !/^--?(?:secret|plain)$/.test(words[1] ?? ""),
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 2, "KEY and at most one VALUE");
		const [key = "", valueText] = rest;
		const isSecret = values.secret === true;
		if (values.plain === true && (isSecret || valueText === undefined))
			throw new DiscoError("ARGUMENT_INVALID", "-plain needs a VALUE, and cannot be used with -secret");

		const changesLock = values.acquire === true || values.release === true;
		if (changesLock && values.session === undefined) {
			throw new DiscoError("ARGUMENT_INVALID", "-acquire and -release need a session ID; add -session");
		}
		const mayBeMistypedAssignment = rest.length === 1 && !changesLock;
		if (mayBeMistypedAssignment && (isSecret || !isCompatible(io))) rejectAssignment(key, isSecret);

		const rawValue = await (isSecret
			? readSecretValue(key, valueText ?? "-", io)
			: readDataArgument(valueText ?? "", io));
		const value = values.base64 === true ? decodeBase64Value(rawValue, io) : rawValue;
		const flags = parseKeyFlags(values.flags ?? "0");
		const expectedIndex = values["modify-index"] ?? 0;
		const session = values.session ?? "";

		return withClient(values, io, async (client) => {
			const plainKeys = isSecret ? await findPlainKeys(client, [key]) : [];
			const isExact = isSecret || values.plain === true || values.base64 === true || isCompatible(io);
			const written = await client.kv.put(key, isExact ? value : await adaptToSecret(client, key, value), {
				...(flags === 0n ? {} : { flags }),
				...(isSecret || values.plain === true ? { secret: isSecret } : {}),
				note: values.note,
				...(values.cas === true ? { cas: expectedIndex } : {}),
				...(values.acquire === true ? { acquire: session } : {}),
				...(values.release === true ? { release: session } : {}),
			});

			if (!written) {
				const reason = changesLock ? "another session holds its lock" : `its ModifyIndex is not ${expectedIndex}`;
				io.stderr(`Error: ${key} was not written: ${reason}\n`);
				return 1;
			}

			io.stdout(`Written: ${key}\n`);
			reportPlainValues(plainKeys, io);
			return 0;
		});
	},
});

/**
 * Rejects a single `KEY=VALUE` argument. It would create a key with an empty value and the intended value, often a
 * password, in its name.
 */
function rejectAssignment(word: string, isSecret: boolean): void {
	const [, key] = /^([^=]+)=[^=]/.exec(word) ?? [];
	if (key === undefined) return;
	if (isSecret)
		throw new DiscoError(
			"ARGUMENT_INVALID",
			`leave the value out: disco kv put -secret ${shellWord(key)}; if "=" is part of the key, add - as its value`,
		);

	throw new DiscoError(
		"ARGUMENT_INVALID",
		`use a space instead of "=": disco kv put ${shellWord(key)} VALUE; if "=" is part of the key, add '' as its value`,
	);
}

function decodeBase64Value(rawValue: Buffer, io: CommandIo): Buffer {
	const bytes = fromBase64(rawValue.toString("latin1").trim());
	if (bytes !== undefined) return bytes;

	const problem = "the value is not base64";
	if (!isCompatible(io)) throw new DiscoError("ARGUMENT_INVALID", `${problem}; nothing was written`);
	// Consul prints an error, but then writes an empty value and succeeds.
	io.stderr(`Error: ${problem}; writing an empty value\n`);
	return Buffer.alloc(0);
}

function parseKeyFlags(text: string): bigint {
	const value = /^\d{1,20}$/.test(text) ? BigInt(text) : undefined;
	if (value === undefined || value > 0xffff_ffff_ffff_ffffn) {
		throw new DiscoError(
			"FLAG_VALUE_INVALID",
			`option -flags: invalid value "${text}"; expected an integer from 0 to 2^64-1`,
		);
	}
	return value;
}
