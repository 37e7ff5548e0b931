import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { recordGivenUp, requireNotGivenUp } from "./given-up.ts";

it("a given-up server does not start until the file that its error names is removed", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-given-up-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	mkdirSync(join(dir, "raft"));
	await requireNotGivenUp(dir);

	await recordGivenUp(dir, { id: "a", address: "10.0.0.1:8300" }, silentLogger);
	const marker = join(dir, "raft", "given-up");
	await expect(requireNotGivenUp(dir)).rejects.toMatchObject({ code: "SERVER_GIVEN_UP" });
	await expect(requireNotGivenUp(dir)).rejects.toThrow("10.0.0.1:8300;");
	await expect(requireNotGivenUp(dir)).rejects.toThrow(marker);

	rmSync(marker);
	await requireNotGivenUp(dir);
});

it("tells the user if it cannot keep the server from starting again", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-given-up-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	writeFileSync(join(dir, "raft"), "not a directory");

	const error = vi.fn();
	await recordGivenUp(dir, { id: "a", address: "10.0.0.1:8300" }, { ...silentLogger, error });
	expect(error.mock.calls).toEqual([
		[expect.stringContaining("10.0.0.1:8300")],
		[expect.stringContaining("do not start it again"), { error: expect.any(String) }],
	]);
});
