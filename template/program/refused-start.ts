import { announceRefusedStart, describeCause } from "../../protocol/tools/refusals.ts";
import { type CommandLine, loadConfig, type RuntimeConfig } from "../config/index.ts";
import type { Status } from "../report/status.ts";
import { openSource } from "../sources/agent-client.ts";
import { isAnnounced } from "./announced-tool.ts";

/** Tells the agent that the configuration files cannot be loaded. Only flags and variables then say where it is. */
export async function reportInvalidConfig(commandLine: CommandLine, error: unknown): Promise<void> {
	let config: RuntimeConfig;
	try {
		config = loadConfig({ ...commandLine, configPaths: [] }, process.env);
	} catch {
		// The flags or variables are invalid themselves, so the agent is unknown.
		return;
	}
	await report(commandLine, config, describeCause(error));
}

/** Tells the agent that the program exits because of a template, if one has failed. */
export async function reportFailedTemplate(
	commandLine: CommandLine,
	config: RuntimeConfig,
	status: Status,
): Promise<void> {
	const failed = status.Templates.find(({ State }) => State === "failed");
	if (failed !== undefined) await report(commandLine, config, `the template ${failed.Name} has failed`);
}

async function report({ configPaths }: CommandLine, config: RuntimeConfig, cause: string): Promise<void> {
	// The status misses a balancer by its routes.
	if (!isAnnounced(config) || config.etcdAddress !== undefined || config.routes !== undefined) return;

	const destinations = config.templates.map(({ destination }) => destination);
	const openClient = async () => (await openSource(config, () => {})).client;
	await announceRefusedStart({ name: "disco-template", cause, configPaths, destinations }, openClient);
}
