import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { loadConfigText } from "../config/index.ts";
import { createProgramLog } from "./logging.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "template-log-"));
	vi.spyOn(process.stderr, "write").mockReturnValue(true);
});
afterEach(() => {
	vi.restoreAllMocks();
	rmSync(dir, { recursive: true, force: true });
});

const logTo = (more: string) =>
	createProgramLog(loadConfigText(`log_level = "info" log_file { path = "${dir}/t.log" ${more} }`, "c.hcl"));
const files = () => readdirSync(dir).sort();
const lines = () => files().flatMap((name) => readFileSync(join(dir, name), "utf8").trim().split("\n"));

describe("the log file", () => {
	it("has a time in its name, and standard error also gets the lines", () => {
		const log = logTo("");
		for (const word of ["one", "two"]) log.info(word);
		log.debug("not this");
		expect(files()).toEqual([expect.stringMatching(/^t-\d+\.log$/)]);
		expect(lines()).toEqual([expect.stringMatching(/\[INFO\] +one$/), expect.stringMatching(/\[INFO\] +two$/)]);
		expect(process.stderr.write).toHaveBeenCalledTimes(2);
	});

	it("is followed by a new one when it is full, and a limited number of old ones is kept", () => {
		writeFileSync(join(dir, "foreign.log"), "mine");
		let nowMs = 1_000;
		vi.spyOn(Date, "now").mockImplementation(() => nowMs++);
		const log = logTo("log_rotate_bytes = 1 log_rotate_max_files = 2");
		for (const word of ["one", "two", "three", "four"]) log.info(word);
		expect(lines().map((line) => line.split(" ").at(-1))).toEqual(["mine", "two", "three", "four"]);
	});

	it.runIf(process.platform === "linux")(
		"reports once that it cannot be written, and does not stop the program",
		() => {
			const log = createProgramLog(
				loadConfigText('log_level = "info" log_file { path = "/proc/none/t.log" }', "c.hcl"),
			);
			for (const word of ["one", "two"]) log.info(word);
			expect(vi.mocked(process.stderr.write).mock.calls.map(([line]) => line)).toEqual([
				expect.stringContaining("one"),
				expect.stringContaining("failed to write the log file /proc/none/t.log: ENOENT"),
				expect.stringContaining("two"),
			]);
		},
	);
});
