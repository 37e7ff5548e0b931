import { homedir, hostname } from "node:os";
import { join } from "node:path";
import { agentFlags, loadAgentConfig, type RuntimeConfig } from "../../../agent/config/index.ts";
import { invalidNodeNameMessage } from "../../../agent/security/identity/index.ts";
import { isIdentityName } from "../../../agent/security/policy/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { FlagSpecs } from "../../../lib/options/flags.ts";
import type { CommandIo } from "../../command.ts";

/** The agent's options that matter most for these commands; the others work, too, but the help does not list them. */
const visibleFlags: ReadonlySet<string> = new Set([
	"advertise",
	"bind",
	"client",
	"config-dir",
	"config-file",
	"data-dir",
	"datacenter",
	"log-level",
	"node",
]);

/** The options of `disco agent`, most of them hidden from the help. Unlike there, the data directory has a default. */
export const passedFlags: FlagSpecs = {
	...Object.fromEntries(
		Object.entries(agentFlags).map(([name, spec]) => [name, visibleFlags.has(name) ? spec : { ...spec, hidden: true }]),
	),
	"data-dir": {
		...agentFlags["data-dir"],
		usage: "Data directory (default: /var/lib/disco, or ~/.local/share/disco for users other than root)",
	},
};

/**
 * Returns the options for `disco agent`: those that are not in `own`, plus the default data directory if none is
 * configured.
 */
export function agentArguments(
	inOrder: readonly { readonly name: string; readonly text: string }[],
	own: FlagSpecs,
	io: CommandIo,
): { readonly args: readonly string[]; readonly config: RuntimeConfig } {
	const args = inOrder.filter(({ name }) => !Object.hasOwn(own, name)).map(({ name, text }) => `-${name}=${text}`);

	try {
		const config = load(args, io);
		if (config.dataDir !== "") return { args, config };
	} catch (error) {
		if (!(error instanceof DiscoError) || !error.message.startsWith("data_dir is missing")) throw error;
	}

	const withDataDir = [...args, `-data-dir=${defaultDataDir(io)}`];
	return { args: withDataDir, config: load(withDataDir, io) };
}

function load(args: readonly string[], io: CommandIo): RuntimeConfig {
	const config = loadAgentConfig(args, { hostName: deriveNodeName(hostname()), env: io.env });
	if (config === undefined || config.dev)
		throw new DiscoError("ARGUMENT_INVALID", "a secure cluster needs a data directory; remove -dev");
	return config;
}

/** Derives the default node name from a host name, which often looks like `Web1.example.com`. */
function deriveNodeName(hostName: string): string {
	return (
		hostName
			.toLowerCase()
			.replaceAll(/[^a-z0-9]+/g, "-")
			.replaceAll(/^-|-$/g, "") || "node"
	);
}

/** Fails with `ARGUMENT_INVALID` if an agent token cannot be created for this name. */
export function requireNodeName(node: string): void {
	if (!isIdentityName(node)) throw new DiscoError("ARGUMENT_INVALID", invalidNodeNameMessage(node));
}

export function defaultDataDir({ env }: CommandIo): string {
	if (process.getuid?.() === 0) return "/var/lib/disco";
	return join(env["XDG_DATA_HOME"] || join(homedir(), ".local", "share"), "disco");
}
