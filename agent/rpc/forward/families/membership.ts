import { clusterStages } from "../../../../lib/api/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { boolean, decodeBody, integer, listOf, objectOf, text } from "../../../../lib/json/index.ts";
import type { Endpoints, FollowReport, MembershipEndpoints, WriteOptions } from "../../../endpoints/index.ts";
import { decodeBoundJoinRequest, decodeJoinToken } from "../../../identity/index.ts";
import { methods } from "../../wire/methods.ts";
import { type ServedMethod, served } from "../../wire/rpc.ts";
import { ask, type Caller, command, servedRead, writeOptionsOf } from "../caller.ts";

type Name = Exclude<keyof MembershipEndpoints, "follow">;
/** Calls a method with the JSON text of its argument. */
type Answer = (membership: MembershipEndpoints, argument: string, options: WriteOptions) => Promise<unknown>;

const keyQuestion = objectOf({ node: text, reference: text });
const tokenInput = objectOf({ kind: text, ttlMs: integer, uses: integer, node: text });

const followReport = objectOf({
	nodeId: text,
	node: text,
	trusts: listOf(text),
	signerId: text,
	publicKey: text,
	stage: text,
	plainPeers: listOf(text),
});
const noReport = { nodeId: "", node: "", trusts: [], signerId: "", publicKey: "" };

const consulAgent = objectOf({ node: text, publicKey: text });
const stageChange = objectOf({ direction: text, isForced: boolean });

const answers: Readonly<Record<Name, Answer>> = {
	createToken: (membership, argument, options) => {
		const { kind, ttlMs = 0, uses = 0, node = "" } = decodeBody(argument, tokenInput);
		const known = kind === "server" || kind === "datacenter" ? kind : "client";
		return membership.createToken({ kind: known, ttlMs, uses, node }, options);
	},
	tokens: (membership, _, options) => membership.tokens(options),
	deleteToken: (membership, argument, options) => membership.deleteToken(decodeBody(argument, text), options),
	agents: (membership, _, options) => membership.agents(options),
	admit: (membership, argument, options) => membership.admit(decodeBoundJoinRequest(argument), options),
	admitConsul: (membership, argument, options) => {
		const { node = "", publicKey = "" } = decodeBody(argument, consulAgent);
		return membership.admitConsul({ node, publicKey }, options);
	},
	stage: (membership, _, options) => membership.stage(options),
	changeStage: (membership, argument, options) => {
		const { direction, isForced = false } = decodeBody(argument, stageChange);
		return membership.changeStage({ direction: direction === "back" ? direction : "next", isForced }, options);
	},
	authority: (membership, _, options) => membership.authority(options),
	rotateAuthority: (membership, argument, options) =>
		membership.rotateAuthority(decodeBody(argument, boolean), options),
	remove: (membership, argument, options) => membership.remove(decodeBody(argument, text), options),
	createGossipKey: (membership, _, options) => membership.createGossipKey(options),
	gossipKey: (membership, argument, options) => {
		const { node = "", reference = "" } = decodeBody(argument, keyQuestion);
		return membership.gossipKey(node, reference, options);
	},
};

export function membershipClient(caller: Caller): MembershipEndpoints {
	async function call(method: Name, options: WriteOptions, argument: unknown = null) {
		const fields = { Method: method, Argument: JSON.stringify(argument) };
		const { Result } = await command(caller, methods.membership, fields, options);
		return JSON.parse(Result);
	}
	return {
		async createToken(input, options) {
			const created = await call("createToken", options, input);
			// An older leader creates a token for a client instead.
			if (input.kind === "datacenter" && decodeJoinToken(created.token).kind !== input.kind)
				throw new DiscoError(
					"SERVERS_OUTDATED",
					"the leader cannot admit datacenters yet; update disco on all servers",
				);
			return created;
		},
		tokens: (options) => call("tokens", options),
		deleteToken: (id, options) => call("deleteToken", options, id),
		agents: (options) => call("agents", options),
		admit: (applicant, options) => call("admit", options, applicant),
		follow: (report, options) =>
			ask(caller, methods.followMembership, {
				fields: { Report: JSON.stringify(report) },
				options,
				take: ({ Answer }) => JSON.parse(Answer),
			}),
		admitConsul: (agent, options) => call("admitConsul", options, agent),
		stage: (options) => call("stage", options),
		changeStage: (change, options) => call("changeStage", options, change),
		authority: (options) => call("authority", options),
		rotateAuthority: (isUrgent, options) => call("rotateAuthority", options, isUrgent),
		remove: (node, options) => call("remove", options, node),
		createGossipKey: (options) => call("createGossipKey", options),
		gossipKey: (node, reference, options) => call("gossipKey", options, { node, reference }),
	};
}

export function membershipServed({ membership }: Endpoints): ServedMethod[] {
	if (membership === undefined) return [];
	return [
		served(methods.membership, async (argument) => {
			const { Method: name, Argument: given } = argument;
			const answer = Object.hasOwn(answers, name) ? answers[name as Name] : undefined;
			if (answer === undefined) throw new DiscoError("METHOD_UNKNOWN", `this server does not know ${name}; update it`);
			const result = await answer(membership, given, writeOptionsOf(argument));
			return { Result: JSON.stringify(result ?? null) };
		}),
		servedRead(
			methods.followMembership,
			({ Report }, options) => membership.follow(reportOf(Report), options),
			(answer) => ({ Answer: JSON.stringify(answer) }),
		),
	];
}

function reportOf(json: string): FollowReport {
	const { stage: name, ...report } = decodeBody(json, followReport);
	const stage = clusterStages.find((each) => each === name);
	return { ...noReport, ...report, ...(stage === undefined ? {} : { stage }) };
}
