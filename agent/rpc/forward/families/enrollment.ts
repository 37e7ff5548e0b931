import { DiscoError } from "../../../../lib/errors.ts";
import { boolean, decodeBody, integer, listOf, objectOf, text } from "../../../../lib/json/index.ts";
import { clusterStages } from "../../../../protocol/api/index.ts";
import type { Endpoints, EnrollmentEndpoints, FollowReport, WriteOptions } from "../../../endpoints/index.ts";
import { decodeBoundJoinRequest } from "../../../enrollment/identity/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, sendWrite, servedRead, toWriteOptions } from "../caller.ts";

// Enrollment is how agents join a secure cluster and receive their credentials. All of its calls share one RPC method,
// whose request carries the endpoint's name and a JSON argument. Only `follow`, a blocking query, has its own method.

type MethodName = Exclude<keyof EnrollmentEndpoints, "follow">;

/** Decodes the JSON argument of a method and calls the method. */
type Handler = (enrollment: EnrollmentEndpoints, argument: string, options: WriteOptions) => Promise<unknown>;

const gossipKeyRequest = objectOf({ node: text, reference: text });
const tokenInput = objectOf({ kind: text, ttlMs: integer, uses: integer, node: text, noBalancer: boolean });

const followReport = objectOf({
	nodeId: text,
	node: text,
	trusts: listOf(text),
	signerId: text,
	publicKey: text,
	stage: text,
	plainPeers: listOf(text),
});
const emptyReport = { nodeId: "", node: "", trusts: [], signerId: "", publicKey: "" };

const consulAgent = objectOf({ node: text, publicKey: text });
const stageChange = objectOf({ direction: text, isForced: boolean });

const handlers: Readonly<Record<MethodName, Handler>> = {
	createToken: (enrollment, argument, options) => {
		const { kind, ttlMs = 0, uses = 0, node = "", noBalancer } = decodeBody(argument, tokenInput);
		const tokenKind = kind === "server" || kind === "datacenter" ? kind : "client";
		return enrollment.createToken({ kind: tokenKind, ttlMs, uses, node, ...(noBalancer && { noBalancer }) }, options);
	},
	tokens: (enrollment, _, options) => enrollment.tokens(options),
	deleteToken: (enrollment, argument, options) => enrollment.deleteToken(decodeBody(argument, text), options),
	agents: (enrollment, _, options) => enrollment.agents(options),
	admit: (enrollment, argument, options) => enrollment.admit(decodeBoundJoinRequest(argument), options),
	admitConsul: (enrollment, argument, options) => {
		const { node = "", publicKey = "" } = decodeBody(argument, consulAgent);
		return enrollment.admitConsul({ node, publicKey }, options);
	},
	stage: (enrollment, _, options) => enrollment.stage(options),
	changeStage: (enrollment, argument, options) => {
		const { direction, isForced = false } = decodeBody(argument, stageChange);
		return enrollment.changeStage({ direction: direction === "back" ? direction : "next", isForced }, options);
	},
	authority: (enrollment, _, options) => enrollment.authority(options),
	rotateAuthority: (enrollment, argument, options) =>
		enrollment.rotateAuthority(decodeBody(argument, boolean), options),
	remove: (enrollment, argument, options) => enrollment.remove(decodeBody(argument, text), options),
	replaceRoutesKey: (enrollment, argument, options) => enrollment.replaceRoutesKey(decodeBody(argument, text), options),
	createGossipKey: (enrollment, _, options) => enrollment.createGossipKey(options),
	gossipKey: (enrollment, argument, options) => {
		const { node = "", reference = "" } = decodeBody(argument, gossipKeyRequest);
		return enrollment.gossipKey(node, reference, options);
	},
};

/** Returns enrollment endpoints that send each call to a server. */
export function enrollmentClient(caller: Caller): EnrollmentEndpoints {
	async function call(method: MethodName, options: WriteOptions, argument: unknown = null) {
		const fields = { Method: method, Argument: JSON.stringify(argument) };
		const { Result } = await sendWrite(caller, methods.enrollment, fields, options);
		return JSON.parse(Result);
	}

	return {
		createToken: (input, options) => call("createToken", options, input),
		tokens: (options) => call("tokens", options),
		deleteToken: (id, options) => call("deleteToken", options, id),
		agents: (options) => call("agents", options),
		admit: (applicant, options) => call("admit", options, applicant),
		follow: (report, options) =>
			sendRead(caller, methods.followEnrollment, {
				fields: { Report: JSON.stringify(report) },
				options,
				extract: ({ Answer }) => JSON.parse(Answer),
			}),
		admitConsul: (agent, options) => call("admitConsul", options, agent),
		stage: (options) => call("stage", options),
		changeStage: (change, options) => call("changeStage", options, change),
		authority: (options) => call("authority", options),
		rotateAuthority: (isUrgent, options) => call("rotateAuthority", options, isUrgent),
		remove: (node, options) => call("remove", options, node),
		replaceRoutesKey: (key, options) => call("replaceRoutesKey", options, key),
		createGossipKey: (options) => call("createGossipKey", options),
		gossipKey: (node, reference, options) => call("gossipKey", options, { node, reference }),
	};
}

/** Returns the RPC methods that receive the calls of `enrollmentClient` on a server. */
export function enrollmentServed({ enrollment }: Endpoints): ServedMethod[] {
	if (enrollment === undefined) return [];
	return [
		bindHandler(methods.enrollment, async (argument) => {
			const { Method: name, Argument: json } = argument;
			const handler = Object.hasOwn(handlers, name) ? handlers[name as MethodName] : undefined;
			if (handler === undefined)
				throw new DiscoError("METHOD_UNKNOWN", `this server does not support the method ${name}; update the server`);

			const result = await handler(enrollment, json, toWriteOptions(argument));
			return { Result: JSON.stringify(result ?? null) };
		}),
		servedRead(
			methods.followEnrollment,
			({ Report }, options) => enrollment.follow(parseFollowReport(Report), options),
			(reply) => ({ Answer: JSON.stringify(reply) }),
		),
	];
}

/** Parses an agent's report about its credentials. Missing fields get empty values, and an unknown stage is dropped. */
function parseFollowReport(json: string): FollowReport {
	const { stage: name, ...report } = decodeBody(json, followReport);
	const stage = clusterStages.find((each) => each === name);
	return { ...emptyReport, ...report, ...(stage === undefined ? {} : { stage }) };
}
