import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { quoteForShell, shellWord } from "./shell.ts";

const plain = ["web", "a/b.c-d_e", "me@host:22", "a=1,b=2", "50%+"];
const special = [
	"",
	"a b",
	"it's",
	"''",
	'"',
	"$HOME",
	"`id`",
	"a;b",
	"*",
	"~",
	"#",
	"a\nb",
	"\\",
	"{a,b}",
	"=ls",
	"é",
];

it.each([quoteForShell, shellWord])("a shell reads back what %o wrote", (quote) => {
	const words = [...plain, ...special];
	const output = execFileSync("sh", ["-c", `printf '%s|' ${words.map(quote).join(" ")}`], { encoding: "utf8" });
	expect(output).toBe(`${words.join("|")}|`);
});

it("shellWord leaves only plain words as they are", () => {
	expect([...plain, ...special].filter((word) => shellWord(word) === word)).toEqual(plain);
});
