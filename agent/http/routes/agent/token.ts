import { decodeBody, objectOf, text } from "../../../../lib/json/index.ts";
import type { AgentTokenName, AgentTokens } from "../../../local/index.ts";
import { jsonBody } from "../../handler/body.ts";
import type { HttpServerOptions } from "../../handler/options.ts";
import { empty, plainText, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";

const tokenBody = objectOf({ Token: text });

/** Maps the token names in the path, including the aliases of older versions, to the agent's tokens. */
const tokenNames: Readonly<Record<string, AgentTokenName>> = {
	default: "default",
	acl_token: "default",
	agent: "agent",
	acl_agent_token: "agent",
	agent_recovery: "agent_recovery",
	agent_master: "agent_recovery",
	acl_agent_master_token: "agent_recovery",
	replication: "replication",
	acl_replication_token: "replication",
	config_file_service_registration: "config_file_service_registration",
	dns: "dns",
};

/** Token names that do not exist in Consul 1.14, which `-compat` imitates. */
const newerNames: ReadonlySet<string> = new Set(["config_file_service_registration", "dns"]);

/** `/v1/agent/token/KIND`: sets the tokens that the agent itself uses. */
export function agentTokenRoutes(options: HttpServerOptions): readonly Route[] {
	return [
		{
			path: "/v1/agent/token/",
			about: { PUT: { summary: "Set one of the agent's tokens", item: "kind" } },
			methods: {
				PUT: {
					permission: { resource: "agent", access: "write", of: (_request, { config }) => config.nodeName },
					handle: (request, context) => {
						const { permissions, tokens } = options;
						if (permissions === undefined || tokens === undefined) return plainText(401, "ACL support disabled");
						return replaceToken(request, context, tokens);
					},
					body: tokenBody,
				},
			},
		},
	];
}

async function replaceToken(
	request: ApiRequest,
	{ config, logger }: Context,
	tokens: Pick<AgentTokens, "replace">,
): Promise<Reply> {
	const { item } = request;
	const { Token: secret = "" } = decodeBody(jsonBody(request), tokenBody);

	const name = Object.hasOwn(tokenNames, item) ? tokenNames[item] : undefined;
	if (name === undefined || (config.compat && newerNames.has(item))) {
		return plainText(404, `Token ${JSON.stringify(item)} is unknown`);
	}

	await tokens.replace(name, secret);
	logger.info("Updated agent's ACL token", { token: item });
	return empty();
}
