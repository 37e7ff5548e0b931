import { mkdir, open, readFile, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { errorCode } from "../../../lib/errors.ts";
import { runCommand } from "../../../lib/process/run-command.ts";
import { type Backup, writeBackupArchive } from "../../snapshot/index.ts";

export interface ArchiveSettings {
	/** The value of `DISCO_BACKUP_COMMAND`. */
	readonly command: string;
	/** A directory that holds nothing but the archive, while the command runs. */
	readonly scratchDir: string;
	readonly identityFile: string;
	readonly profileFile: string;
	readonly environment: Readonly<Record<string, string>>;
	readonly timeoutMs: number;
}

/** Gives a backup to `DISCO_BACKUP_COMMAND`, as an archive with the identity and the login. Errors: `COMMAND_*`. */
export async function sendArchive({ path, timeMs }: Backup, settings: ArchiveSettings): Promise<void> {
	const { command, scratchDir, timeoutMs } = settings;
	const archive = join(scratchDir, `${basename(path, ".snap")}.tar.gz`);
	const secrets = {
		"identity.json": await readFile(settings.identityFile, "utf8"),
		"profile.json": await readFile(settings.profileFile, "utf8").catch((error: unknown) => {
			// Nobody may have logged in here, or only root, as on a joined disco-edge. `disco login -server` makes a new one.
			if (errorCode(error) !== "ENOENT" && errorCode(error) !== "EACCES") throw error;
			return undefined;
		}),
	};

	// A server that was killed may have left an archive behind.
	await rm(scratchDir, { recursive: true, force: true });
	await mkdir(scratchDir, { mode: 0o700 });
	try {
		const snapshot = await open(path);
		await writeBackupArchive(archive, secrets, snapshot.createReadStream(), timeMs).finally(() => snapshot.close());

		// The shell reads the command from its environment, because it may contain a password. It thus appears neither in
		// the shell's arguments nor in our errors.
		const environment = { ...settings.environment, DISCO_BACKUP_COMMAND: command, DISCO_BACKUP_FILE: archive };
		await runCommand({ argv: ["sh", "-c", 'eval "$DISCO_BACKUP_COMMAND"'] }, { environment, timeoutMs, capture: true });
	} finally {
		await rm(scratchDir, { recursive: true, force: true });
	}
}
