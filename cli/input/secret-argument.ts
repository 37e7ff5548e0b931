import { DiscoError } from "../../lib/errors.ts";
import { printedSecret } from "../../lib/options/printed-secret.ts";
import type { CommandIo } from "../command.ts";
import { readDataArgument } from "./data-argument.ts";

/** Limits the size of a secret. A larger file is assumed not to be a secret. */
const secretBytesMax = 16 * 1024;

/**
 * Reads a secret from the command line. `@FILE` and standard input (`-`) keep it hidden from other users; anything else
 * is used literally. A file may also contain the output of `disco acl token create`. Error: `ARGUMENT_INVALID` if the
 * input is empty or contains more than the secret.
 */
export async function readSecretArgument(given: string, io: CommandIo): Promise<string> {
	const text = (await readDataArgument(given, io, { maxBytes: secretBytesMax })).toString("utf8").trim();
	const secret = printedSecret(text) ?? text;
	if (secret !== "" && !/\s/.test(secret)) return secret;

	const source = given === "-" ? "standard input" : given.startsWith("@") ? `file ${given.slice(1)}` : "the secret";
	throw new DiscoError(
		"ARGUMENT_INVALID",
		secret === "" ? `${source} is empty` : `${source} contains more than just a secret`,
	);
}
