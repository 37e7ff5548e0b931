import { expect, it } from "vitest";
import { describePaths } from "./failed-paths.ts";

it.each([
	[[], ""],
	[["/a", "/b", "/b"], ", mostly /b"],
	[["/a", "/b", "/b", "/c"], ", such as /b"],
	[["/cart;jsessionid=secret?token=secret"], ", mostly /cart"],
	[["/hooks/4f9c2a7be01d44c8/push", "/hooks/77aa2a7be01d44c8/push"], ", mostly /hooks/.../push"],
	[["/<!channel>@all/[a](http://b)"], ", mostly /%3C%21channel%3E%40all/%5Ba%5D%28http%3A//b%29"],
	[["/a".repeat(100)], `, mostly ${"/a".repeat(40)}...`],
])("%j", (paths, text) => {
	expect(describePaths(paths)).toBe(text);
});
