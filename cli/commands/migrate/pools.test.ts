import { expect, test } from "vitest";
import { assertPoolsSeparate } from "./pools.ts";

test("a migration stops if an agent is in both pools", async () => {
	const check = (Name: string) =>
		assertPoolsSeparate(
			{ from: { members: ["A"] } } as never,
			{ agent: { members: async () => [{ Name, Status: 1 }] } } as never,
		);
	await expect(check("b")).resolves.toBeUndefined();
	await expect(check("a")).rejects.toMatchObject({ code: "AGENTS_USE_BOTH" });
});
