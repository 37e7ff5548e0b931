import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { expect, test } from "vitest";
import { formatDotenvLine } from "./dotenv-line.ts";

// The lines were read back with sh, Node 20, dotenv 17, python-dotenv 1.2 and docker. The comment above each group says
// which of them can read it.
test.each([
	// All of them
	["", "A="],
	["plain", "A=plain"],
	["http://h:80/p%20q", "A=http://h:80/p%20q"],
	["Zürich", "A=Zürich"],
	// All except docker
	["two words", "A='two words'"],
	["it's on", 'A="it\'s on"'],
	["$HOME `id`", "A='$HOME `id`'"],
	["a#b", "A='a#b'"],
	["two\nlines", "A='two\nlines'"],
	["C:\\temp", "A='C:\\temp'"],
	// Not sh
	["it's $5", "A=it's $5"],
	["'a' # $5", "A=\"'a' # $5\""],
	// Only Node and npm's dotenv
	["'\"", "A=`'\"`"],
	["'\"`", undefined],
])("%j", (value, line) => {
	expect(formatDotenvLine("A", value)).toBe(line);
	if (line !== undefined) expect(parseEnv(`${line}\nB='b'`)).toEqual({ A: value, B: "b" });
});

test('a shell reads back every value without an apostrophe, and others without $, ` or "', () => {
	const pieces = ["a", " ", "#", "\\", "$HOME", "$(id)", "`id`", '"', "\n", "~", "!", "*", ";", "&", "ü"];
	const values = pieces.flatMap((one) => pieces.flatMap((two) => [one + two, `x${one}y${two}`]));
	values.push("it's", "'", "a'b;c'd & e", "'#'\n");
	const dir = mkdtempSync(join(tmpdir(), "dotenv-line-"));
	try {
		const file = join(dir, "a.env");
		writeFileSync(file, values.map((value, at) => `${formatDotenvLine(`V${at}`, value)}\n`).join(""));
		const print = `. ${file}; ${values.map((_, at) => `printf '%s\\0' "$V${at}"`).join("; ")}`;
		const read = execFileSync("/bin/sh", ["-c", print], { env: {} }).toString().split("\0").slice(0, -1);
		expect(read).toEqual(values);
	} finally {
		rmSync(dir, { recursive: true });
	}
});
