import { expect, it } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { createOwnership } from "./pruning.ts";

it("removes only files that this template wrote and no longer writes, also after a restart", async () => {
	const dir = scratchDir({ "kept.conf": "", "gone.conf": "", "by-hand.conf": "", "other.txt": "" });
	const pattern = dir.path("{{ . }}.conf");
	await createOwnership(pattern).claim([dir.path("kept.conf"), dir.path("gone.conf")]);
	await createOwnership(dir.path("{{ . }}.txt")).claim([dir.path("other.txt")]);

	await createOwnership(pattern).prune([dir.path("kept.conf")]);
	expect(dir.list().filter((name) => !name.startsWith("."))).toEqual(["by-hand.conf", "kept.conf", "other.txt"]);

	dir.write("gone.conf", "by hand");
	expect(await createOwnership(pattern).prune([dir.path("kept.conf")])).toEqual([]);
});
