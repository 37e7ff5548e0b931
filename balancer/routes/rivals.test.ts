import { expect, test } from "vitest";
import { remember } from "./rivals.ts";

test("a list keeps all present names, and only the last hundred of those that have gone", () => {
	const listed = Array.from({ length: 150 }, (_, at) => `preview-${at}`);

	expect(remember(listed, ["preview-0"])).toBe(listed);
	expect(remember(listed, ["preview-0", "new", "new"])).toEqual([...listed.slice(50), "preview-0", "new"]);
});
