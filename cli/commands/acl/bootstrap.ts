import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type AclToken, type Client, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { writeFileAtomic } from "../../../lib/node/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { readSecretArgument } from "../../input/secret-argument.ts";
import { formatFlags } from "../../output/format.ts";
import { printAclObject } from "./print.ts";
import { tokenFormats } from "./token-text.ts";

/**
 * The leader allows another bootstrap if its data directory has a file with this name that contains the "reset index".
 * The error for a repeated bootstrap reports that index.
 */
const resetFile = "acl-bootstrap-reset";

export const bootstrap = simpleCommand({
	usage: "[options] [FILE]",
	about: `Create the first token, which has all permissions, and print it with its secret. This works only once per cluster. FILE contains the secret for the
token, a UUID; - is standard input.

If all management tokens are lost, run this command with -reset on the leader's machine, as a user who can write to the leader's data directory.`,
	examples: ["disco acl bootstrap", "disco acl bootstrap -reset -data-dir /var/lib/disco"],
	flags: {
		reset: { kind: "bool", usage: "Create another management token even though the cluster is already bootstrapped" },
		"data-dir": { kind: "string", usage: "Data directory of the leader, for -reset", placeholder: "dir" },
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 1, "at most one FILE");
		const [file] = rest;
		const secretId = file === undefined ? undefined : await readSecretArgument(file === "-" ? file : `@${file}`, io);

		const token = await withClient(values, io, (client) => {
			const create = () => client.acl.bootstrap(secretId === undefined ? {} : { secretId });
			return values.reset === true ? bootstrapWithReset(client, values["data-dir"], create) : create();
		});
		return printAclObject(token, values, io, tokenFormats);
	},
});

/**
 * Tries to bootstrap. If the cluster is already bootstrapped, takes the reset index from the error, writes it to the
 * leader's reset file, and tries again.
 */
async function bootstrapWithReset(
	client: Client,
	dir: string | undefined,
	create: () => Promise<AclToken>,
): Promise<AclToken> {
	const tokenOrIndex = await create().then(
		(token) => token,
		(error: unknown) => {
			const match = isHttpStatus(error, 403) ? /reset index: (\d+)/.exec(error.body) : null;
			const resetIndex = match?.[1];
			if (resetIndex === undefined) throw error;
			return resetIndex;
		},
	);
	if (typeof tokenOrIndex !== "string") return tokenOrIndex;

	if (dir === undefined) {
		throw new DiscoError("ARGUMENT_INVALID", "-reset needs -data-dir, the data directory of the leader");
	}

	const path = join(dir, resetFile);
	await writeFileAtomic(path, tokenOrIndex, { mode: 0o600 }).catch((error: unknown) => {
		throw new DiscoError("FILE_UNWRITABLE", `cannot write ${path}: ${describeFileError(error)}`);
	});

	try {
		return await create();
	} catch (error) {
		// Remove the file, because it would allow any later caller to bootstrap and get a management token.
		await rm(path, { force: true });
		if (!isHttpStatus(error, 403)) throw error;
		const leader = await client.status.leader();
		throw new DiscoError(
			"ACL_RESET_REFUSED",
			`${path} has no effect: it must be in the data directory of the leader, ${leader}`,
		);
	}
}
