import type { Resolver } from "node:dns/promises";
import { existsSync } from "node:fs";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { runCommand } from "../../../lib/process/run-command.ts";
import { DnsError } from "../../dns/provider.ts";
import { minuteMs } from "../order-limits.ts";
import type { ChallengeTarget } from "./challenge-target.ts";

export interface DnsCommandOptions {
	readonly command: string;
	readonly resolver: Pick<Resolver, "resolveTxt">;
	readonly clock: Clock;
	readonly log: Logger;
	readonly environment: Readonly<Record<string, string>>;
}

const commandTimeoutMs = 5 * minuteMs;
const propagationWaitMsMax = minuteMs;
const lookupPauseMs = 2_000;

/**
 * Returns a target that publishes TXT records with the user's `-acme-dns-command`. If the name is a CNAME, the command
 * must follow it itself.
 */
export function commandTarget(name: string, options: DnsCommandOptions): ChallengeTarget {
	return {
		name,
		zone: undefined,
		add: (value) => runDnsCommand(options, ["present", `${name}.`, value]),
		remove: (value) => runDnsCommand(options, ["cleanup", `${name}.`, value]),
		async wait(values, { isTrial, signal }) {
			if (!isTrial) await waitUntilVisible(options, `${name}.`, values, signal);
		},
	};
}

async function runDnsCommand({ command, environment, log }: DnsCommandOptions, args: readonly string[]): Promise<void> {
	// A plain program is run directly. A command line with arguments needs a shell.
	const isProgram = !/\s/.test(command) || existsSync(command);
	const argv = isProgram ? [command, ...args] : ["sh", "-c", `${command.trim()} "$@"`, "sh", ...args];

	try {
		await runCommand({ argv }, { environment, timeoutMs: commandTimeoutMs, capture: true });
	} catch (error) {
		// Replace the command line in the message, because it may contain a token for the DNS provider.
		log.error(
			errorMessage(error).replace(`command "${argv.join(" ")}"`, () => `-acme-dns-command ${args[0]} ${args[1]}`),
		);
		// The command's output may contain secrets, so keep it out of this error, which is stored in the KV store and shown
		// by `disco routes`.
		throw new DnsError("-acme-dns-command failed; see the log of the balancer that ran it");
	}
}

/**
 * Waits for the TXT records to appear in this machine's resolver, but does not fail if they never do. This machine may
 * see a different zone or a cached answer, so the CA's validation may succeed anyway.
 */
async function waitUntilVisible(
	{ resolver, clock, log }: DnsCommandOptions,
	name: string,
	values: readonly string[],
	signal: AbortSignal,
): Promise<void> {
	const endMs = clock.monotonicMs() + propagationWaitMsMax;
	while (!signal.aborted && clock.monotonicMs() < endMs) {
		try {
			const found = (await resolver.resolveTxt(name)).map((parts) => parts.join(""));
			if (values.every((value) => found.includes(value))) return;
		} catch (error) {
			log.debug(`${name} is not visible yet: ${errorMessage(error)}`);
		}
		await pause(lookupPauseMs, clock, signal);
	}
}
