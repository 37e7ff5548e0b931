import type { AgentTokenName } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { readSecretArgument } from "../../input/secret-argument.ts";

const tokenNamesByType: Readonly<Record<string, AgentTokenName>> = {
	agent: "agent",
	config_file_service_registration: "config_file_service_registration",
	default: "default",
	dns: "dns",
	recovery: "agent_recovery",
	replication: "replication",
};

export const setAgentToken = simpleCommand({
	usage: "[options] TYPE TOKEN",
	about: `Set a token that the agent uses itself. TOKEN is the secret, @FILE, or - for standard input; the last two hide it from other users.

TYPE is default (requests without a token), agent (its own entry in the catalog), dns, config_file_service_registration (services in its files),
recovery (its API while no server can be reached) or replication. An empty TOKEN ("") removes the token.`,
	examples: ["disco acl set-agent-token agent @agent.token"],
	flags: clientFlags,
	literal: (words) => words.length <= 2,
	async run({ values, rest }, io) {
		requireArguments(rest, 2, 2, "a TYPE and a TOKEN");
		const [type = "", given = ""] = rest;
		const name = Object.hasOwn(tokenNamesByType, type) ? tokenNamesByType[type] : undefined;
		if (name === undefined) {
			throw new DiscoError("ARGUMENT_INVALID", `"${type}" is not one of ${Object.keys(tokenNamesByType).join(", ")}`);
		}

		const secret = given === "" ? "" : await readSecretArgument(given, io);
		await withClient(values, io, ({ agent }) => agent.setToken(name, secret));
		io.stdout(`${secret === "" ? "Removed" : "Set"}: the agent's token "${type}"\n`);
		return 0;
	},
});
