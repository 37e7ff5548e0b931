import { realpathSync, symlinkSync } from "node:fs";
import { relative } from "node:path";
import { expect, it } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { resolveInsideSandbox } from "./sandbox.ts";

/** Creates the sandbox `box` and its neighbours. Returns a function that returns their real paths. */
function createBox(): (name: string) => string {
	const dir = scratchDir({ secret: "", "boxed/secret": "", "box/in": "", "box/inner/in": "" });
	const links = { "box/link": "../secret", "box/up": "..", "box/own": "in", alias: "box" };
	for (const [name, target] of Object.entries(links)) symlinkSync(target, dir.path(name));

	const root = realpathSync(dir.path());
	return (name) => `${root}/${name}`;
}

it.each([
	["box", "box"],
	["box/in", "box/in"],
	["box/in\n", "box/in"],
	["box/own", "box/in"],
	["box/inner/../in", "box/in"],
	["box/not/yet", "box/not/yet"],
	["alias/not/yet", "box/not/yet"],
])("%j is inside the sandbox, at %s", (name, resolved) => {
	const path = createBox();
	expect(resolveInsideSandbox(path("box"), path(name))).toBe(path(resolved));
});

it.each([
	"",
	"secret",
	"boxed/secret",
	"box/../secret",
	"box/not-yet/../../secret",
	"box/link",
	"box/up/secret",
	"box/up/not/yet",
])("%j is outside the sandbox", (name) => {
	const path = createBox();
	expect(() => resolveInsideSandbox(path("box"), path(name))).toThrow(`'${path(name)}' is outside of sandbox`);
});

it("the sandbox can be a link, a relative path or the root directory", () => {
	const path = createBox();
	for (const sandbox of [path("alias"), path("box/"), relative(".", path("box")), "/"])
		expect(resolveInsideSandbox(sandbox, relative(".", path("box/in")))).toBe(path("box/in"));
});
