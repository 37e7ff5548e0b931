import type { Encodable } from "../../../lib/json/index.ts";
import { problemsPerCodeMax } from "../../../status/finding.ts";
import { firstOfEachCode } from "../../../status/status.ts";
import { allowAll, anonymousToken } from "../../security/policy/index.ts";
import { badRequest } from "../handler/failures.ts";
import type { ComputeStatus } from "../handler/options.ts";
import { empty, json } from "../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { agentReadPermission } from "./agent/agent.ts";

/** `/v1/disco/verdict` (disco only) reports the cluster's status: the problems that the token is allowed to see. */
export function clusterStatusRoutes(computeStatus: ComputeStatus | undefined): readonly Route[] {
	async function handle(request: ApiRequest, context: Context) {
		if (computeStatus === undefined) return empty(404);

		const { query, authorizer: permissions } = request;
		const limit = parseNumberParameter(request, "limit") ?? problemsPerCodeMax;
		const clockMs = parseNumberParameter(request, "clock");
		// The name is undefined if the caller needs no permission to read this agent.
		const agentName = agentReadPermission.of(request, context);

		const status = await computeStatus({
			endpoints: context.endpoints,
			// Servers report that ACLs filtered a result only if the request has a token, so pass the anonymous token
			// explicitly if ACLs are enabled.
			token: request.token || (permissions === allowAll ? "" : anonymousToken.secretId),
			permissions,
			mayReadAgent: agentName === undefined || permissions.allows(agentReadPermission, agentName),
			datacenter: query.first("dc") ?? "",
			clockAheadMs: clockMs === undefined ? undefined : context.clock.nowMs() - clockMs,
			withRoutes: query.has("routes"),
		});

		return json({ ...status, Problems: firstOfEachCode(status.Problems, limit) } as unknown as Encodable);
	}

	return [
		{
			path: "/v1/disco/verdict",
			about: {
				GET: {
					summary:
						"List the problems of the datacenter and of this agent; ?limit sets the maximum number of problems per problem code",
					query: ["dc", "limit", "routes", "clock"],
				},
			},
			methods: { GET: { permission: "filtered", handle } },
		},
	];
}

function parseNumberParameter({ query }: ApiRequest, name: string): number | undefined {
	const text = query.first(name);
	if (text === undefined) return undefined;
	if (!/^\d{1,15}$/.test(text)) throw badRequest(`Invalid value for ${name}; expected a whole number`);
	return Number(text);
}
