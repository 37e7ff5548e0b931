import { expect, test } from "vitest";
import { createDenialTracker } from "./denial-tracker.ts";

const refusal = (body: string) => Object.assign(new Error(body), { code: "HTTP_STATUS", status: 403, body });

test("a refusal is news once for each reason, until its reads succeed", () => {
	const refusals = createDenialTracker();
	const isNews = (id: string, body: string) => refusals.shouldLog(id, refusal(body));
	expect(["a", "b", "a"].map((id) => isNews(id, "ACL not found"))).toEqual([true, false, false]);
	refusals.recordSuccess("a");
	expect(isNews("a", "ACL not found")).toBe(false);
	for (const id of ["a", "b"]) refusals.recordSuccess(id);
	expect(isNews("b", "ACL not found")).toBe(true);
	expect(isNews("b", "another reason")).toBe(true);
	expect(isNews("b", "ACL not found")).toBe(true);
	expect([1, 2].map(() => refusals.shouldLog("b", new Error("unreachable")))).toEqual([true, true]);
});
