import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { runCommand } from "../../lib/process/run-command.ts";

/**
 * Keeps a file off the disk with which HAProxy could not start again. This machine's `haproxy` may not be the one that
 * runs the file, so its verdict counts only if it accepts the old file. Otherwise, the reload decides.
 *
 * Error: `HAPROXY_REJECTS_FILE`.
 */
export async function checkWithHaproxy(
	{ destination, temporary }: Readonly<Record<"destination" | "temporary", string>>,
	{ variables, timeoutMs }: { readonly variables: Readonly<Record<string, string>>; readonly timeoutMs: number },
	log: Logger,
): Promise<void> {
	// Debian leaves these directories out of an ordinary user's PATH.
	const environment = { ...variables, PATH: `${variables["PATH"] ?? "/usr/bin:/bin"}:/usr/sbin:/usr/local/sbin` };
	const findError = (path: string) =>
		runCommand({ argv: ["haproxy", "-c", "-f", path] }, { environment, timeoutMs, capture: true }).catch(
			(error: unknown) => error,
		);

	const error = await findError(temporary);
	if (error === undefined) return;
	if (errorCode(error) !== "COMMAND_FAILED" || (await findError(destination)) !== undefined)
		return log.debug(`${destination}: this machine's haproxy cannot judge the file, so only the reload does`);

	throw new DiscoError(
		"HAPROXY_REJECTS_FILE",
		`${destination}: ${errorMessage(error)}; keeping the old file. If your HAProxy accepts it, for example as another user or with further files, set the template's check`,
		{ cause: error },
	);
}
