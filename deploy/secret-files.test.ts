import { expect, it } from "vitest";
import { scratchDir } from "../test/support/scratch.ts";
import { parseProject } from "./plan/project.ts";
import { Redactor } from "./redactor.ts";
import { readSecretFiles } from "./secret-files.ts";

function read(file: string) {
	const secrets = { remote: { file: `${file}.missing` }, api: { file } };
	return readSecretFiles(parseProject(JSON.stringify({ name: "shop", services: { web: {} }, secrets })));
}

it.each([
	["alone", "tok_9f8e\n"],
	["in an env file", "USER=administrator\r\nTOKEN=tok_9f8e\r\n"],
	["in JSON", '{"token": "tok_9f8e", "n": 1}'],
	["in YAML", "token:   'tok_9f8e'\n"],
	["in a list", "token=tok_9f8e,n=1"],
	["in a file of 1 MiB", "tok_9f8e\n".padEnd(1024 * 1024, "x")],
])("hides a secret that is stored %s", (_, text) => {
	const variables = read(scratchDir({ api: text }).path("api"));
	expect(variables["secret api"]?.split(/\r?\n/)).toContain("tok_9f8e");
});

it("hides even a short secret, but not the short settings next to one", () => {
	const redactor = new Redactor();
	redactor.add(read(scratchDir({ api: "hunt\nmode=default\n" }).path("api")));
	expect(redactor.redact("hunt by default")).toMatch(/^\$\{secret api\} by default$/);
});

it.each(["missing", "large/below", "directory", "large"])("skips the secret file %s", (name) => {
	const dir = scratchDir({ large: "x".repeat(1024 * 1024 + 1), "directory/file": "" });
	expect(read(dir.path(name))).toEqual({ "secret api": "", "secret remote": "" });
});

it("fails if it cannot tell whether a secret file exists", () => {
	expect(() => read(scratchDir().path("x".repeat(300)))).toThrow("ENAMETOOLONG");
});
