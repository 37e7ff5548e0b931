import { expect, test } from "vitest";
import { SafeValues } from "./safe-values.ts";

test.each([
	["shop.example.com/api", true],
	["user:secret@shop.example.com", false],
	["shop.example.com/?key=secret", false],
])("the route %s may be shown: %s", (value, isSafe) => {
	expect(new SafeValues().isSafeToShow("SERVICE_80_ROUTE", value)).toBe(isSafe);
});
