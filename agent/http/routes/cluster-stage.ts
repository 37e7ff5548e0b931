import { boolean, decodeBody, objectOf, text } from "../../../lib/json/index.ts";
import type { StageReport } from "../../endpoints/index.ts";
import { jsonBody } from "../handler/body.ts";
import { badRequest } from "../handler/failures.ts";
import type { ClusterActions } from "../handler/options.ts";
import { writeOptions } from "../handler/read-options.ts";
import { empty, json, type Reply } from "../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

const stageBody = objectOf({ Direction: text, Force: boolean });
const secureBody = objectOf({ ManagementToken: text, Authority: text, AuthorityKey: text });
const loginBody = objectOf({ Proof: text });
const joinBody = objectOf({ Token: text });

/**
 * `/v1/disco/cluster/...` (disco only) migrates a running cluster without TLS and ACLs (an open cluster) to a secure
 * one, stage by stage.
 */
export const clusterStageRoutes: readonly Route[] = [
	{
		path: "/v1/disco/cluster/stage",
		about: {
			GET: { summary: "Read the progress of securing an open cluster" },
			PUT: { summary: "Advance to the next stage of securing the cluster, or return to the previous one" },
		},
		methods: {
			GET: { permission: "guarded", calls: ["enrollment.stage"], handle: readStage },
			PUT: { permission: "guarded", calls: ["enrollment.changeStage"], handle: changeStage, body: stageBody },
		},
	},
	{
		path: "/v1/disco/cluster/secure",
		about: { PUT: { summary: "Create the CA for an open cluster on this server, which must be the leader" } },
		methods: {
			PUT: { permission: { resource: "acl", access: "write", of: () => "" }, handle: secure, body: secureBody },
		},
	},
	{
		path: "/v1/disco/cluster/join",
		about: { PUT: { summary: "Give this agent an identity in its cluster while the cluster is being secured" } },
		methods: {
			PUT: {
				permission: { resource: "agent", access: "write", of: (_, { config }) => config.nodeName },
				handle: join,
				body: joinBody,
			},
		},
	},
	{
		path: "/v1/disco/cluster/login",
		about: { PUT: { summary: "Exchange a proof of access to this server's data directory for a management token" } },
		// No token is needed, because the proof in the body authenticates the caller.
		methods: { PUT: { permission: "open", handle: login, body: loginBody } },
	},
];

function stageReply({ stage, agents }: StageReport): Reply {
	return json({
		Stage: stage,
		Agents: agents.map(({ node, lacks, isMoving }) => ({ Node: node, Lacks: lacks, Moving: isMoving })),
	});
}

async function readStage(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	return stageReply(await requireFamily(endpoints, "enrollment").stage(writeOptions(request)));
}

async function changeStage(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const { Direction: direction, Force: isForced = false } = decodeBody(jsonBody(request), stageBody);
	if (direction !== "next" && direction !== "back") throw badRequest("Direction must be next or back");
	return stageReply(
		await requireFamily(endpoints, "enrollment").changeStage({ direction, isForced }, writeOptions(request)),
	);
}

async function secure(request: ApiRequest, context: Context): Promise<Reply> {
	const {
		ManagementToken: managementToken = "",
		Authority: certificate = "",
		AuthorityKey: privateKey = "",
	} = decodeBody(jsonBody(request), secureBody);

	if (!/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(managementToken))
		throw badRequest("ManagementToken must be a UUID");
	if ((certificate === "") !== (privateKey === ""))
		throw badRequest("Authority and AuthorityKey must be specified together");

	const authority = certificate === "" ? undefined : { certificate, privateKey };
	await requireClusterActions(context).secure({ managementToken, authority });
	return empty();
}

async function join(request: ApiRequest, context: Context): Promise<Reply> {
	const { Token: token = "" } = decodeBody(jsonBody(request), joinBody);
	await requireClusterActions(context).join(token);
	return empty();
}

async function login(request: ApiRequest, context: Context): Promise<Reply> {
	const { Proof: proof = "" } = decodeBody(jsonBody(request), loginBody);
	return json({ SecretID: await requireClusterActions(context).login(proof) });
}

function requireClusterActions({ cluster }: Context): ClusterActions {
	if (cluster === undefined) throw badRequest("this agent has no persistent state, so it cannot have an identity");
	return cluster;
}
