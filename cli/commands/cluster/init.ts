import type { RuntimeConfig } from "../../../agent/config/index.ts";
import { changeIdentity, type Identity } from "../../../agent/enrollment/identity/index.ts";
import type { RunningAgent } from "../../../agent/runtime/index.ts";
import { createClient, type Profile } from "../../../client/index.ts";
import { type FlagSpecs, parseFlags } from "../../../lib/options/flags.ts";
import { outputWidth } from "../../../lib/terminal/wrap.ts";
import { edgeQuietVariable } from "../../../protocol/edge-start.ts";
import { type Command, type CommandIo, helpText, requireArguments } from "../../command.ts";
import { runAgent } from "../agent.ts";
import { writeProfile } from "../profile.ts";
import { agentArguments, forwardedAgentFlags } from "./agent-arguments.ts";
import { beginCluster, restoreFlags } from "./begin-cluster.ts";
import { addServersAdvice, formatJoinInstructions, localAddress, retryUntilInitialized } from "./first-start.ts";
import { formatMachineInfo } from "./machine-lines.ts";
import { portsNote } from "./network-notes.ts";

const ownFlags = {
	prepare: { kind: "bool", usage: "Only write the files; start the server later with disco agent -data-dir=DIR" },
	balancers: {
		kind: "bool",
		usage:
			"Give every machine a token for disco-template balancer, and the secret that encrypts the private keys of certificates",
	},
	...restoreFlags,
	"no-profile": { kind: "bool", usage: "Do not save the management token in this user's profile" },
} as const satisfies FlagSpecs;

const about = `Create a cluster, and run its first server. Connections between agents use TLS, gossip is encrypted, and access control denies by default. The
output includes the join commands for other machines. If the data directory already belongs to a cluster, the command only runs the agent.`;

export const init: Command = {
	flags: { ...ownFlags, ...forwardedAgentFlags },
	async run(commandArgs, io, path) {
		const flags = { ...forwardedAgentFlags, ...ownFlags };
		const { inOrder, rest, help, values } = parseFlags(commandArgs, flags);
		if (help) {
			const examples = ["disco cluster init", "disco cluster init -datacenter=home -data-dir=/srv/disco"];
			const common = ["data-dir", "datacenter", "node", "bind", "advertise", "balancers"];
			io.stdout(helpText(`${path} [options]`, { about, examples, flags, common }, outputWidth(io)));
			return 0;
		}
		requireArguments(rest, 0, 0, "options only");

		await beginCluster(agentArguments(inOrder, ownFlags, io).config, values, (text) => io.stderr(`Warning: ${text}\n`));
		// Load the configuration again, because the new identity changes it.
		const { args, config } = agentArguments(inOrder, ownFlags, io);
		const { identity } = config;
		io.stdout(portsNote(config, io.env));

		// The token is missing once the first start has completed, and empty on the first server of a secondary datacenter.
		const managementToken = identity?.founding?.managementToken || undefined;
		const savesProfile = values["no-profile"] !== true;

		if (values.prepare === true) {
			io.stdout(`The server is ready to start. Run it with: disco agent -data-dir=${config.dataDir}\n`);
			if (managementToken === undefined) return 0;

			const { addresses, port } = config.http;
			const http = addresses.filter((host) => !host.startsWith("unix://")).map((host) => ({ host, port }));
			const authorities = identity?.authorities ?? [];
			const profile = { address: localAddress({ http }), token: managementToken, authorities };
			io.stdout(`${(await saveToken(profile, savesProfile, io)).line}\n`);
			return 0;
		}

		const onReady = async (running: RunningAgent) => {
			if (identity === undefined || managementToken === undefined) return;
			await finishInit(identity, { running, config, managementToken, savesProfile }, io);
		};
		return runAgent(args, io, path, onReady);
	},
};

/**
 * Waits until the new cluster is ready, and prints its tokens. Then removes `founding` from the identity file, because
 * only the first start needs that data, which includes the management token.
 */
async function finishInit(
	identity: Identity,
	options: {
		readonly running: RunningAgent;
		readonly config: RuntimeConfig;
		readonly managementToken: string;
		readonly savesProfile: boolean;
	},
	io: CommandIo,
): Promise<void> {
	const { running, config, managementToken, savesProfile } = options;
	const address = localAddress(running);
	const client = createClient({ address, token: managementToken });
	try {
		// Any request that needs the management token shows whether the cluster is ready.
		await retryUntilInitialized(() => client.membership.joinTokens());
		const { authorities } = identity;
		const { line, showsToken } = await saveToken({ address, token: managementToken, authorities }, savesProfile, io);

		const headline = `Cluster ${identity.datacenter} is ready: TLS, encrypted gossip, access control that denies by default.`;
		const lines = await formatJoinInstructions(client, showsToken);
		// A single-machine disco-edge needs no join instructions, but a token that is shown only once must be printed.
		const isSingleMachine = io.env[edgeQuietVariable] === "single";
		if (!isSingleMachine || showsToken)
			io.stdout(
				`\n${[headline, line, ...formatMachineInfo(running, config), ...lines, addServersAdvice].join("\n")}\n\n`,
			);

		// This comes last, so that the tokens are printed again if the command is killed before this point.
		await changeIdentity(config.dataDir, ({ founding: _, ...founded }) => founded);
	} finally {
		client.close();
	}
}

/**
 * Saves the management token in the user's profile if `savesProfile` is set, and returns a line that shows the token or
 * its location. If standard output is not a terminal, it usually goes to a log, so the line then contains the token
 * only if it was not saved.
 */
async function saveToken(
	profile: Profile,
	savesProfile: boolean,
	io: CommandIo,
): Promise<{ readonly line: string; readonly showsToken: boolean }> {
	const advice = "set HOME, or run the command again with -no-profile, which prints the token";
	const path = savesProfile ? await writeProfile(io.env, profile, advice) : undefined;

	const isTerminal = io.columns !== undefined;
	if (!isTerminal && path !== undefined) return { line: `The management token is in ${path}.`, showsToken: false };

	const savedNote = path === undefined ? "" : `  (saved for this user in ${path})`;
	return { line: `Management token, shown once:      ${profile.token}${savedNote}`, showsToken: true };
}
