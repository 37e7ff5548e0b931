import { resolve } from "node:path";
import { expect, it } from "vitest";
import { startEmbeddedAgent } from "../support/embedded-agent.ts";
import { outcome } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";

const template = '{{ writeToFile "written" "" "" "0644" "x" }}text';

it.each([
	["-dry neither writes nor runs anything", ["-dry", "-template=t:out:touch command", "-exec=touch exec"], 0],
	["does not overwrite its template", ["-template=t:./t"], 15],
])("disco-template %s", async (_, args, exitCode) => {
	const dir = scratchDir({ t: template });
	const { address } = await startEmbeddedAgent();
	const words = [resolve("dist/disco-template.js"), "-once", `-consul-addr=${address}`, ...args];

	expect(await outcome(process.execPath, words, { cwd: dir.path() })).toMatchObject({ exitCode });
	expect(dir.list().map(dir.read)).toEqual([template]);
});
