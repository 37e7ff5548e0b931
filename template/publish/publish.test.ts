import { rm } from "node:fs/promises";
import { expect, it } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import type { TemplateConfig } from "../config/index.ts";
import { publishFiles } from "./publish.ts";

it.each([
	["fails its check", () => Promise.reject(new Error("rejected")), "rejected"],
	["cannot be moved into place", (temporary: string) => rm(temporary), "cannot write"],
])("no file changes if the last one %s", async (_, disturb, reason) => {
	const dir = scratchDir({ first: "old", last: "old" });
	const files = ["first", "added", "last"].map((name) => ({
		settings: { destination: dir.path(name) } as TemplateConfig,
		text: "new",
	}));

	const publishing = publishFiles(files, async ({ destination, temporary }) => {
		if (destination === dir.path("last")) await disturb(temporary);
	});
	await expect(publishing).rejects.toThrow(reason);
	expect(dir.list().map(dir.read)).toEqual(["old", "old"]);
});
