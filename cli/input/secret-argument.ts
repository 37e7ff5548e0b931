import { DiscoError } from "../../lib/errors.ts";
import { printedSecret } from "../../lib/options/printed-secret.ts";
import type { CommandIo } from "../command.ts";
import { dataArgument } from "./data-argument.ts";

/** Limits the size of a secret. A larger file is not one. */
const secretBytesMax = 16 * 1024;

/**
 * Returns a secret from the command line: the content of `@FILE` or of standard input (`-`), which other users cannot see, or the argument
 * itself. A file can also contain a token as `disco acl token create` prints it. Error: `ARGUMENT_INVALID` if there is no secret, or more than
 * that.
 */
export async function secretArgument(given: string, io: CommandIo): Promise<string> {
	const text = (await dataArgument(given, io, { maxBytes: secretBytesMax })).toString("utf8").trim();
	const secret = printedSecret(text) ?? text;
	if (secret !== "" && !/\s/.test(secret)) return secret;
	const place = given === "-" ? "standard input" : given.startsWith("@") ? `file ${given.slice(1)}` : "the secret";
	throw new DiscoError(
		"ARGUMENT_INVALID",
		secret === "" ? `${place} is empty` : `${place} contains more than a secret`,
	);
}
