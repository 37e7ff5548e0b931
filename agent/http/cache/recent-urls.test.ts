import { expect, it } from "vitest";
import { RecentUrls } from "./recent-urls.ts";

/** Requests this many URLs in rotation, and returns how many of them are recognized in the second round. */
function countRecognized(count: number): number {
	const recent = new RecentUrls();
	const urls = Array.from({ length: count }, (_, number) => `/v1/health/service/svc-${number}?passing`);
	expect(urls.filter((url) => recent.add(url))).toEqual([]);
	return urls.filter((url) => recent.add(url)).length;
}

it("recognises nearly all of 2,000 URLs that are requested in turns", () => {
	expect(countRecognized(2_000)).toBeGreaterThan(1_980);
});

it("recognises few of more URLs than the cache can hold", () => {
	expect(countRecognized(50_000)).toBeLessThan(500);
});
