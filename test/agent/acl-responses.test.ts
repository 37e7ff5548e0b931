import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type Pair, startPair } from "./differential/agents.ts";
import { Dice } from "./differential/dice.ts";
import { clearSide, compareSequence } from "./differential/sequence.ts";
import { nodes, services } from "./differential/words.ts";

// The real Consul and disco get tokens with the same random policies, and then the same random requests with those
// tokens. The status, headers, body and denial messages must match, and so must the state after each write.

const isExploring = process.env["DISCO_EXPLORE"] !== undefined;
const sequences = isExploring ? 100 : 1;
const requests = 60;
const firstSeed = Number(process.env["PROPERTY_SEED"] ?? 1);

const management = "8f1c2b1e-5a0e-4b5c-9d6f-2f0d5a3b7c11";
const unknown = "9c1bb9d7-29b4-4cf1-92f4-5b2eb1d0a1b5";
const tokenCount = 4;

const names: Readonly<Record<string, readonly string[]>> = {
	key: ["", "a", "a/", "a/b", "b", "w"],
	node: ["", ...nodes],
	service: ["", "w", ...services],
	session: ["", ...nodes],
	event: ["", "deploy"],
	query: ["", "web", "g"],
};

function randomRules(dice: Dice): string {
	const named = Array.from({ length: 3 + dice.below(8) }, () => {
		const resource = dice.one(Object.keys(names));
		const match = dice.chance(3) ? "" : "_prefix";
		const level = dice.one([
			"read",
			"read",
			"write",
			"write",
			"write",
			"deny",
			...(resource === "key" ? ["list"] : []),
		]);
		return `${resource}${match} ${JSON.stringify(dice.one(names[resource] ?? []))} { policy = "${level}" }`;
	});
	return [...named, ...(dice.chance(4) ? ['operator = "read"'] : [])].join("\n");
}

let created = 0;

/** Creates tokens with random policies on both agents, and returns their secrets. */
async function createTokens(pair: Pair, seed: number): Promise<readonly string[]> {
	const dice = new Dice(seed);
	const secrets: string[] = [];
	const group = ++created;

	for (let number = 0; number < tokenCount; number++) {
		const id = (kind: number) =>
			`${String(group).padStart(8, "0")}-0000-4000-8000-${String(number * 2 + kind).padStart(12, "0")}`;
		const policy = { Name: `policy-${group}-${number}`, Rules: randomRules(dice) };
		const token = { AccessorID: id(0), SecretID: id(1), Policies: [{ Name: policy.Name }] };
		for (const side of pair.sides) {
			for (const [path, body] of [
				["/v1/acl/policy", policy],
				["/v1/acl/token", token],
			] as const) {
				const reply = await side.send({ method: "PUT", path, body: JSON.stringify(body) });
				expect(reply.status, `${side.name}: ${reply.body}`).toBe(200);
			}
		}
		secrets.push(id(1));
	}

	return secrets;
}

const families = {
	"keys, sessions and transactions": ["kv", "session", "txn"],
	"catalog and health": ["catalogWrite", "catalogRead"],
	"queries, coordinates and events": ["catalogWrite", "query", "coordinate", "event"],
} as const;

describe("responses to requests with tokens match the real Consul's", () => {
	let pair: Pair;
	beforeAll(async () => {
		pair = await startPair(newNetwork(), { managementToken: management });
	});
	afterAll(() => pair.stop());

	for (const [family, drawn] of Object.entries(families)) {
		it(`${family}: ${sequences} sequences of ${requests} requests`, async () => {
			for (let number = 0; number < sequences; number++) {
				const seed = firstSeed + number;
				for (const side of pair.sides) await clearSide(side);
				const tokens = [...(await createTokens(pair, seed)), "", management, unknown];
				const found = await compareSequence(pair.sides, seed, drawn, requests, tokens);
				expect(found, `PROPERTY_SEED=${seed}`).toBeUndefined();
			}
		});
	}
});
