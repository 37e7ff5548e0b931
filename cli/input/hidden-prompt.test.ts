import { PassThrough } from "node:stream";
import { expect, it } from "vitest";
import { askHidden } from "./hidden-prompt.ts";

function type(keys: string) {
	const [stdin, stderr] = [new PassThrough(), new PassThrough()];
	const answer = askHidden("Value: ", { stdin, stderr });
	stdin.write(keys);
	return { answer, shown: () => String(stderr.read()) };
}

it("reads an edited line, and shows only the prompt", async () => {
	const { answer, shown } = type("horsx\x7fe\r");
	expect([await answer, shown()]).toEqual(["horse", "Value: \n"]);
});

it.each([
	["Ctrl-C", "hor\x03", "cancelled"],
	["Ctrl-D", "\x04", "cancelled"],
	["two pasted lines", "one\ntwo", "one line"],
])("takes no value after %s", async (_, keys, reason) => {
	await expect(type(keys).answer).rejects.toThrow(reason);
});
