import { expect, it } from "vitest";
import { showBlanks } from "./words.ts";

it("shows only the blanks at the ends of a name's parts", () => {
	expect(showBlanks(" my app / a\t")).toBe("␣my app␣/␣a␣");
});
