import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

// The budgets are not enforced by the build, because a user's Node may compress slightly worse than ours.

const directory = "dist/ui/assets";
const assets = readdirSync(directory).filter((name) => !/\.(gz|br)$/.test(name));

const totalBytes = (names: readonly string[], extension: string) =>
	names.reduce((sum, name) => sum + statSync(join(directory, name + extension)).size, 0);

/** Returns the styles, the main script, and all files that it imports before it runs. */
function initialAssets(): string[] {
	const page = readFileSync("dist/ui/index.html", "utf8");
	const loaded = new Set(assets.filter((name) => page.includes(name)));

	// The loop also visits the names that it adds.
	for (const name of loaded) {
		const staticImports = readFileSync(join(directory, name), "utf8").matchAll(/(?:from|import)"\.\/([^"]+)"/g);
		for (const [, imported = ""] of staticImports) loaded.add(imported);
	}
	return [...loaded];
}

it("a browser loads at most 47 KB with gzip before it shows the first page", () => {
	const initial = initialAssets();

	expect(initial).toContainEqual(expect.stringMatching(/^chunk-/));
	expect(totalBytes(initial, ".gz")).toBeLessThanOrEqual(47_000);
});

it("all files have at most 160 KB with Brotli", () => {
	expect(totalBytes(assets, ".br")).toBeLessThanOrEqual(160_000);
});
