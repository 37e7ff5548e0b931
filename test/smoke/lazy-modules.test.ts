import { resolve } from "node:path";
import { expect, it } from "vitest";
import { succeed } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";

// These modules of Node are a fifth of the cost of a start. scripts/build.mjs loads them on first use, which one
// `import * as` in any file defeats.
const costly = ["tls", "crypto", "zlib"];

it.each([
	["disco-template", ["-once", "-template", "a.ctmpl:a"]],
	["disco-env", ["-version"]],
	["disco-registrator", ["--version"]],
	["disco", ["kv", "get", "-h"]],
])("%s starts without TLS and compression", async (program, args) => {
	const dir = scratchDir();
	dir.write("a.ctmpl", '{{ env "HOME" }}');
	dir.write(
		"list.cjs",
		'process.on("exit", () => require("fs").writeFileSync("list", process.moduleLoadList.join("\\n")));',
	);

	await succeed(process.execPath, ["-r", "./list.cjs", resolve(`dist/${program}.js`), ...args], { cwd: dir.path(".") });
	const loaded = dir.read("list").split("\n");
	expect(loaded).toContain("NativeModule vm");
	expect(costly.filter((name) => loaded.includes(`NativeModule ${name}`))).toEqual([]);
});
