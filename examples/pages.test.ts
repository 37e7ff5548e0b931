import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";

/**
 * Checks the pages of the examples: each folder has one that fits on a screen, the index lists it, and a test runs each
 * script.
 */
const dirs = readdirSync("examples", { withFileTypes: true })
	.filter((entry) => entry.isDirectory())
	.map(({ name }) => name);
const tests = ["test/examples", "test/docker", "test/template"]
	.flatMap((dir) => readdirSync(dir).map((name) => join(dir, name)))
	.filter((path) => path.endsWith(".test.ts"))
	.map((path) => readFileSync(path, "utf8"))
	.join("\n");

describe("every example", () => {
	it.each(dirs)("%s has a page that fits on a screen", (name) => {
		const page = join("examples", name, "README.md");
		expect(existsSync(page), page).toBe(true);
		expect(readFileSync(page, "utf8").trim().split("\n").length).toBeLessThanOrEqual(50);
	});

	it.each(dirs.filter((name) => existsSync(join("examples", name, "run.sh"))))("%s is run by a test", (name) => {
		expect(tests).toContain(`${name}/run.sh`);
	});

	it("is in the index", () => {
		const index = readFileSync("examples/README.md", "utf8");
		expect(dirs.filter((name) => name !== "common" && !index.includes(`(${name}/README.md)`))).toEqual([]);
	});
});
