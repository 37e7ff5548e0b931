import { expect, it } from "vitest";
import { isPortOpen } from "./is-port-open.ts";

it.each([
	["a NUL byte", "a\0b", 80],
	["a port out of range", "localhost", 70_000],
])("an address with %s is not known to be closed", async (_, host, port) => {
	expect(await isPortOpen(host, port)).toBe(true);
});
