import { expect, it } from "vitest";
import type { RequestRecord } from "./describe.ts";
import { RecentRequests } from "./recent-requests.ts";

it("keeps the last 1,000 failures among any number of successes, and reports a gap to a follower", () => {
	const recent = new RecentRequests();
	for (let at = 1; at <= 4_000; at++)
		recent.add({ Path: `/${at}`, Cause: at <= 2_000 ? "failed" : "" } as RequestRecord);
	const question = { ID: 1, Address: "", Route: "", After: -1, Follow: true, Limit: 5_000 };
	const { Requests } = recent.select(question);
	expect([Requests.length, Requests[0]?.Path]).toEqual([1_000, "/1001"]);
	expect(recent.select({ ...question, After: 2_500 }).HasGap).toBe(true);
	expect(recent.select({ ...question, After: 3_999 })).toMatchObject({ HasGap: false, Requests: [{ Path: "/4000" }] });
});
