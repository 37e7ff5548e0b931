import { expect, test } from "vitest";
import { decodeTar } from "./tar.ts";

test("a damaged archive is refused", () => {
	expect(() => decodeTar(Buffer.alloc(1024, "x"))).toThrow("a number in a header is damaged");
});
