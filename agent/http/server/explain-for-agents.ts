import { DiscoError } from "../../../lib/errors.ts";
import { encodeJson } from "../../../lib/json/index.ts";
import type { Explain, ExplainQuestion } from "../../endpoints/index.ts";
import { compilePermissions } from "../../security/policy/index.ts";
import type { HttpServerOptions } from "../handler/options.ts";
import { noParameters } from "../handler/query-string.ts";
import type { ApiRequest } from "../handler/route.ts";
import { createRoutes } from "../routes/routes.ts";
import { bodyBytesMax, type Dispatcher, tooLargeText } from "./dispatch.ts";

/**
 * Returns the function with which a server handles `POST /v1/acl/explain` for client agents, which forward that request
 * over RPC. The function rebuilds the HTTP request and passes it to the route's handler.
 */
export function explainForAgents(options: HttpServerOptions, { context, readLimits }: Dispatcher): Explain {
	const operation = createRoutes(options).find(({ path }) => path === "/v1/acl/explain")?.methods.POST;

	return async (forwarded, signal) => {
		if (operation === undefined) {
			throw new DiscoError("ACL_EXPLAIN_ELSEWHERE", "the server cannot explain requests, because it runs with -compat");
		}

		const request = toApiRequest(forwarded, readLimits, signal);
		// Some requests default to the agent's own node, so use the node name of the client agent.
		const agentContext = { ...context, config: { ...context.config, nodeName: forwarded.node } };
		const { body } = await operation.handle(request, agentContext);
		return encodeJson(body.kind === "json" ? body.value : null);
	};
}

/** Builds the HTTP request from what the client agent has forwarded. Fails with `HTTP_TOO_LARGE`. */
function toApiRequest(
	{ token, body: text }: ExplainQuestion,
	readLimits: ApiRequest["readLimits"],
	signal: ReturnType<ApiRequest["signal"]>,
): ApiRequest {
	const body = new TextEncoder().encode(text);
	if (body.length > bodyBytesMax) throw new DiscoError("HTTP_TOO_LARGE", tooLargeText(body.length, bodyBytesMax));

	// The handler does not use these permissions, because the endpoints that it calls check the token. Denying everything
	// is the safe placeholder.
	const permissions = compilePermissions([], "deny");

	return {
		item: "",
		url: "/v1/acl/explain",
		query: noParameters,
		headers: {},
		body,
		bodyStream: emptyStream(),
		clientAddress: () => "",
		connectionAddress: () => "",
		token,
		explicitToken: token,
		caller: { accessorId: "", permissions },
		reauthorize: async () => undefined,
		authorizer: permissions,
		readLimits,
		signal: () => signal,
	};
}

async function* emptyStream(): AsyncGenerator<Uint8Array> {}
