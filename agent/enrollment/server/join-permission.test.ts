import { generateKeyPairSync, sign } from "node:crypto";
import { expect, test } from "vitest";
import { errorMessage } from "../../../lib/errors.ts";
import { authorizeJoin, hashPublicKey } from "./join-permission.ts";
import { hashJoinSecret } from "./join-tokens.ts";

const pair = generateKeyPairSync("ec", { namedCurve: "P-256" });
const publicKey = pair.publicKey.export({ type: "spki", format: "pem" }).toString();
const binding = Buffer.alloc(32, 1);
const nodeId = "b1a5c3d2-0000-0000-0000-000000000001";
const request = {
	nodeId,
	node: "n1",
	publicKey,
	binding: binding.toString("base64"),
	signature: sign("sha256", binding, pair.privateKey).toString("base64"),
	tokenId: "t",
	secret: btoa("secret"),
	agentToken: "",
	clockMs: 0,
};
const joinToken = {
	kind: "client",
	secretHash: hashJoinSecret(Buffer.from("secret")),
	expiresMs: 1_001,
	node: "",
	usesLeft: 1,
};
const admitted = {
	kind: "client",
	node: "n1",
	keyHash: hashPublicKey(publicKey),
	isRemoved: false,
	accessorIds: ["own"],
};

interface Case {
	readonly asked?: object;
	readonly token?: object;
	readonly admission?: object;
	readonly isNameTaken?: boolean;
	readonly stage?: string;
}

async function decide({ asked, token, admission, isNameTaken = false, stage }: Case): Promise<string> {
	const table = {
		token: (id: string) => (id === "t" ? { ...joinToken, ...token } : undefined),
		admission: () => admission && { ...admitted, ...admission },
		isNameTaken: () => isNameTaken,
		get: () => ({ value: { stage } }),
	};
	const ownToken = async ({ token: secret }: { token: string }) => {
		const templatedPolicies = [{ template: "builtin/dns" }, { template: `disco/${secret}` }];
		return { value: secret === "unknown" ? undefined : { accessorId: secret, templatedPolicies } };
	};

	const deps = { table, acl: { ownToken }, nowMs: 1_000 } as unknown as Parameters<typeof authorizeJoin>[1];
	return authorizeJoin({ ...request, ...asked }, deps).then(
		(used) => (used ? "uses the token" : "is known"),
		errorMessage,
	);
}

const renewal = (agentToken: string, admission?: object): Case => ({
	asked: { agentToken },
	...(admission && { admission }),
});
const removed = "was removed from the cluster";

test.each<[string, Case, string]>([
	["a new agent", {}, "uses the token"],
	["a request that was signed for another connection", { asked: { binding: btoa("x".repeat(32)) } }, "not signed"],
	["an unknown token", { asked: { tokenId: "other" } }, "unknown or was revoked"],
	["a wrong secret", { asked: { secret: btoa("guess") } }, "unknown or was revoked"],
	["an expired token", { token: { expiresMs: 1_000 } }, "expired"],
	["a used token", { token: { usesLeft: 0 } }, "already been used"],
	["a token for this node", { token: { node: "n1" } }, "uses the token"],
	["a token for another node", { token: { node: "n2" } }, "only for node"],
	["text before the node ID", { asked: { nodeId: `x${nodeId}` } }, "not a UUID"],
	["text after the node ID", { asked: { nodeId: `${nodeId}x` } }, "not a UUID"],
	["a name that no policy can have", { asked: { node: 'a"b' } }, "name"],
	["an existing node's name while a cluster is secured", { asked: { node: "A.b" }, stage: "tls" }, "uses the token"],
	["a datacenter's name", { asked: { node: "*.dc2" }, token: { kind: "datacenter" } }, "uses the token"],
	["another agent's name", { isNameTaken: true }, "another agent has the name"],
	["a datacenter that has joined", { isNameTaken: true, token: { kind: "datacenter" } }, "already joined"],
	["another agent's ID", { admission: { keyHash: "other" } }, "has or had the node ID"],
	["a datacenter's ID", { admission: { keyHash: "other", kind: "datacenter" } }, "has or had the node ID"],
	["a removed agent's ID", { admission: { isRemoved: true } }, "has or had the node ID"],
	["a retry after a lost response", { admission: {}, token: { usesLeft: 0 } }, "is known"],
	[
		"a client with a used token for servers",
		{ admission: {}, token: { usesLeft: 0, kind: "server" } },
		"already been used",
	],
	["a renewal", renewal("own", {}), "is known"],
	["a renewal of an unknown agent", renewal("own"), removed],
	["a renewal of a removed agent", renewal("own", { isRemoved: true }), removed],
	["a renewal with another key", renewal("own", { keyHash: "other" }), removed],
	["a renewal under another name", renewal("own", { node: "n2" }), removed],
	["a renewal with another agent's token", renewal("other", {}), removed],
	["a renewal with an unknown token", renewal("unknown", {}), removed],
	["an agent's renewal with a replication token", renewal("replication", {}), removed],
	[
		"a datacenter's renewal with a new key",
		renewal("replication", { kind: "datacenter", keyHash: "other" }),
		"is known",
	],
	["a datacenter's renewal with an agent's token", renewal("other", { kind: "datacenter" }), removed],
])("%s", async (_, given, outcome) => {
	expect(await decide(given)).toContain(outcome);
});

test("a public key that cannot be parsed is refused", () => {
	expect(() => hashPublicKey("text")).toThrow(expect.objectContaining({ code: "JOIN_REFUSED" }));
});
