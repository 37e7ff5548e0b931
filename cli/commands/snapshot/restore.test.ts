import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, expect, it, vi } from "vitest";
import { scratchDir } from "../../../test/support/scratch.ts";
import { Failure, inTurn, runScripted, type Script } from "../../testing/scripted-agent.ts";
import { snapshotFile } from "../../testing/snapshot-file.ts";
import { snapshotRestore } from "./restore.ts";

// The next file may create a temporary directory while it loads.
afterAll(() => vi.unstubAllEnvs());

const [backup, current] = [snapshotFile(1), snapshotFile(2)];
const denied = new Failure(403);

/** Runs the command, in whose words `~` is a directory with backups. `copies` has the states that it has saved. */
async function restore(line: string, script: Script = {}, env = {}) {
	const [dir, temporary] = [scratchDir({ damaged: "x" }), scratchDir()];
	writeFileSync(dir.path("backup"), backup);
	// In Consul's format, this is a header and a record of the service mesh.
	writeFileSync(dir.path("mesh"), snapshotFile(1, Buffer.of(0x80, 12, 0x80)));
	vi.stubEnv("TMPDIR", temporary.path());

	const listCopies = ({ list, path }: typeof dir) =>
		list().flatMap((name) => (/^before-restore-[\w-]+\.snap$/.test(name) ? path(name) : []));
	let copies: string[][] = [];
	const replace = () => {
		copies = [dir, temporary].map(listCopies);
		return true;
	};

	const args = line.split(" ").map((word) => word.replace("~", dir.path()));
	const replies = { "GET /v1/snapshot": current, "PUT /v1/snapshot": replace, ...script };
	return { ...(await runScripted(snapshotRestore, args, replies, { env })), copies };
}

it.each([
	["-dry-run ~/backup", 0],
	["-dry-run ~/damaged", "SNAPSHOT_INVALID"],
	["~/damaged", "SNAPSHOT_INVALID"],
	["~/missing", "FILE_UNREADABLE"],
	["~/backup ~/mesh", "ARGUMENT_INVALID"],
])("%s changes nothing", async (line, result) => {
	expect(await restore(line)).toMatchObject({ result, writes: [] });
});

it("a dry run shows what would be left out", async () => {
	expect((await restore("-dry-run ~/mesh")).stderr).toContain("Left out");
});

it.each([
	["next to the snapshot", [current], [1, 0]],
	["in the temporary directory if that fails", [denied, current], [0, 1]],
])("first saves the current state %s", async (_, replies, counts) => {
	const { result, bodies, copies, stderr } = await restore("~/backup", { "GET /v1/snapshot": inTurn(...replies) });
	expect([result, bodies, copies.map(({ length }) => length)]).toEqual([0, [backup], counts]);

	const [copy = ""] = copies.flat();
	expect(readFileSync(copy)).toEqual(current);
	expect(stderr).toContain(`disco snapshot restore ${copy}`);
});

it("restores with a warning if the current state cannot be saved", async () => {
	const run = await restore("~/backup", { "GET /v1/snapshot": new Failure(403, "no state") });
	expect(run).toMatchObject({ result: 0, bodies: [backup], stderr: expect.stringMatching(/^Failed.*no state/) });
});

it("saves nothing in Consul's mode, and restores the chosen datacenter", async () => {
	const run = await restore("-datacenter=dc2 ~/backup", {}, { DISCO_COMPAT: "1" });
	expect(run).toMatchObject({ result: 0, writes: ["PUT /v1/snapshot?dc=dc2"], copies: [[], []], stderr: "" });
});

it("does not report a restore that the servers have refused", async () => {
	expect(await restore("~/backup", { "PUT /v1/snapshot": denied })).toMatchObject({
		result: "HTTP_STATUS",
		stdout: "",
	});
});

const tokens = (ids: string) => [...ids].map((AccessorID) => ({ AccessorID }));

it.each([
	[tokens("ab"), tokens("a"), /^$/],
	[tokens("ab"), tokens("abc"), /^1 token that/],
	[tokens("ab"), tokens("acd"), /^2 tokens that/],
	[denied, tokens("a"), /^$/],
	[tokens("a"), denied, /^$/],
])("warns about deleted tokens that are valid again (%#)", async (before, after, warning) => {
	let listed = before;
	const replace = () => {
		listed = after;
		return true;
	};
	const script = { "GET /v1/acl/tokens": () => listed, "PUT /v1/snapshot": replace };
	const run = await restore("~/backup", script, { DISCO_COMPAT: "1" });
	expect(run).toMatchObject({ result: 0, stderr: expect.stringMatching(warning) });
});
