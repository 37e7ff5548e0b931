import { homedir, hostname } from "node:os";
import { join } from "node:path";
import { agentFlags, DataDirMissingError, loadAgentConfig, type RuntimeConfig } from "../../../agent/config/index.ts";
import { invalidNodeNameMessage } from "../../../agent/enrollment/identity/index.ts";
import { isIdentityName } from "../../../agent/security/policy/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { FlagSpecs } from "../../../lib/options/flags.ts";
import type { CommandIo } from "../../command.ts";

/**
 * The options of `disco agent` that the help of `disco cluster init`, `join` and `recover` lists. The other options are
 * accepted too, but hidden.
 */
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

/**
 * The options that the cluster commands pass on to `disco agent`. `-data-dir` has its own help text, because these
 * commands have a default for it and `disco agent` does not.
 */
export const forwardedAgentFlags: FlagSpecs = {
	...Object.fromEntries(
		Object.entries(agentFlags).map(([name, spec]) => [name, visibleFlags.has(name) ? spec : { ...spec, hidden: true }]),
	),
	"data-dir": {
		...agentFlags["data-dir"],
		usage: "Data directory (default: /var/lib/disco, or ~/.local/share/disco for users other than root)",
	},
};

/**
 * Builds the arguments for `disco agent`, and loads the configuration that results from them. `inOrder` contains all
 * options on the command line, and those in `commandFlags` are left out because they are meant for the cluster command
 * itself. Adds the default data directory if none is configured.
 */
export function agentArguments(
	inOrder: readonly { readonly name: string; readonly text: string }[],
	commandFlags: FlagSpecs,
	io: CommandIo,
): { readonly args: readonly string[]; readonly config: RuntimeConfig } {
	const args = inOrder
		.filter(({ name }) => !Object.hasOwn(commandFlags, name))
		.map(({ name, text }) => `-${name}=${text}`);

	// A configuration file may set the data directory, so try without the default first.
	try {
		const config = loadPersistentConfig(args, io);
		if (config.dataDir !== "") return { args, config };
	} catch (error) {
		if (!(error instanceof DataDirMissingError)) throw error;
	}

	const withDataDir = [...args, `-data-dir=${defaultDataDir(io)}`];
	return { args: withDataDir, config: loadPersistentConfig(withDataDir, io) };
}

function loadPersistentConfig(args: readonly string[], io: CommandIo): RuntimeConfig {
	const config = loadAgentConfig(args, { hostName: deriveNodeName(hostname()), env: io.env });
	if (config === undefined || config.dev)
		throw new DiscoError("ARGUMENT_INVALID", "a secure cluster needs a data directory; remove -dev");
	return config;
}

/** Derives the default node name from a host name. For example, `Web1.example.com` becomes `web1-example-com`. */
function deriveNodeName(hostName: string): string {
	return (
		hostName
			.toLowerCase()
			.replaceAll(/[^a-z0-9]+/g, "-")
			.replaceAll(/^-|-$/g, "") || "node"
	);
}

/**
 * Fails with `ARGUMENT_INVALID` if the node name is not allowed in an ACL node identity, which the agent's token needs.
 */
export function requireNodeName(node: string): void {
	if (!isIdentityName(node)) throw new DiscoError("ARGUMENT_INVALID", invalidNodeNameMessage(node));
}

export function defaultDataDir({ env }: CommandIo): string {
	if (process.getuid?.() === 0) return "/var/lib/disco";
	return join(env["XDG_DATA_HOME"] || join(homedir(), ".local", "share"), "disco");
}
