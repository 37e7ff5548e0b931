/**
 * Runs the template language for the conformance cases: reads one JSON object per line (`template`, `data`, `options`)
 * from stdin and writes one per line (`{"output"}` or `{"error"}`). Formats: test/conformance/template/README.md.
 */
import { type EngineRequest, runCase } from "./engine.ts";

// In newer versions of Node, readline also splits lines at U+2028 and U+2029, which JSON strings can contain. This
// program therefore splits its input itself, and escapes both characters in its output.
const escapeLineSeparators = (json: string) => json.replaceAll("\u2028", "\\u2028").replaceAll("\u2029", "\\u2029");

let partialLine = "";
process.stdin.setEncoding("utf8").on("data", (text: string) => {
	const lines = (partialLine + text).split("\n");
	partialLine = lines.pop() ?? "";
	for (const line of lines.filter((each) => each.trim() !== "")) {
		const result = runCase(JSON.parse(line) as EngineRequest);
		process.stdout.write(`${escapeLineSeparators(JSON.stringify(result))}\n`);
	}
});
