import { execSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, it } from "vitest";
import { FileWatch } from "./file-watch.ts";

const scratch = mkdtempSync(join(tmpdir(), "file-watch-"));
afterAll(() => rmSync(scratch, { recursive: true }));

it.concurrent.for([
	["a write in a subdirectory", "mkdir -p root/a; touch root/a/f", "echo new > root/a/f"],
	["a replaced file", "touch root new", "mv new root"],
	["a write to a link's target", "mkdir root; touch f; ln -s ../f root/f", "echo new > f"],
	["a changed link", "mkdir a b; ln -s a root", "ln -sfn b root"],
	["a replaced directory", "mkdir root new", "mv root old; mv new root"],
	["a directory that appears later", "true", "mkdir root"],
	[
		"an update of a Kubernetes volume",
		"mkdir -p root/..1 root/..2; cd root; touch ..1/f ..2/f; ln -s ..1 ..data; ln -s ..data/f f",
		"ln -sfn ..2 root/..data",
	],
])("reports %s", { timeout: 20_000 }, async ([, before = "", change = ""], { expect }) => {
	const cwd = mkdtempSync(join(scratch, "case-"));
	execSync(before, { cwd });
	let changes = 0;
	const watch = new FileWatch([join(cwd, "root")], () => changes++);

	try {
		expect(watch.arm()).toBe(true);
		execSync(change, { cwd });
		await expect.poll(() => changes, { timeout: 15_000 }).toBeGreaterThan(0);
	} finally {
		watch.close();
	}
});

it("leaves a directory with too many files to polling", ({ expect }) => {
	const cwd = mkdtempSync(join(scratch, "case-"));
	execSync("touch $(seq 501)", { cwd });
	expect(new FileWatch([cwd], () => undefined).arm()).toBe(false);
});
