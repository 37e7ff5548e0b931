import { expect, test } from "vitest";
import type { Files } from "../files.ts";
import { containerId, HolderHistory } from "./history.ts";

/** Returns a volume that these containers have held, in this order. */
async function volumeHeldBy(...holders: string[]) {
	const texts = new Map<string, string>();
	const atomicWrites: string[] = [];
	const files: Partial<Files> = {
		exists: (path) => texts.has(path),
		readOrEmpty: (path) => texts.get(path) ?? "",
		write: (path, text) => void texts.set(path, text),
		remove: (path) => void texts.delete(path),
		async writeAtomic(path, text) {
			atomicWrites.push(path);
			texts.set(path, text);
		},
	};

	const of = (id: string) => new HolderHistory(files as Files, "/volume", id);
	for (const id of holders) await of(id).recordHolder();
	return { of, texts, atomicWrites };
}

test.each([
	["new", "old", ["old", "new"], true],
	["old", "new", ["old", "new"], false],
	["old", "old", ["old"], false],
	["new", "old", ["old"], true],
	["new", "old", [], true],
	["new", "old", ["old", "new", "old"], true],
	["old", "new", ["old", "new", "old"], false],
])("%s is newer than %s after the holders %j: %s", async (id, other, holders, expected) => {
	expect((await volumeHeldBy(...holders)).of(id).isNewerThan(other)).toBe(expected);
});

test.each([
	[[], false],
	[["other"], false],
	[["own"], false],
	[["own", "other"], true],
	[["own", "other", "own"], false],
])("after the holders %j, the own container is replaced: %s", async (holders, expected) => {
	const history = (await volumeHeldBy(...holders)).of("own");
	expect([history.isReplaced, history.lastHolder]).toEqual([expected, holders.at(-1) ?? ""]);
});

test("keeps the files that other releases read", async () => {
	const { of, texts } = await volumeHeldBy("old", "new", "old");
	of("new").recordTrial("no port");

	expect(Object.fromEntries(texts)).toEqual({
		"/volume/order": "old\nnew",
		"/volume/last": "old",
		"/volume/trial-new": "no port",
	});
});

test("records the holder before the order, so that a crash in between does not make it look replaced", async () => {
	const { atomicWrites } = await volumeHeldBy("own", "own");
	expect(atomicWrites).toEqual(["/volume/last", "/volume/order"]);
});

test("a trial and its failure outlast a restart, and belong to one container", async () => {
	const { of } = await volumeHeldBy("old");
	const trialOf = (id: string) => [of(id).isOnTrial, of(id).failure];

	of("new").recordTrial();
	expect(trialOf("new")).toEqual([true, ""]);

	of("new").recordTrial("no port");
	of("old").endTrial();
	expect(trialOf("new")).toEqual([true, "no port"]);
	expect(trialOf("old")).toEqual([false, ""]);

	of("new").endTrial();
	expect(trialOf("new")).toEqual([false, ""]);
});

test("a container has Docker's short ID, or else a new one at each start", () => {
	const mounts = `1 2 8:1 /var/lib/docker/containers/${"0123456789abcdef".repeat(4)}/hostname /etc/hostname rw`;
	expect(containerId(mounts)).toBe("0123456789ab");

	expect(containerId("")).toMatch(/^[0-9a-f]{12}$/);
	expect(containerId("")).not.toBe(containerId(""));
});
