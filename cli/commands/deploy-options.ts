/** The options that `disco deploy` and `disco rollback` share. */

import { DirectAgent } from "../../deploy/adapters/agent.ts";
import { Maintenance } from "../../deploy/adapters/maintenance.ts";
import type { DeployOptions } from "../../deploy/run.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { ParsedFlags } from "../../lib/options/flags.ts";
import { shellWord } from "../../lib/text/shell.ts";
import type { CommandIo } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { formatFlags, wantsJson } from "../output/format.ts";

export const projectFlags = {
	f: { kind: "list", aliases: ["file"], usage: "Compose file; can be repeated", placeholder: "file" },
	p: { kind: "string", aliases: ["project-name"], usage: "Name of the project", placeholder: "name" },
	H: {
		kind: "list",
		aliases: ["host"],
		usage:
			"Docker host, such as ssh://m2; can be repeated (default: x-disco.hosts, or the host that the docker command uses)",
		placeholder: "host",
	},
	"env-file": {
		kind: "list",
		usage: "File with variables for the Compose file (default: .env)",
		placeholder: "file",
	},
	profile: { kind: "list", usage: "Compose profile to enable; can be repeated", placeholder: "name" },
} as const;

/** The options of `disco deploy` and `disco rollback` that control how the deployment runs. */
export const runFlags = {
	"allow-new-mounts": { kind: "bool", usage: "Allow a writable mount to switch to another directory or volume" },
	timeout: {
		kind: "duration",
		usage: "Time for a new container to become ready (default: 1m, or 5m while it converts data)",
	},
	"dry-run": { kind: "bool", usage: "Print the plan, and change nothing" },
	...formatFlags,
	...clientFlags,
} as const;

type Values = ParsedFlags<typeof projectFlags & typeof runFlags>["values"];
/** What to run, and any options that only this command has. */
type Task = Pick<DeployOptions, "task" | "services"> & Partial<DeployOptions>;

/** Checks the shared options, runs a task, and returns its exit code. */
export async function runTask(task: Task, values: Values, io: CommandIo): Promise<number> {
	const { f: files = [], H: hosts = [], "env-file": envFiles = [], profile: profiles = [], timeout } = values;

	// Without -http-addr, the agent in each host's disco container is used, so the other client options would be ignored.
	const hasSeparateAgent = values["http-addr"] !== undefined;
	const unusableFlag = Object.keys(clientFlags).find((name) => name in values && !hasSeparateAgent);
	if (unusableFlag !== undefined) throw invalid(`-${unusableFlag} needs -http-addr`);
	if (hasSeparateAgent && hosts.length > 1)
		throw invalid("-http-addr cannot be combined with several -H options, because an agent belongs to one host");
	if ([...hosts, ...files, values.p].includes("")) throw invalid("-H, -f and -p must not be empty");
	if (files.includes("-")) throw invalid("-f cannot be standard input, because Compose reads the file several times");
	if (timeout !== undefined && timeout <= 0) throw invalid("-timeout must be positive");

	const composeOptions = [
		...files.map((file) => `--file=${file}`),
		...envFiles.map((file) => `--env-file=${file}`),
		...profiles.map((profile) => `--profile=${profile}`),
		...(values.p === undefined ? [] : [`--project-name=${values.p}`]),
	];

	const taskDefaults = {
		build: false,
		pull: false,
		forcesRecreation: false,
		removesOrphans: false,
		skipsDependencies: false,
	};
	const options = {
		files,
		envFiles,
		composeOptions,
		hosts,
		env: io.env,
		readyMs: timeout ?? 60_000,
		conversionMs: timeout ?? 300_000,
		allowsNewMounts: values["allow-new-mounts"] === true,
		isDryRun: values["dry-run"] === true,
		isJson: wantsJson(values.format),
		selectionFlags: formatSelectionFlags(values),
		...taskDefaults,
		...task,
	};

	const { runDeploy } = await import("../../deploy/run.ts");
	if (!hasSeparateAgent) return runDeploy({ ...options, separateAgent: undefined }, io);
	return withClient(values, io, (client) =>
		runDeploy({ ...options, separateAgent: new DirectAgent(client, new Maintenance(client)) }, io),
	);
}

/**
 * Formats the options that select the project and its hosts, for use in the commands that error messages suggest.
 * `-token` is omitted, because the result is printed.
 */
function formatSelectionFlags(values: Values): string {
	const names = ["f", "p", "env-file", "profile", "H", "http-addr"] as const;
	return names.flatMap((name) => [values[name] ?? []].flat().map((value) => `-${name} ${shellWord(value)}`)).join(" ");
}

function invalid(text: string): DiscoError {
	return new DiscoError("ARGUMENT_INVALID", text);
}
