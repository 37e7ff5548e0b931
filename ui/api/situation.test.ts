import { afterAll, expect, test, vi } from "vitest";
import { stubBrowser } from "../testing/fake-browser.ts";

stubBrowser();
afterAll(() => vi.unstubAllGlobals());
const { notLoaded } = await import("./live.ts");
const { ejectionOf, liveStatus } = await import("./situation.ts");

function ejectionAfter(status: object): string | undefined {
	liveStatus.value = { ...notLoaded, value: { Counts: {}, Problems: [], Routes: [], ...status } as never };
	return ejectionOf("n1", "a");
}

test("an ejection does not end because the cluster has lost its leader", () => {
	const Routes = [{ Service: "api", Instances: [{ Node: "n1", ID: "a", Ejected: true, Problem: "why" }] }];
	expect(ejectionAfter({ Routes })).toBe("why");
	expect(ejectionAfter({ Counts: { "no-leader": 1 } })).toBe("why");
	expect(ejectionAfter({})).toBeUndefined();
});
