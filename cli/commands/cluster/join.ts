import type { RuntimeConfig } from "../../../agent/config/index.ts";
import {
	decodeJoinToken,
	forgetNewAgent,
	type Identity,
	joinedIdentity,
	loadOrCreateNewAgent,
	requestJoin,
	writeIdentity,
} from "../../../agent/enrollment/identity/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { type FlagSpecs, parseFlags } from "../../../lib/options/flags.ts";
import { outputWidth } from "../../../lib/terminal/wrap.ts";
import { type Command, type CommandIo, helpText, requireArguments } from "../../command.ts";
import { readDataArgument } from "../../input/data-argument.ts";
import { runAgent } from "../agent.ts";
import { agentArguments, forwardedAgentFlags } from "./agent-arguments.ts";
import { requireNewServer } from "./first-server.ts";
import { joinRunningAgent } from "./join-running-agent.ts";
import { formatMachineInfo } from "./machine-lines.ts";
import { portsNote, secondServerNote } from "./network-notes.ts";
import { completeDatacenter, createDatacenterIdentity } from "./new-datacenter.ts";
import { saveReadOnlyProfile } from "./read-only-profile.ts";

const ownFlags = {
	prepare: { kind: "bool", usage: "Only write the files; start the agent later with disco agent -data-dir=DIR" },
	"token-file": {
		kind: "string",
		usage: "File that contains the join token, or - for standard input",
		placeholder: "file",
	},
} as const satisfies FlagSpecs;

const about = `Add this machine to a cluster, and run its agent. The join token is printed by "disco cluster init" or "disco cluster token create" on a server. You can also pass the token in
DISCO_JOIN_TOKEN. If the agent is already running and its cluster is being secured, the agent continues without a restart. If the data directory already belongs to a cluster, the token is not used, and the command only runs the agent.`;

/** Limits the size of the token file. */
const tokenBytesMax = 16 * 1024;

export const join: Command = {
	flags: { ...ownFlags, ...forwardedAgentFlags },
	async run(input, io, path) {
		const flags = { ...forwardedAgentFlags, ...ownFlags };
		const beforeToken = parseFlags(input, flags);
		// Parsing stops at the token, so the options that follow it need a second pass.
		const [token, ...remainingArgs] = beforeToken.rest;
		const afterToken = parseFlags(remainingArgs, flags);
		if (beforeToken.help || afterToken.help) {
			const examples = ["disco cluster join disco-join-1-AQFk...", "disco cluster join -token-file=/run/secrets/join"];
			io.stdout(helpText(`${path} [options] [TOKEN]`, { about, examples, flags }, outputWidth(io)));
			return 0;
		}
		requireArguments(afterToken.rest, 0, 0, "one join token");

		const values = { ...beforeToken.values, ...afterToken.values };
		const inOrder = [...beforeToken.inOrder, ...afterToken.inOrder];
		const { args, config } = agentArguments(inOrder, ownFlags, io);

		const isNew = config.identity === undefined;
		if (isNew) {
			const text = await readJoinToken(token, values["token-file"], io);

			const mayUseRunningAgent = values.prepare !== true && !isForDatacenter(text);
			if (mayUseRunningAgent && (await joinRunningAgent(text, config, io))) return 0;

			const identity = await requestIdentity(text, config);
			await writeIdentity(config.dataDir, identity);
			io.stdout(portsNote({ ...config, identity }, io.env) + (isForDatacenter(text) ? "" : secondServerNote(identity)));
		}

		// The key that was saved for retrying the join is no longer needed, because the identity file now exists.
		await forgetNewAgent(config.dataDir);

		if (values.prepare === true) {
			io.stdout(`The agent is ready to start. Run it with: disco agent -data-dir=${config.dataDir}\n`);
			return 0;
		}

		return runAgent(args, io, path, async (running) => {
			await completeDatacenter(running, config.dataDir, io);
			await saveReadOnlyProfile(running, config.dataDir, io);
			if (!isNew) return;

			// Load the configuration again, because the new identity changes it.
			const lines = formatMachineInfo(running, agentArguments(inOrder, ownFlags, io).config);
			if (lines.length > 0) io.stdout(`${lines.join("\n")}\n\n`);
		});
	},
};

/** Reads the join token from `-token-file`, the argument or DISCO_JOIN_TOKEN, in that order of precedence. */
async function readJoinToken(argument: string | undefined, file: string | undefined, io: CommandIo): Promise<string> {
	// `readDataArgument` treats "-" as standard input, and "@PATH" as a file.
	const fromFile = file === undefined || file === "-" ? file : `@${file}`;
	const input = fromFile ?? argument ?? io.env["DISCO_JOIN_TOKEN"];
	if (input === undefined || input === "")
		throw new DiscoError(
			"ARGUMENT_INVALID",
			"the join token is missing; to get one, run this on a server: disco cluster token create client",
		);

	const text = (await readDataArgument(input, io, { maxBytes: tokenBytesMax })).toString("utf8");
	// Some users save the whole command that a server prints, not just the token.
	return /disco-join-[\w-]+/.exec(text)?.[0] ?? text;
}

/**
 * Returns whether a token creates a new datacenter. Such a token cannot be passed to an agent that is already running.
 */
function isForDatacenter(text: string): boolean {
	return decodeJoinToken(text).kind === "datacenter";
}

async function requestIdentity(text: string, config: RuntimeConfig): Promise<Identity> {
	const token = decodeJoinToken(text);
	requireNewServer(config, "of another cluster");
	if (token.kind === "datacenter") return createDatacenterIdentity(token, config);

	const { dataDir, nodeName, nodeId } = config;
	const agent = await loadOrCreateNewAgent(dataDir, nodeId);
	return joinedIdentity(nodeName, agent, await requestJoin(token, { node: nodeName, ...agent }));
}
