import { expect, it } from "vitest";
import { requireExecve } from "./replace.ts";

it("refuses -replace where Node cannot replace its process", () => {
	expect(() => requireExecve({ platform: "linux", version: "v20.19.0" })).toThrow(
		"-replace needs Node 22.15 or newer, and this is v20.19.0; use -once",
	);
	expect(() => requireExecve({ platform: "win32", version: "v24.0.0" })).toThrow("does not work on Windows");
});
