import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ClusterStage } from "../../protocol/api/index.ts";
import type { Identity } from "../enrollment/identity/index.ts";
import { requireLog } from "./lost-log.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "disco-log-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

/** `stage` is the stage of a cluster that is being migrated from open to secure. */
const start = (nodeId: string, datacenter: string, stage?: ClusterStage) =>
	requireLog(dir, { nodeId, datacenter, identity: stage && ({ stage } as Identity) });

it("refuses to start a server whose log is gone, unless it has a new identity", async () => {
	// A new server, and one whose data directory is from an older version.
	const { recordLogCreated } = await start("a", "dc1");
	mkdirSync(join(dir, "raft"));
	writeFileSync(join(dir, "raft/vote"), "");
	await recordLogCreated();
	await start("a", "dc1");
	rmSync(join(dir, "raft/vote"));

	await expect(start("a", "dc1")).rejects.toThrow(
		/raft is missing or empty, .* To start a single server with an empty state, remove /,
	);

	rmSync(join(dir, "raft"), { recursive: true });
	await expect(start("a", "dc1")).rejects.toMatchObject({ code: "LOG_MISSING" });
	await (await start("b", "dc1")).recordLogCreated();
	await expect(start("b", "dc1")).rejects.toMatchObject({ code: "LOG_MISSING" });

	rmSync(join(dir, "raft-id"));
	await start("b", "dc1");
});

it("refuses to start a server with the log of another datacenter", async () => {
	mkdirSync(join(dir, "raft"));
	writeFileSync(join(dir, "raft/vote"), "");
	// An older version did not store the datacenter.
	writeFileSync(join(dir, "raft-id"), "a\n");
	await (await start("a", "dc1")).recordLogCreated();
	await expect(start("a", "dc2")).rejects.toMatchObject({
		code: "DATACENTER_CHANGED",
		message: expect.stringContaining("Start the server with -datacenter=dc1"),
	});

	await start("a", "dc1");
	// The datacenter is renamed.
	rmSync(join(dir, "raft-id"));
	await (await start("a", "dc2")).recordLogCreated();
	await start("a", "dc2");
});

it("does not open the data of a secure cluster without access control", async () => {
	mkdirSync(join(dir, "raft"));
	writeFileSync(join(dir, "raft/vote"), "");
	await (await start("a", "dc1", "required")).recordLogCreated();
	await start("a", "dc1");
	await (await start("a", "dc1", "enforced")).recordLogCreated();

	// The cluster has gone back one stage.
	await start("a", "dc1", "counted");
	await expect(start("a", "dc1")).rejects.toMatchObject({
		code: "IDENTITY_MISSING",
		message: expect.stringMatching(/identity.json is missing.*Restore the file/),
	});

	// Apply the remedy that the error message suggests.
	rmSync(join(dir, "raft-id"));
	await start("a", "dc1");
});
