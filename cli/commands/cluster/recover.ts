import { recoverServer } from "../../../agent/runtime/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeNetwork } from "../../../lib/node/index.ts";
import { type FlagSpecs, parseFlags } from "../../../lib/options/flags.ts";
import { outputWidth } from "../../../lib/terminal/wrap.ts";
import { type Command, helpText, requireArguments } from "../../command.ts";
import { runAgent } from "../agent.ts";
import { agentArguments, forwardedAgentFlags } from "./agent-arguments.ts";

const ownFlags = {
	prepare: { kind: "bool", usage: "Only write the files; start the server later with disco agent -data-dir=DIR" },
	force: { kind: "bool", usage: "Continue even if another server can be reached" },
} as const satisfies FlagSpecs;

const about = `Make this server the cluster's only server after all others were permanently lost, and run it. Stop its agent first. The command backs up the server's data
before it changes anything. The lost servers cannot return with their old data; add new servers instead. If any of the other servers can still be started, start that server
instead of using this command.`;

export const recover: Command = {
	flags: { ...ownFlags, ...forwardedAgentFlags },
	async run(commandArgs, io, path) {
		const flags = { ...forwardedAgentFlags, ...ownFlags };
		const { inOrder, rest, help, values } = parseFlags(commandArgs, flags);
		if (help) {
			const examples = ["disco cluster recover", "disco cluster recover -data-dir=/srv/disco"];
			io.stdout(helpText(`${path} [options]`, { about, examples, flags }, outputWidth(io)));
			return 0;
		}
		requireArguments(rest, 0, 0, "options only");

		const { args, config } = agentArguments(inOrder, ownFlags, io);
		const options = { network: nodeNetwork, force: values.force === true, logger: silentLogger };
		const recovered = await recoverServer(config, options);

		const nextStep =
			config.identity === undefined
				? "Next: add new servers with -server and -retry-join."
				: "Next: run disco cluster remove NODE for each lost server, then disco cluster token create server for new ones.";
		const lines =
			recovered === undefined
				? ["This server is already the only one in its cluster."]
				: [
						`The cluster continues with this server alone. Lost servers: ${recovered.lost.join(", ")}`,
						`This server's previous data is in ${recovered.copy}; remove that directory once everything works.`,
						nextStep,
					];
		io.stdout(`${lines.join("\n")}\n`);

		if (values.prepare !== true) return runAgent(args, io, path);
		io.stdout(`Run it with: disco agent -data-dir=${config.dataDir}\n`);
		return 0;
	},
};
