/**
 * Runs the template language for the conformance cases: reads one JSON object per line (`template`, `data`, `options`)
 * from stdin and writes one per line (`{"output"}` or `{"error"}`). Formats: test/conformance/template/README.md.
 */
import { type EngineRequest, runCase } from "./engine.ts";

// In newer versions of Node, readline also ends lines at U+2028 and U+2029. So we split the input ourselves, and escape
// both characters in the output.
const escapeLineSeparators = (json: string) => json.replaceAll("\u2028", "\\u2028").replaceAll("\u2029", "\\u2029");

let partialLine = "";
process.stdin.setEncoding("utf8").on("data", (text: string) => {
	const lines = (partialLine + text).split("\n");
	partialLine = lines.pop() ?? "";
	for (const line of lines.filter((each) => each.trim() !== ""))
		process.stdout.write(`${escapeLineSeparators(JSON.stringify(runCase(JSON.parse(line) as EngineRequest)))}\n`);
});
