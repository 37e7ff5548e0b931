import { expect, it } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { withNewFile } from "./migrate.ts";

it("keeps the old servers' state in a private file, which a second run does not replace", async () => {
	const dir = scratchDir();
	const io = { stdout() {}, stderr() {}, stdin: async () => Buffer.alloc(0), env: {} };
	const save = (text: string) => withNewFile(dir.path("state"), io, (keep) => keep(Buffer.from(text)));

	await save("first");
	await expect(save("second")).rejects.toMatchObject({ code: "FILE_UNWRITABLE" });
	expect([dir.read("state"), dir.isPrivate("state")]).toEqual(["first", true]);
});
