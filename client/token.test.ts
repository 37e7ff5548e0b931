import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { clientOptionsFromEnvironment, readTokenFile } from "./index.ts";
import { followTokenFile } from "./token.ts";

const dir = mkdtempSync(join(tmpdir(), "token-"));
afterAll(() => rmSync(dir, { recursive: true }));
const file = join(dir, "token.txt");
const token = "6f1c1f5e-5f6e-4c7b-9d1f-1f2e3d4c5b6a";

test.each([
	["a line end", `${token}\n`],
	["a Windows line end", `${token}\r\n`],
	["a byte-order mark", `\ufeff${token}`],
	["UTF-16", Buffer.from(`\ufeff${token}\r\n`, "utf16le")],
	["a token as a command prints it", `AccessorID:       a\nSecretID:         ${token}\nDescription:      x y\n`],
	["a token in JSON", JSON.stringify({ AccessorID: "a", SecretID: token, Description: "x y" }, undefined, 4)],
	["a token in one line of JSON", JSON.stringify({ ID: token, AccessorID: "a", SecretID: token })],
	["nothing", ""],
])("a token file with %s is read", (_name, content) => {
	writeFileSync(file, content);
	expect(readTokenFile(file)).toBe(content === "" ? "" : token);
});

test.each([
	["a second line", `${token}\n# dev\n`, "has more than one line"],
	["a blank", `token ${token}`, "contains whitespace"],
	["a curly quote", `\u201c${token}\u201d`, "contains the character U+201C"],
	["a zero-width character", `${token.slice(0, 5)}\u200b${token.slice(5)}`, "contains the character U+200B"],
	["Latin-1", Buffer.from([0x61, 0xfc]), "not UTF-8"],
])("names a token file with %s, but does not show the token", (_name, content, reason) => {
	writeFileSync(file, content);
	const read = () => readTokenFile(file, "-token-file");
	expect(read).toThrow(`-token-file ${file}`);
	expect(read).toThrow(reason);
	expect(read).not.toThrow(new RegExp(token.slice(0, 8)));
});

test("variables may end with the carriage return of a file", () => {
	expect(
		clientOptionsFromEnvironment({
			CONSUL_HTTP_TOKEN: `${token}\r`,
			CONSUL_HTTP_ADDR: "h:1\r\n",
			CONSUL_HTTP_SSL: "true\r",
		}),
	).toMatchObject({ token, address: "h:1", tlsEnabled: true });
	expect(() => clientOptionsFromEnvironment({ DISCO_HTTP_TOKEN: `${token}\nx` })).toThrow(
		"DISCO_HTTP_TOKEN has more than one line",
	);
});

test("a token file is read again when it changes, and the last token stays while it has none", () => {
	writeFileSync(file, token);
	const current = followTokenFile(file);
	expect(current()).toBe(token);

	writeFileSync(`${file}.new`, "second");
	renameSync(`${file}.new`, file);
	expect(current()).toBe("second");

	for (const broken of ["", "two\nlines"]) {
		writeFileSync(file, broken);
		expect(current()).toBe("second");
	}

	rmSync(file);
	expect(current()).toBe("second");
	writeFileSync(file, "third");
	expect(current()).toBe("third");

	rmSync(file);
	expect(() => followTokenFile(file, "-token-file")).toThrow(`-token-file ${file} cannot be read`);
});
