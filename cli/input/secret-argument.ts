import { DiscoError } from "../../lib/errors.ts";
import { extractTokenSecret } from "../../protocol/printed-secret.ts";
import type { CommandIo } from "../command.ts";
import { readDataArgument } from "./data-argument.ts";

/** Limits the size of a secret. A larger file was most likely specified by mistake. */
const secretBytesMax = 16 * 1024;

/**
 * Reads a secret from a command-line argument. `@FILE` reads a file and `-` reads standard input, which both keep the
 * secret out of the process list. Anything else is the secret itself. A file may also contain the output of
 * `disco acl token create`. Error: `ARGUMENT_INVALID` if the input is empty or contains more than the secret.
 */
export async function readSecretArgument(argument: string, io: CommandIo): Promise<string> {
	const text = (await readDataArgument(argument, io, { maxBytes: secretBytesMax })).toString("utf8").trim();
	const secret = extractTokenSecret(text) ?? text;
	if (secret !== "" && !/\s/.test(secret)) return secret;

	let source = "the secret";
	if (argument === "-") source = "standard input";
	else if (argument.startsWith("@")) source = `file ${argument.slice(1)}`;

	throw new DiscoError(
		"ARGUMENT_INVALID",
		secret === "" ? `${source} is empty` : `${source} contains more than just a secret`,
	);
}
