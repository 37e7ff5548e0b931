import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { KvEntry } from "../../../lib/kv-export.ts";
import { decodeText } from "../../../lib/text/index.ts";
import { parseEnvFile } from "../../../registrator/sources/compose/env-file.ts";
import type { CommandIo } from "../command.ts";
import { dataArgument } from "../input/data-argument.ts";

const fileBytesMax = 1024 * 1024;

/** Reads the variables of a `.env` file as keys. `given` is its path, with or without `@`, or `-`. Errors: `FILE_*`, `ARGUMENT_INVALID`. */
export async function readEnvEntries(given: string, io: CommandIo): Promise<readonly KvEntry[]> {
	const name = given === "-" ? "standard input" : given.replace(/^@/, "");
	const data = await dataArgument(given === "-" ? given : `@${name}`, io, { maxBytes: fileBytesMax });
	const text = decodeText(data, name);

	const variables = new Map<string, string>();
	const unset = new Set<string>();
	const environment = new Map(Object.entries(io.env));
	const lookUp = (variable: string) => {
		if (!environment.has(variable) && !variables.has(variable)) unset.add(variable);
		return environment.get(variable);
	};
	try {
		parseEnvFile(text, lookUp, variables);
	} catch (error) {
		throw new DiscoError("ARGUMENT_INVALID", `${name}: ${errorMessage(error)}; nothing was written`, { cause: error });
	}

	// A dollar sign in a password would otherwise shorten it unnoticed.
	for (const [, withDefault = ""] of text.matchAll(/\$\{(\w+):?[-+]/g)) unset.delete(withDefault);
	for (const variable of unset)
		io.stderr(
			`Warning: ${name} uses ${variable}, which is not set; to keep a dollar sign, put the value in single quotes\n`,
		);

	return [...variables].map(([key, value]) => ({ key, flags: 0n, value: Buffer.from(value) }));
}
