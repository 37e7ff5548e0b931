import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type Pair, startPair } from "./differential/agents.ts";
import { clearSide, compareSequence } from "./differential/sequence.ts";

// The real Consul and disco get the same random requests, and the status, headers and body of their responses must
// match. After each write, all state that the API exposes is compared. Their indexes must map one to one.

const isExploring = process.env["DISCO_EXPLORE"] !== undefined;
const sequences = isExploring ? 200 : 2;
const requests = 40;
const firstSeed = Number(process.env["PROPERTY_SEED"] ?? 1);

const families = {
	"keys, sessions and transactions": ["kv", "session", "txn"],
	"catalog and health": ["catalogWrite", "catalogRead"],
	"everything that the servers keep": ["catalogWrite", "catalogRead", "session", "kv", "txn", "query"],
	"services and checks of the agent": ["agentService", "agentRead", "catalogRead"],
	"what does not exist, and what is malformed": ["odd", "coordinate", "event"],
} as const;

describe("HTTP responses match the real Consul's", () => {
	let pair: Pair;
	beforeAll(async () => {
		pair = await startPair(newNetwork());
	});
	afterAll(() => pair.stop());

	for (const [name, drawn] of Object.entries(families)) {
		it(`${name}: ${sequences} sequences of ${requests} requests`, async () => {
			for (let number = 0; number < sequences; number++) {
				for (const side of pair.sides) await clearSide(side);
				const found = await compareSequence(pair.sides, firstSeed + number, drawn, requests);
				expect(found, `PROPERTY_SEED=${firstSeed + number}`).toBeUndefined();
			}
		});
	}
});
