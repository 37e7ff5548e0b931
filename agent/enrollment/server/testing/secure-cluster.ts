import { createPublicKey, randomBytes, sign } from "node:crypto";
import type { FakeClock } from "../../../../lib/env/testing/index.ts";
import { read, write } from "../../../datacenter/testing/test-server.ts";
import type { EnrollmentEndpoints } from "../../../endpoints/enrollment-endpoints.ts";
import type { Leadership } from "../../../endpoints/leadership.ts";
import type { ServerPool } from "../../../endpoints/server-pool.ts";
import { aclTestSettings, startAclServer } from "../../../security/authorization/acl/testing/acl-server.ts";
import type { AgentKind } from "../../../state/index.ts";
import {
	type BoundJoinRequest,
	caId,
	createAgentKey,
	createSigner,
	decodeJoinToken,
	findSignerId,
	type Signer,
} from "../../identity/index.ts";
import type { PrimaryConnection } from "../datacenter.ts";

/** Returns the node ID of the agent with this number. */
export const testNodeId = (number: number) => `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
export const privateKeyPem = (key: ReturnType<typeof createAgentKey>) =>
	key.export({ type: "pkcs8", format: "pem" }).toString();

/** Starts the leader of an in-memory secure cluster for tests, and admits its own agent as number 1. */
export async function startCluster(
	pool: Partial<ServerPool> = {},
	leadership?: Leadership,
	/** Set for a secondary datacenter. */
	secondary?: {
		readonly datacenter: string;
		readonly fakeClock: FakeClock;
		readonly signer: Signer & { readonly sealKey: string };
		readonly authorities: readonly string[];
		readonly primary: PrimaryConnection;
	},
) {
	const access = { nodeId: testNodeId(1), privateKey: privateKeyPem(createAgentKey()), sealKey: "" };
	const settings = {
		signerAccess: () => access,
		servers: () => [],
		joinAddresses: () => [],
		gossipKey: async () => "key",
		agents: () => [],
		createGossipKey: async () => Uint8Array.of(),
		gossipKeyWithReference: () => undefined,
		agentsWithoutGossipKey: async () => new Set<string>(),
		datacenterLinks: {
			wanAddresses: () => ({ join: ["10.0.0.1:8302"], servers: ["10.0.0.1:8300"] }),
			primary: () => secondary?.primary,
		},
	};

	const { datacenter = "dc1", fakeClock } = secondary ?? {};
	const options = {
		enrollment: () => settings,
		datacenter,
		...(fakeClock === undefined ? {} : { fakeClock }),
		...(leadership === undefined ? {} : { leadership }),
	};
	const { endpoints, clock, store } = await startAclServer(aclTestSettings(), pool, options);

	const signerWithKey = secondary?.signer ?? createSigner("disco dc1", { nowMs: clock.nowMs(), servers: {} });
	const { sealKey, ...signer } = signerWithKey;
	access.sealKey = sealKey;
	const content = { authorities: secondary?.authorities ?? [signer.certificate], signer, domain: "consul" };
	store.enrollmentChange(1_000, { kind: "create", content });

	const { enrollment } = endpoints;
	const first = await join(enrollment, clock, { number: 1, kind: "server", key: access.privateKey });
	return { enrollment, clock, store, first, previous: caId(signer.certificate) };
}

/** Returns the fields that prove that an agent holds its private key (PEM). */
export function createKeyProof(key: string): Pick<BoundJoinRequest, "publicKey" | "binding" | "signature"> {
	const binding = randomBytes(32);
	return {
		publicKey: createPublicKey(key).export({ type: "spki", format: "pem" }).toString(),
		binding: binding.toString("base64"),
		signature: sign("sha256", binding, key).toString("base64"),
	};
}

export type Agent = Awaited<ReturnType<typeof join>>;

/**
 * Admits a simulated agent. Each call of its `sync` method reports to the leader once and renews the certificate if
 * necessary, as a real agent does in a loop.
 */
export async function join(
	enrollment: EnrollmentEndpoints,
	clock: FakeClock,
	{ number, kind, key = privateKeyPem(createAgentKey()) }: { number: number; kind: "server" | "client"; key?: string },
) {
	const [nodeId, node] = [testNodeId(number), `n${number}`];
	const publicKey = createPublicKey(key).export({ type: "spki", format: "pem" }).toString();
	const requestAdmission = (credentials: Pick<BoundJoinRequest, "tokenId" | "secret" | "agentToken">) =>
		enrollment.admit({ ...credentials, nodeId, node, ...createKeyProof(key), clockMs: clock.nowMs() }, write);

	const input = { kind: kind satisfies AgentKind, ttlMs: 60_000, uses: 1, node: "" };
	const token = decodeJoinToken((await enrollment.createToken(input, write)).token);
	const secret = Buffer.from(token.secret).toString("base64");
	let { authorities, certificate, tokens, authorityKey } = await requestAdmission({
		tokenId: token.id,
		secret,
		agentToken: "",
	});

	return {
		node,
		authorityKey,
		trusts: () => authorities.map(caId),
		signerId: () => findSignerId({ authorities, certificate }),
		/** Reports to the leader, and applies what has changed. */
		async sync() {
			const report = { nodeId, node, trusts: authorities.map(caId), publicKey };
			const signerId = findSignerId({ authorities, certificate });
			const { value } = await enrollment.follow({ ...report, signerId }, read);
			({ authorities } = value);
			if (value.signerId === signerId) return;
			({ authorities, certificate } = await requestAdmission({
				tokenId: "",
				secret: "",
				agentToken: tokens?.agent ?? "",
			}));
		},
	};
}

/** Advances the clock, letting the agents report and renew every 5 seconds. */
export async function advanceWithAgents(clock: FakeClock, ms: number, agents: readonly Agent[]) {
	for (let passedMs = 0; passedMs < ms; passedMs += 5_000) {
		for (const each of agents) await each.sync();
		await clock.advanceAsync(5_000);
	}
}
