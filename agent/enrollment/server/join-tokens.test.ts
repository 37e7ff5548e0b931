import { expect, test } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { tokensAndPrimary, validateNewDatacenter } from "./datacenter.ts";
import { joinTokenEndpoints } from "./join-tokens.ts";

const options = { datacenter: "", token: "" };

/** Returns the endpoints of a server that has `count` tokens, and whose log rejects every change. */
function withTokens(count: number) {
	const tokens = Array.from({ length: count }, () => ({ id: "t", secretHash: "hash", expiresMs: Number.MAX_VALUE }));
	const server = { store: { enrollment: { tokens: () => tokens } }, write: async () => false };
	const loadCluster = async () => ({ settings: {}, record: {} }) as never;
	return joinTokenEndpoints(server as never, { loadCluster, datacenter: "dc1", clock: new FakeClock() });
}

test.each([
	[{ ttlMs: 0 }, "at most 30 days"],
	[{ ttlMs: 30 * 86_400_000 + 1 }, "at most 30 days"],
	[{ uses: 0 }, "1 to 10000 times"],
	[{ uses: 10_001 }, "1 to 10000 times"],
	[{ kind: "server", noBalancer: true }, "only for clients"],
	[{ ttlMs: 30 * 86_400_000, uses: 10_000 }, "limit of 1000"],
])("with 1,000 tokens, a new one with %j is refused: %s", async (fields, reason) => {
	const wanted = { kind: "client", ttlMs: 1, uses: 1, node: "", ...fields };
	await expect(withTokens(1_000).createToken(wanted as never, options)).rejects.toThrow(reason);
});

test("the list has no hashes of secrets, and revoking an unknown token is no success", async () => {
	expect(await withTokens(1).tokens(options)).toEqual([{ id: "t", expiresMs: Number.MAX_VALUE }]);
	await expect(withTokens(0).deleteToken("t", options)).rejects.toMatchObject({ code: "JOIN_TOKEN_UNKNOWN" });
});

const primary = { datacenter: { datacenter: "dc0", join: ["a"], servers: ["b"] }, token: "replication-secret" };

test.each([
	["DC2", {}, "invalid datacenter name"],
	["dc1", {}, "this is datacenter"],
	["dc2", { primary: () => primary }, "only the primary"],
	["dc2", { isTaken: () => true }, "already joined"],
	["dc2", { uses: 2 }, "only once"],
	["dc2", { wanAddresses: () => ({ join: [] }) }, "not in the WAN"],
])("refuses a token for the datacenter %s with %o", (name, fields, reason) => {
	const local = {
		datacenter: "dc1",
		uses: 1,
		isTaken: () => false,
		primary: () => undefined,
		wanAddresses: () => ({ join: ["a"] }),
	};
	expect(validateNewDatacenter("dc2", local as never)).toBe("*.dc2");
	expect(() => validateNewDatacenter(name, { ...local, ...fields } as never)).toThrow(reason);
});

test.each(["server", "client"] as const)("only a server gets the replication token: %s", (kind) => {
	const given = tokensAndPrimary(kind, { primary: () => primary } as never, {
		accessorIds: [],
		secrets: { agent: "a", dns: "d" },
	});
	expect(JSON.stringify(given).includes(primary.token)).toBe(kind === "server");
});
