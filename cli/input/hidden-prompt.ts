import { createInterface } from "node:readline";
import { DiscoError } from "../../lib/errors.ts";

interface Terminal {
	readonly stdin: NodeJS.ReadableStream;
	readonly stderr: NodeJS.WritableStream;
}

/**
 * Reads one line from a terminal without echoing it. Fails with `ARGUMENT_INVALID` if the user cancels, or pastes
 * several lines, because only the first would be stored.
 */
export async function askHidden(prompt: string, { stdin, stderr }: Terminal): Promise<string> {
	// Without an output, `readline` still edits the line, and shows nothing.
	const reader = createInterface({ input: stdin, terminal: true, historySize: 0 });
	stderr.write(prompt);

	const lines: string[] = [];
	await new Promise((resolve) => {
		reader.on("line", (line) => {
			lines.push(line);
			setImmediate(resolve);
		});
		reader.once("close", resolve);
	});

	const hasMoreLines = lines.length > 1 || reader.line !== "";
	reader.close();
	stderr.write("\n");

	const [line] = lines;
	if (line === undefined) throw new DiscoError("ARGUMENT_INVALID", "cancelled; nothing was written");
	if (hasMoreLines) throw new DiscoError("ARGUMENT_INVALID", "the prompt takes one line; pass a longer value as @FILE");
	return line;
}
