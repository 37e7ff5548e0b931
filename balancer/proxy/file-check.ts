import { writeFile } from "node:fs/promises";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { runCommand } from "../../lib/process/run-command.ts";
import type { RoutesConfig } from "../settings/index.ts";
import { builtIns } from "./built-in.ts";

const timeoutMs = 60_000;

interface Options {
	readonly config: RoutesConfig;
	/** The path to which the text is written for the check. */
	readonly path: string;
	readonly environment: Readonly<Record<string, string>>;
	readonly log: Logger;
}

/**
 * Returns a function that validates a configuration with HAProxy or nginx, and returns the reason if it is rejected.
 * That reason is visible to other users, so the program's own message, which may quote a password, is only logged.
 */
export function createConfigChecker(
	{ config, path, environment, log }: Options,
	run = runCommand,
): (text: string) => Promise<string | undefined> {
	const { title, check } = builtIns[config.kind];
	let lastLoggedMessage = "";

	return async (text) => {
		await writeFile(path, text, { mode: 0o600 });
		try {
			await run({ argv: check(config.program, path) }, { environment, timeoutMs, capture: true });
			return undefined;
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			if (error.message !== lastLoggedMessage) log.error(`routes: ${error.message}`);
			lastLoggedMessage = error.message;

			const unknownKeyword = /unknown (?:keyword|directive) ['"]([\w.-]{1,40})['"]/.exec(error.message)?.[1];
			return unknownKeyword === undefined
				? `${title} rejects it; see the balancer's log for details`
				: `${title} does not recognize "${unknownKeyword}"`;
		}
	};
}
