import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { type Pair, startPair } from "./differential/agents.ts";
import type { Comparer } from "./differential/compare.ts";
import type { Step } from "./differential/dice.ts";
import { clearSide, compareResponses, compareState, createComparer } from "./differential/sequence.ts";
import type { WireReply } from "./differential/sides.ts";

// Tests what ends a session, what happens to its locks, and how long they stay locked: the real Consul and disco get
// the same requests, and the whole state is compared after each write.

/** Longer than any pause between two requests on a busy machine. */
const lockDelay = "8s";

describe("sessions and locks behave like those of the real Consul", () => {
	let pair: Pair;
	let comparer: Comparer;
	beforeAll(async () => {
		pair = await startPair(newNetwork());
	});
	afterAll(() => pair.stop());
	beforeEach(async () => {
		for (const side of pair.sides) await clearSide(side);
		comparer = createComparer(pair.sides);
	});

	/** Sends a request to both agents. Fails if the responses differ, or if the resulting state does. */
	async function sendToBoth(method: string, path: string, body?: unknown, gives?: string): Promise<WireReply> {
		const step: Step = {
			method,
			path,
			...(body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) }),
			...(gives === undefined ? {} : { gives }),
		};
		const { theirs, own, differences } = await compareResponses(pair.sides, step, comparer);
		expect(differences, `${method} ${path}: ${theirs.body} | ${own.body}`).toEqual([]);
		if (method !== "GET") expect(await compareState(pair.sides, comparer, false), `${method} ${path}`).toBeUndefined();
		return own;
	}

	const session = (name: string, fields: object = {}) => sendToBoth("PUT", "/v1/session/create", fields, name);
	const register = (fields: object) =>
		sendToBoth("PUT", "/v1/catalog/register", { Node: "alpha", Address: "10.0.0.1", ...fields });
	const check = { CheckID: "c1", Name: "c1", ServiceID: "web", Status: "passing" };
	const bound = { Node: "alpha", NodeChecks: [], ServiceChecks: [{ ID: "c1" }], LockDelay: lockDelay };
	const acquire = async (key: string, name: string) =>
		(await sendToBoth("PUT", `/v1/kv/${key}?acquire=${name}`, "held")).body.trim();

	const ends: Readonly<Record<string, (holder: string) => Promise<unknown>>> = {
		"its check turns critical": () => register({ Check: { ...check, Status: "critical" } }),
		"its check goes": () => sendToBoth("PUT", "/v1/catalog/deregister", { Node: "alpha", CheckID: "c1" }),
		"its service goes": () => sendToBoth("PUT", "/v1/catalog/deregister", { Node: "alpha", ServiceID: "web" }),
		"its node goes": () => sendToBoth("PUT", "/v1/catalog/deregister", { Node: "alpha" }),
		"it is destroyed": (holder) => sendToBoth("PUT", `/v1/session/destroy/${holder}`),
		"its check turns critical in a transaction": () =>
			sendToBoth("PUT", "/v1/txn", [
				{ Check: { Verb: "set", Check: { Node: "alpha", ...check, Status: "critical" } } },
			]),
		"its node goes in a transaction": () =>
			sendToBoth("PUT", "/v1/txn", [{ Node: { Verb: "delete", Node: { Node: "alpha" } } }]),
	};

	it("the end of a session releases or removes its keys, which can be locked again after the lock-delay", async () => {
		const closed: string[] = [];
		await session("{other}", { LockDelay: "0s" });

		for (const [number, [, end]] of Object.entries(ends).entries()) {
			for (const behavior of ["release", "delete"]) {
				const [key, holder] = [`${behavior}-${number}`, `{${behavior}${number}}`];
				await register({ Service: { ID: "web", Service: "web" }, Check: check });
				await session(holder, { ...bound, Behavior: behavior });
				expect(await acquire(key, holder)).toBe("true");
				expect(await acquire(key, "{other}")).toBe("false");
				await end(holder);
				await sendToBoth("GET", `/v1/session/info/${holder}`);
				await sendToBoth("GET", `/v1/kv/${key}`);
				await sendToBoth("PUT", `/v1/session/renew/${holder}`);
				expect(await acquire(key, "{other}")).toBe("false");
				closed.push(key);
			}
		}

		for (const key of closed) await opens(key);
	});

	it("a released lock, or one with a lock-delay of 0, can be acquired immediately", async () => {
		await session("{other}", {});
		await register({ Check: check, Service: { ID: "web", Service: "web" } });
		await session("{holder}", bound);
		expect(await acquire("given-back", "{holder}")).toBe("true");
		await sendToBoth("PUT", "/v1/kv/given-back?release={holder}");
		expect(await acquire("given-back", "{other}")).toBe("true");
		await session("{short}", { ...bound, LockDelay: "0s" });
		expect(await acquire("short", "{short}")).toBe("true");
		await sendToBoth("PUT", "/v1/session/destroy/{short}");
		expect(await acquire("short", "{other}")).toBe("true");
	});

	async function opens(key: string): Promise<void> {
		for (const [at, side] of pair.sides.entries()) {
			const path = comparer.fill(`/v1/kv/${key}?acquire={other}`, at as 0 | 1);
			await eventually(
				`${side.name} opens ${key}`,
				async () => (await side.send({ method: "PUT", path, body: "held" })).body.trim() === "true",
			);
		}
		await sendToBoth("GET", `/v1/kv/${key}`);
	}
});
