import { X509Certificate } from "node:crypto";
import { boolean, decodeBody, durationMs, integer, objectOf, text } from "../../../lib/json/index.ts";
import type { CaStatus, EnrollmentEndpoints } from "../../endpoints/index.ts";
import type { MethodName } from "../../security/authorization/index.ts";
import { jsonBody } from "../handler/body.ts";
import { badRequest } from "../handler/failures.ts";
import { writeOptions } from "../handler/read-options.ts";
import { empty, json, type Reply } from "../handler/reply.ts";
import type { ApiRequest, Context, Operation, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

const tokenBody = objectOf({
	Kind: text,
	TTL: durationMs,
	Uses: integer,
	Node: text,
	NewDatacenter: text,
	NoBalancer: boolean,
});
const rotationBody = objectOf({ Now: boolean });
const routesKeyBody = objectOf({ Key: text });
const consulBody = objectOf({ Node: text, PublicKey: text });
const ttlMsDefault = 3_600_000;

/**
 * `/v1/disco/cluster/...` (disco only): manages the join tokens and members of a cluster created by
 * `disco cluster init`.
 */
export const enrollmentRoutes: readonly Route[] = [
	{
		path: "/v1/disco/cluster/join-token",
		about: { PUT: { summary: "Create a token that agents use to join the cluster", query: ["dc"] } },
		methods: { PUT: { ...guardedOperation("enrollment.createToken", createToken), body: tokenBody } },
	},
	{
		path: "/v1/disco/cluster/join-tokens",
		about: { GET: { summary: "List the join tokens, without their secrets", query: ["dc"] } },
		methods: { GET: guardedOperation("enrollment.tokens", listTokens) },
	},
	{
		path: "/v1/disco/cluster/join-token/",
		about: { DELETE: { summary: "Revoke a join token", item: "join_token_id", query: ["dc"] } },
		methods: { DELETE: guardedOperation("enrollment.deleteToken", deleteToken) },
	},
	{
		path: "/v1/disco/cluster/agents",
		about: { GET: { summary: "List the agents that were admitted to the cluster", query: ["dc"] } },
		methods: { GET: guardedOperation("enrollment.agents", listAgents) },
	},
	{
		path: "/v1/disco/cluster/authority",
		about: {
			GET: { summary: "Show the CA that signs certificates, and the progress of its rotation", query: ["dc"] },
			PUT: { summary: "Rotate the CA that signs certificates", query: ["dc"] },
		},
		methods: {
			GET: guardedOperation("enrollment.authority", readCa),
			PUT: { ...guardedOperation("enrollment.rotateAuthority", rotateCa), body: rotationBody },
		},
	},
	{
		path: "/v1/disco/cluster/agent/",
		about: { DELETE: { summary: "Revoke the certificate and tokens of a node's agent", item: "node", query: ["dc"] } },
		methods: { DELETE: guardedOperation("enrollment.remove", removeAgent) },
	},
	{
		path: "/v1/disco/cluster/consul-agent",
		about: {
			PUT: {
				summary: "Admit a Consul client agent, and return the settings that it needs",
				query: ["dc"],
			},
		},
		methods: { PUT: { ...guardedOperation("enrollment.admitConsul", admitConsul), body: consulBody } },
	},
	{
		path: "/v1/disco/cluster/gossip-key",
		about: {
			PUT: {
				summary:
					"Create a gossip key. The /v1/operator/keyring operations accept the returned reference in place of the key",
				query: ["dc"],
			},
		},
		methods: { PUT: guardedOperation("enrollment.createGossipKey", createGossipKey) },
	},
	{
		path: "/v1/disco/cluster/routes-key",
		about: {
			PUT: {
				summary: "Give the balancers a new secret. This is one step of disco cluster rotate routes",
				query: ["dc"],
			},
		},
		methods: { PUT: { ...guardedOperation("enrollment.replaceRoutesKey", replaceRoutesKey), body: routesKeyBody } },
	},
];

type EnrollmentHandler = (enrollment: EnrollmentEndpoints, request: ApiRequest) => Promise<Reply>;

function guardedOperation(method: MethodName, handle: EnrollmentHandler): Operation {
	return {
		permission: "guarded",
		calls: [method],
		handle: (request, context: Context) => handle(requireFamily(context.endpoints, "enrollment"), request),
	};
}

async function createToken(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	const {
		Kind: kind,
		TTL: ttlMs = ttlMsDefault,
		Uses: uses = 1,
		Node: nodeName = "",
		NewDatacenter: newDatacenter = "",
		NoBalancer: noBalancer,
	} = decodeBody(jsonBody(request), tokenBody);

	if (kind !== "server" && kind !== "client" && kind !== "datacenter")
		throw badRequest("Kind must be server, client or datacenter");
	if ((kind === "datacenter") !== (newDatacenter !== ""))
		throw badRequest("NewDatacenter must be the name of the datacenter if Kind is datacenter, and empty otherwise");
	if (kind === "datacenter" && nodeName !== "") throw badRequest("Node must be empty if Kind is datacenter");

	// A token for a new datacenter stores the datacenter's name in the `node` field.
	const node = newDatacenter || nodeName;
	const input = { kind, ttlMs, uses, node, ...(noBalancer && { noBalancer }) } as const;
	const { id, token } = await enrollment.createToken(input, writeOptions(request));
	return json({ ID: id, Token: token });
}

async function admitConsul(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	const { Node: node = "", PublicKey: publicKey = "" } = decodeBody(jsonBody(request), consulBody);
	if (node === "") throw badRequest("Node must be the name of the agent");

	const admitted = await enrollment.admitConsul({ node, publicKey }, writeOptions(request));
	const { certificate, tokens } = admitted;
	return json({
		Node: node,
		Datacenter: admitted.datacenter,
		Domain: admitted.domain,
		Authorities: admitted.authorities,
		Certificate: certificate,
		CertificateExpires: certificate === "" ? "" : new Date(new X509Certificate(certificate).validTo).toISOString(),
		Stage: admitted.stage,
		GossipKey: admitted.gossipKey,
		Join: admitted.join,
		Servers: admitted.servers,
		Tokens: { Agent: tokens?.agent ?? "", DNS: tokens?.dns ?? "" },
	});
}

async function listTokens(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	const found = await enrollment.tokens(writeOptions(request));
	return json(
		found.map(({ id, kind, node, createdMs, expiresMs, usesLeft, noBalancer }) => ({
			ID: id,
			Kind: kind,
			Node: node,
			UsesLeft: usesLeft,
			...(noBalancer && { NoBalancer: true }),
			Created: new Date(createdMs).toISOString(),
			Expires: new Date(expiresMs).toISOString(),
		})),
	);
}

async function deleteToken(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	await enrollment.deleteToken(request.item, writeOptions(request));
	return empty();
}

async function listAgents(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	const found = await enrollment.agents(writeOptions(request));
	return json(
		found.map(({ nodeId, node, kind, tokenId, admittedMs, expiresMs, isRemoved, isConsul = false }) => ({
			Node: node,
			ID: nodeId,
			Kind: kind,
			JoinToken: tokenId,
			Removed: isRemoved,
			Consul: isConsul,
			Admitted: new Date(admittedMs).toISOString(),
			CertificateExpires: new Date(expiresMs).toISOString(),
		})),
	);
}

async function createGossipKey(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	return json({ Reference: await enrollment.createGossipKey(writeOptions(request)) });
}

async function replaceRoutesKey(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	const { Key: key = "" } = decodeBody(jsonBody(request), routesKeyBody);
	await enrollment.replaceRoutesKey(key, writeOptions(request));
	return empty();
}

async function readCa(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	return caReply(await enrollment.authority(writeOptions(request)));
}

async function rotateCa(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	// The body is optional.
	const { Now: isUrgent = false } = decodeBody(jsonBody(request) || "{}", rotationBody);
	return caReply(await enrollment.rotateAuthority(isUrgent, writeOptions(request)));
}

function caReply({ signerId, step, startedMs, isUrgent, waiting }: CaStatus): Reply {
	return json({
		ID: signerId,
		Step: step,
		Now: isUrgent,
		...(startedMs === 0 ? {} : { Started: new Date(startedMs).toISOString() }),
		Waiting: waiting.map(({ node, need, isReachable, isConsul, expiresMs }) => ({
			Node: node,
			Needs: need,
			Reachable: isReachable,
			Consul: isConsul,
			CertificateExpires: new Date(expiresMs).toISOString(),
		})),
	});
}

async function removeAgent(enrollment: EnrollmentEndpoints, request: ApiRequest): Promise<Reply> {
	await enrollment.remove(request.item, writeOptions(request));
	return empty();
}
