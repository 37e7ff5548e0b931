import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rename, rm } from "node:fs/promises";
import { identityPath } from "../../agent/enrollment/identity/index.ts";
import { writeBackupArchive } from "../../agent/runtime/index.ts";
import { readProfile } from "../../client/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { describeFileError } from "../../lib/node/file-reason.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { defaultDataDir } from "./cluster/agent-arguments.ts";
import { describeLostSecrets, readBackup, readPreviousCluster } from "./cluster/previous-cluster.ts";
import { EdgeEngine } from "./edge/engine.ts";
import { edgeAgentDir, runsInEdge } from "./edge/image.ts";

export const backup = simpleCommand({
	usage: "[options] FILE",
	about: `Write a snapshot, this server's identity and your login into one archive that only you can read. It is all that a new cluster needs, and it
can decrypt every secret. Commands that read a snapshot accept it.`,
	examples: ["disco backup disco.tar.gz"],
	flags: {
		container: { kind: "string", usage: "Name of the disco-edge container (default: disco)", placeholder: "name" },
		"data-dir": { kind: "string", usage: "Data directory of a server outside disco-edge", placeholder: "dir" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one FILE");
		const [file = ""] = rest;
		const profile = readProfile(io.env);
		const secrets = {
			"identity.json": await readServerIdentity(values["data-dir"], values.container, io),
			"profile.json": profile && JSON.stringify(profile),
		};

		// An existing backup is replaced only by one that is complete, and whose identity belongs to its snapshot.
		const unfinished = `${file}.unfinished.${randomUUID()}`;
		try {
			await withClient(values, io, async (client) => {
				const response = await client.snapshot.save();
				await writeBackupArchive(unfinished, secrets, response.body, Date.now()).catch((error: unknown) => {
					response.cancel();
					throw asWriteError(file, error);
				});
			});

			const content = await readBackup(unfinished);
			const previous = await readPreviousCluster(undefined, content);
			const lostSecrets = previous && describeLostSecrets(content, previous);
			// Secrets that the cluster itself cannot read must not prevent backups of everything else.
			if (lostSecrets !== undefined) io.stderr(`Warning: ${lostSecrets}\n`);

			await rename(unfinished, file).catch((error: unknown) => Promise.reject(asWriteError(file, error)));
		} finally {
			await rm(unfinished, { force: true });
		}

		io.stdout(
			`Saved: ${file} (snapshot, identity${profile === undefined ? "; you have no stored login" : ", login"})\n`,
		);
		return 0;
	},
});

/** Reads the identity from a data directory, or else from the disco-edge container. Error: `IDENTITY_MISSING`. */
async function readServerIdentity(dataDir: string | undefined, container: string | undefined, io: CommandIo) {
	const path = identityPath(dataDir ?? (runsInEdge(io.env) ? edgeAgentDir : defaultDataDir(io)));
	const name = container ?? /^docker:(.+)/.exec(readProfile(io.env)?.login ?? "")?.[1];
	const usesDocker = dataDir === undefined && (name !== undefined || !existsSync(path));

	try {
		if (!usesDocker) return await readFile(path, "utf8");
		return await new EdgeEngine(io.env).readFile(name ?? "disco", identityPath(edgeAgentDir));
	} catch (error) {
		throw new DiscoError(
			"IDENTITY_MISSING",
			`the server's identity cannot be read: ${errorMessage(error)}; run this on a server, with -container or -data-dir. A cluster that is not secure needs only disco snapshot save`,
		);
	}
}

function asWriteError(file: string, error: unknown): DiscoError {
	if (error instanceof DiscoError) return error;
	return new DiscoError("FILE_UNWRITABLE", `${file} cannot be written: ${describeFileError(error)}`);
}
