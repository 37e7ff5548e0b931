// Checks that comments are no wider than the code, because Biome does not wrap them. scripts/lint.sh runs it.
import { readFileSync } from "node:fs";
import { projectFiles } from "./test/suites.ts";

/** The same values as Biome's formatter. */
const columnsMax = 120;
const tab = "  ";

/** Matches a line that holds only a comment. Directives for tools have to stay on one line. */
const scriptComment = /^\s*(?:\/\/(?! biome-ignore| @ts-)|\/\*|\* )/;
const shellComment = /^\s*# /;

function findWideComments(path: string): readonly string[] {
	const comment = path.endsWith(".sh") ? shellComment : scriptComment;
	const isWide = (line: string) => [...line.replaceAll("\t", tab)].length > columnsMax;

	return readFileSync(path, "utf8")
		.split("\n")
		.flatMap((line, at) => (comment.test(line) && isWide(line) ? [`${path}:${at + 1}`] : []));
}

const places = projectFiles()
	.filter((path) => /\.(?:tsx?|[cm]js|sh)$/.test(path) && !path.startsWith("test/conformance/"))
	.flatMap(findWideComments);

for (const place of places) console.error(`${place}: wrap this comment at ${columnsMax} columns`);
process.exitCode = places.length === 0 ? 0 : 1;
