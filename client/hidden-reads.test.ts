import { expect, it } from "vitest";
import type { AclAuthorizationRequest } from "../protocol/api/index.ts";
import type { Client } from "./client.ts";
import { HttpStatusError } from "./errors.ts";
import { refuseHiddenReads } from "./hidden-reads.ts";

// These tests cover races and failures that are hard to trigger in a real agent.

const full = { value: [{ Key: "app/a" }], deniesByDefault: true };
const empty = { value: [], deniesByDefault: true };
const hidden = { ...empty, filteredByAcls: true };

/** Returns a read that receives these responses in order, from a fake agent whose decision the test controls. */
function scriptRead(hasToken: boolean, ...responses: object[]) {
	const world = { decision: true as boolean | Error, nowMs: 0 };
	const authorize = async (questions: readonly AclAuthorizationRequest[]) => {
		if (world.decision instanceof Error) throw world.decision;
		return questions.map((question) => ({ ...question, Allow: world.decision }));
	};
	const client = { health: {}, catalog: {}, acl: { authorize }, kv: { list: async () => responses.shift() } };
	const { kv } = refuseHiddenReads(client as unknown as Client, {
		hasToken,
		clock: { monotonicMs: () => world.nowMs },
	});
	return { world, read: async () => (await kv.list("app/")).value };
}

it("does not trust a client agent's cached permissions just after entries have become hidden", async () => {
	const { world, read } = scriptRead(true, full, hidden, hidden, hidden, hidden);
	await read();
	await expect(read()).rejects.toThrow("may have lost the permission 'key:read'");
	world.nowMs = 30_000;
	await expect(read()).rejects.toThrow("may have lost");
	world.nowMs = 35_000;
	expect(await read()).toEqual([]);
});

it("reads again if the right was granted between the read and the question", async () => {
	const { world, read } = scriptRead(false, empty, empty, full);
	world.decision = false;
	await expect(read()).rejects.toMatchObject({ code: "READ_DENIED" });
	world.decision = true;
	expect(await read()).toEqual(full.value);
});

it.each([
	[false, empty, 401, "ACL support disabled", true],
	[false, empty, 405, "", false],
	[true, hidden, 405, "", false],
	[true, empty, 405, "", true],
	[true, empty, 500, "", false],
	[false, { value: [] }, 500, "", true],
])(
	"token %j, answer %j, question fails with %i %j: accepted is %j",
	async (hasToken, response, status, text, accepted) => {
		const { world, read } = scriptRead(hasToken, response);
		world.decision = new HttpStatusError(status, text, "the agent");
		const [{ status: result }] = await Promise.allSettled([read()]);
		expect(result).toBe(accepted ? "fulfilled" : "rejected");
	},
);
