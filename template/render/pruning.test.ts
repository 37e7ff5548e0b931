import { createHash } from "node:crypto";
import { mkdirSync, rmSync, statSync } from "node:fs";
import { relative } from "node:path";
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

const unwritable = (path: string) => ({ code: "DESTINATION_UNWRITABLE", message: expect.stringContaining(path) });

/** Creates the files `a` and `b`, and records `names` as owned. `restart` opens the record again. */
async function owning(...names: string[]) {
	const dir = scratchDir({ a: "", b: "" });
	const restart = () => createOwnership(dir.path("{{ . }}"));
	const ownership = restart();
	await ownership.claim(names.map((name) => dir.path(name)));
	return { dir, ownership, restart, record: dir.list()[0] ?? "" };
}

it("a claim adds to the earlier ones, and a preview removes nothing", async () => {
	const { dir, ownership, restart, record } = await owning("b");
	await ownership.claim([dir.path("a")]);

	expect(await restart().findObsolete([])).toEqual([dir.path("a"), dir.path("b")]);
	expect(dir.list()).toEqual([record, "a", "b"]);
});

it("a relative path and an absolute one name the same file", async () => {
	const { dir, ownership } = await owning("a");
	const relativePath = (name: string) => relative(".", dir.path(name));
	await ownership.claim([relativePath("b")]);

	expect(await ownership.prune([relativePath("a"), dir.path("b")])).toEqual([]);
	expect(await ownership.prune([dir.path("a")])).toEqual([dir.path("b")]);
});

it("records the new files if they replace as many old ones", async () => {
	const { dir, ownership, restart } = await owning("a", "b");
	await ownership.prune([dir.path("a"), dir.path("c")]);
	expect(await restart().findObsolete([dir.path("a")])).toEqual([dir.path("c")]);
});

it("keeps the record's name, lets no other user write it, and writes it only for a change", async () => {
	const { dir, ownership, record } = await owning("a");
	const hash = createHash("sha256").update(dir.path("{{ . }}")).digest("hex");
	const { ino, mode } = statSync(dir.path(record));
	expect([record, mode & 0o777]).toEqual([`.disco-template-${hash.slice(0, 12)}.json`, 0o644]);

	await ownership.claim([dir.path("a")]);
	expect(statSync(dir.path(record)).ino).toBe(ino);
});

it("forgets files that could never be created", async () => {
	const { ownership, restart } = await owning("missing", "a/below-a-file", "x".repeat(300));
	expect(await ownership.prune([])).toHaveLength(3);
	expect(await restart().findObsolete([])).toEqual([]);
});

it("reports a path that it cannot remove, and still owns it", async () => {
	const { dir, ownership, restart } = await owning("dir");
	dir.write("dir/by-hand", "");

	await expect(ownership.prune([])).rejects.toMatchObject(unwritable(dir.path("dir")));
	expect([dir.list("dir"), await restart().findObsolete([])]).toEqual([["by-hand"], [dir.path("dir")]]);
});

it.each(["", "{}", "null", '"a"', '["A", 1]'])("refuses the record %j, and changes nothing", async (text) => {
	const { dir, restart, record } = await owning("a");
	const damaged = text.replace("A", dir.path("a"));
	dir.write(record, damaged);

	await expect(restart().prune([])).rejects.toMatchObject(unwritable(record));
	expect([dir.list(), dir.read(record)]).toEqual([[record, "a", "b"], damaged]);
});

it("a record that cannot be read does not count as empty", async () => {
	const { dir, restart, record } = await owning("a");
	rmSync(dir.path(record));
	mkdirSync(dir.path(record));

	await expect(restart().findObsolete([])).rejects.toMatchObject({ ...unwritable(record), cause: { code: "EISDIR" } });
});

it("a claim fails while its directory cannot be created, and succeeds afterwards", async () => {
	const dir = scratchDir({ sites: "a file" });
	const restart = () => createOwnership(dir.path("sites/{{ . }}"));
	const ownership = restart();
	const paths = [dir.path("sites/a")];
	expect(await ownership.findObsolete([])).toEqual([]);
	await expect(ownership.claim(paths)).rejects.toMatchObject({ ...unwritable("sites"), cause: expect.any(Error) });

	rmSync(dir.path("sites"));
	await ownership.claim(paths);
	expect(await restart().findObsolete([])).toEqual(paths);
});

it("a record that was copied with its directory does not remove the original's files", async () => {
	const { dir: original } = await owning("a");
	const { dir, restart, record } = await owning("b");
	dir.write(record, JSON.stringify([original.path("a"), `${dir.path("")}-old/a`, dir.path("b")]));

	expect(await restart().prune([])).toEqual([dir.path("b")]);
	expect(original.list()).toContain("a");
});
