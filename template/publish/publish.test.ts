import { chmodSync, closeSync, openSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { basename } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { WrittenFiles } from "../../lib/apply/foreign-files.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import type { TemplateConfig } from "../config/index.ts";
import { publishFiles as publish, restoreFiles } from "./publish.ts";
import type { PreparedFile } from "./write-file.ts";

const createCache = () => new WrittenFiles((text: string) => Buffer.from(text), silentLogger);
type Arguments = Parameters<typeof publish>;
const publishFiles = (files: Arguments[0], check: Arguments[1], cache = createCache(), before?: Arguments[3]) =>
	publish(files, check, cache, before);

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

const accept = async () => {};
const fileAt = (destination: string, text = "new", settings: Partial<TemplateConfig> = {}) => ({
	settings: { destination, ...settings } as TemplateConfig,
	text,
});

it("checks and backs up all changing files before it replaces any, and then syncs their directory once", async () => {
	const dir = scratchDir({ a: "old", same: "new", b: "old" });
	const files = ["a", "same", "b"].map((name) => fileAt(dir.path(name)));
	const steps: string[] = [];

	const { changed } = await publishFiles(
		files,
		async (file, published) => {
			const name = basename(published.settings.destination);
			steps.push(`check ${name}: ${dir.read(file.temporary)}`);
			for (const step of ["backUp", "moveIntoPlace", "settle"] as const) {
				const run = file[step];
				file[step] = () => run().then(() => void steps.push(`${step} ${name}`));
			}
		},
		createCache(),
		async (changing) => void steps.push(`announce ${changing.map(({ destination }) => basename(destination))}`),
	);

	expect(steps).toEqual([
		...["check a: new", "check b: new", "backUp a", "backUp b"],
		...["announce a,b", "moveIntoPlace a", "moveIntoPlace b", "settle b"],
	]);
	expect(changed.map(({ destination }) => dir.read(destination))).toEqual(["new", "new"]);
});

it("lets no other work run between the renames of a group", async () => {
	const dir = scratchDir({ a: "old", b: "old", c: "old" });
	const files = dir.list().map((name) => fileAt(dir.path(name)));
	let seenByOtherWork: Promise<string[]> | undefined;

	await publishFiles(files, accept, createCache(), async () => {
		seenByOtherWork = new Promise((resolve) => setImmediate(() => resolve(["a", "b", "c"].map(dir.read))));
	});
	expect(await seenByOtherWork).toEqual(["new", "new", "new"]);
});

it("no file changes if the step before the replacement fails", async () => {
	const dir = scratchDir({ a: "old" });
	const publishing = publishFiles([fileAt(dir.path("a"))], accept, createCache(), () =>
		Promise.reject(new Error("full")),
	);

	await expect(publishing).rejects.toThrow("full");
	expect(dir.list().map(dir.read)).toEqual(["old"]);
});

it("no file changes or stays behind if another one cannot be prepared", async () => {
	const dir = scratchDir({ a: "old" });
	const check = vi.fn(accept);
	const publishing = publishFiles([fileAt(dir.path("missing/b")), fileAt(dir.path("a"))], check);

	await expect(publishing).rejects.toMatchObject({ code: "DESTINATION_UNWRITABLE" });
	expect([dir.list().map(dir.read), check.mock.calls]).toEqual([["old"], []]);
});

it("starts no more files after one has failed", async () => {
	const dir = scratchDir();
	const failing = Array.from({ length: 16 }, (_, number) => fileAt(dir.path(`missing/${number}`)));
	const later = fileAt(dir.path("created/a"), "new", { createDirs: true });

	await expect(publishFiles([...failing, later], accept)).rejects.toThrow("missing/");
	expect(dir.list()).toEqual([]);
});

it("a rollback restores the text and mode of old files, and removes new ones", async () => {
	const dir = scratchDir({ a: "old" });
	const cache = createCache();
	chmodSync(dir.path("a"), 0o600);
	const files = ["a", "added"].map((name) => fileAt(dir.path(name), "new", { mode: 0o644 }));

	const publication = await publishFiles(files, accept, cache);
	expect(dir.list().map(dir.read)).toEqual(["new", "new"]);

	await restoreFiles(publication.changed, cache);
	expect([dir.list().map(dir.read), dir.isPrivate("a"), await cache.look(dir.path("added"))]).toEqual([
		["old"],
		true,
		undefined,
	]);
});

it("a file that it has written before keeps its mode, and can be rolled back", async () => {
	const dir = scratchDir({ a: "first" });
	const cache = createCache();
	chmodSync(dir.path("a"), 0o640);
	const write = (text: string) => publishFiles([fileAt(dir.path("a"), text)], accept, cache);

	expect((await write("first")).changed).toEqual([]);
	expect((await cache.look(dir.path("a")))?.content).toBe("first");
	await write("second");
	expect((await write("second")).changed).toEqual([]);

	const third = await write("third");
	expect([dir.read("a"), statSync(dir.path("a")).mode & 0o7777]).toEqual(["third", 0o640]);
	await restoreFiles(third.changed, cache);
	expect(dir.read("a")).toBe("second");
});

it.each([
	["edited", (path: string) => writeFileSync(path, "by hand")],
	["removed", (path: string) => rmSync(path)],
	[
		"edited without a change of its size",
		(path: string) => {
			writeFileSync(path, "wen");
			utimesSync(path, 1, 1);
		},
	],
])("writes the same text again after the file was %s", async (_, disturb) => {
	const dir = scratchDir({ unchanged: "new" });
	const cache = createCache();
	const files = ["unchanged", "written"].map((name) => fileAt(dir.path(name)));
	await publishFiles(files, accept, cache);

	for (const { settings } of files) disturb(settings.destination);
	const { changed, hasReplacedForeign } = await publishFiles(files, accept, cache);
	expect([dir.read("unchanged"), dir.read("written"), hasReplacedForeign]).toEqual(["new", "new", true]);

	// A rollback must not bring the foreign text back.
	await restoreFiles(changed, cache);
	expect([dir.read("unchanged"), dir.read("written")]).toEqual(["new", "new"]);
});

it("keeps no foreign text with -compat", async () => {
	const dir = scratchDir();
	const cache = createCache();
	const files = [fileAt(dir.path("a"), "new", { compat: true })];
	await publishFiles(files, accept, cache);

	dir.write("a", "by hand");
	await publishFiles(files, accept, cache);
	expect([dir.list(), dir.read("a")]).toEqual([["a"], "new"]);
});

it("does not send the same text to a stream twice, although others write to it", async () => {
	const dir = scratchDir();
	const descriptor = openSync(dir.path("output"), "a");
	onTestFinished(() => closeSync(descriptor));
	const cache = createCache();

	for (const text of ["a", "a", "b"]) {
		await publishFiles([fileAt(`/dev/fd/${descriptor}`, text)], accept, cache);
		writeFileSync(descriptor, ".");
	}
	expect(dir.read("output")).toBe("a..b.");
});

it("takes a file's text from the cache as long as its metadata is unchanged", async () => {
	const dir = scratchDir({ a: "new" });
	const cache = createCache();
	await publishFiles([fileAt(dir.path("a"))], accept, cache);
	await cache.record(dir.path("a"), "cached");

	expect((await publishFiles([fileAt(dir.path("a"), "cached")], accept, cache)).changed).toEqual([]);
});

it("succeeds, and caches nothing, if another program takes the new file away immediately", async () => {
	const path = scratchDir().path("a");
	const cache = createCache();
	const takeAway = async (file: PreparedFile) => {
		file.settle = () => rm(path);
	};

	const { changed } = await publishFiles([fileAt(path)], takeAway, cache);
	expect([changed.length, await cache.look(path)]).toEqual([1, undefined]);
});
