import type { AgentTokenName } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { readSecretArgument } from "../../input/secret-argument.ts";

/** Maps the TYPE argument to the token's name in the HTTP API. */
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
	about: `Set a token that the agent uses itself. TOKEN is the secret, @FILE, or - for standard input; use one of the last two to keep the secret out of the process list.

TYPE is default (requests without a token), agent (its own entry in the catalog), dns, config_file_service_registration (services in its files),
recovery (its API while no server can be reached) or replication. An empty TOKEN ("") removes the token.`,
	examples: ["disco acl set-agent-token agent @agent.token"],
	flags: clientFlags,
	// The second word is always the TOKEN, even if it begins with a dash.
	literal: (words) => words.length <= 2,
	async run({ values, rest }, io) {
		requireArguments(rest, 2, 2, "a TYPE and a TOKEN");
		const [type = "", tokenArgument = ""] = rest;
		const name = Object.hasOwn(tokenNamesByType, type) ? tokenNamesByType[type] : undefined;
		if (name === undefined) {
			throw new DiscoError(
				"ARGUMENT_INVALID",
				`invalid TYPE "${type}"; expected one of ${Object.keys(tokenNamesByType).join(", ")}`,
			);
		}

		const secret = tokenArgument === "" ? "" : await readSecretArgument(tokenArgument, io);
		await withClient(values, io, ({ agent }) => agent.setToken(name, secret));
		io.stdout(`${secret === "" ? "Removed" : "Set"}: the agent's token "${type}"\n`);
		return 0;
	},
});
