import { readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Client } from "../../../client/index.ts";
import { scratchDir } from "../../../test/support/scratch.ts";
import { snapshotFile } from "../../testing/snapshot-file.ts";
import { saveState } from "./save-state.ts";

const fromDisco = snapshotFile(7);
const fromConsul = snapshotFile(7, Buffer.of(0x80));

/** Returns a client that sends these chunks, and a log of how it was used. */
function agent(chunks: readonly (Buffer | (() => Buffer))[], headers = {}) {
	const log: unknown[] = [];
	async function* body() {
		for (const chunk of chunks) yield typeof chunk === "function" ? chunk() : chunk;
	}
	async function save(options: object) {
		log.push(options);
		return { body: body(), headers, cancel: () => log.push("cancelled") };
	}
	return { client: { snapshot: { save } } as unknown as Client, log };
}

it.each([
	[fromDisco, undefined, undefined],
	[fromConsul, { stale: true, format: "consul" }, "admission=1"],
] as const)("replaces the backup with a private file once it is complete (%#)", async (content, options, leftOut) => {
	const dir = scratchDir({ backup: "previous" });
	const sendRest = () => {
		expect([dir.read("backup"), dir.isPrivate(dir.list()[1] ?? "")]).toEqual(["previous", true]);
		return content.subarray(20);
	};
	const { client, log } = agent([content.subarray(0, 20), sendRest], { "x-disco-left-out": leftOut });

	expect(await saveState(client, dir.path("backup"), options)).toEqual({ index: 7, leftOut });
	expect([dir.list(), dir.isPrivate("backup"), readFileSync(dir.path("backup"))]).toEqual([["backup"], true, content]);
	expect(log).toEqual([options ?? { stale: false }]);
});

function loseConnection(): never {
	throw Object.assign(new Error("lost"), { code: "AGENT_UNREACHABLE" });
}

it.each([
	["SNAPSHOT_INVALID", [fromDisco.subarray(0, -10)], undefined],
	["AGENT_UNREACHABLE", [fromDisco, loseConnection], undefined],
	["AGENT_OUTDATED", [fromDisco], "consul"],
] as const)("keeps the previous backup, and nothing else, after %s", async (code, chunks, format) => {
	const dir = scratchDir({ backup: "previous" });
	await expect(saveState(agent(chunks).client, dir.path("backup"), { format })).rejects.toMatchObject({ code });
	expect([dir.list(), dir.read("backup")]).toEqual([["backup"], "previous"]);
});

it("cancels the download if the file cannot be written", async () => {
	const { client, log } = agent([fromDisco]);
	const saved = saveState(client, scratchDir().path("missing/backup"));
	await expect(saved).rejects.toMatchObject({ code: "FILE_UNWRITABLE" });
	expect(log).toContain("cancelled");
});

it("does not report a snapshot as saved unless it has reached the disk", async () => {
	// A file handle's methods are shared, so one handle gives access to those of all.
	const dir = scratchDir({ backup: "previous" });
	const handle = await open(dir.path("backup"));
	await handle.close();
	const sync = vi.spyOn(Object.getPrototypeOf(handle), "sync").mockRejectedValue(new Error("the disk is full"));
	onTestFinished(() => sync.mockRestore());

	await expect(saveState(agent([fromDisco]).client, dir.path("backup"))).rejects.toThrow("the disk is full");
	expect(sync.mock.contexts, "the file is closed").toMatchObject([{ fd: -1 }]);
	expect([dir.list(), dir.read("backup")]).toEqual([["backup"], "previous"]);
});
