import { announceRefusedStart, describeCause, mayAvoidDefaultAgent } from "../../protocol/tools/refusals.ts";
import { type CommandLine, loadConfig, parseCommandLine, type RuntimeConfig } from "../config/index.ts";
import type { Status } from "../report/status.ts";
import { openSource } from "../sources/agent-client.ts";
import { isAnnounced } from "./announced-tool.ts";

/** Tells the agent that the configuration files cannot be loaded. Only flags and variables then say where it is. */
export async function reportInvalidConfig(
	args: readonly string[],
	commandLine: CommandLine,
	error: unknown,
): Promise<void> {
	let config: RuntimeConfig;
	try {
		config = loadConfig({ ...commandLine, configPaths: [] }, process.env);
	} catch {
		return reportInvalidFlags(args, error);
	}
	await reportExit(commandLine, config, describeCause(error));
}

/** Tells the agent that the flags are invalid. Only variables then say where it is. */
export async function reportInvalidFlags(args: readonly string[], error: unknown): Promise<void> {
	if (mayAvoidDefaultAgent(args)) return;

	const commandLine = parseCommandLine([]);
	let config: RuntimeConfig;
	try {
		config = loadConfig(commandLine, process.env);
	} catch {
		// The variables are invalid too, so the agent is unknown.
		return;
	}
	await reportExit(commandLine, config, describeCause(error));
}

/** Tells the agent that disco-template exits with this code because of a template or its `-exec` program. */
export async function reportFailure(
	commandLine: CommandLine,
	config: RuntimeConfig,
	status: Status,
	code: number,
): Promise<void> {
	const failed = status.Templates.find(({ State }) => State === "failed");
	await reportExit(commandLine, config, failed ? `the template ${failed.Name} has failed` : `status ${code}`);
}

export async function reportExit({ configPaths }: CommandLine, config: RuntimeConfig, cause: string): Promise<void> {
	// The status misses a balancer by its routes.
	if (!isAnnounced(config) || config.etcdAddress !== undefined || config.routes !== undefined) return;

	const destinations = config.templates.map(({ destination }) => destination);
	const { tokenFile: _, ...consul } = config.consul;
	const tokenless = { ...config, consul };
	const openClient = async ({ hasToken = true }) => (await openSource(hasToken ? config : tokenless, () => {})).client;
	await announceRefusedStart({ name: "disco-template", cause, configPaths, destinations }, openClient);
}
