import { expect, it } from "vitest";
import { scratchDir } from "../test/support/scratch.ts";
import { nodeFiles } from "./files.ts";

it("creates private files and directories", async () => {
	const dir = scratchDir();
	nodeFiles.write(dir.path("a"), "");
	await nodeFiles.writeAtomic(dir.path("b"), "");
	nodeFiles.makeDir(dir.path("c"));

	expect(dir.list().filter(dir.isPrivate)).toEqual(["a", "b", "c"]);
});
