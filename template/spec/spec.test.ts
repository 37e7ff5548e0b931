import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { templateFunctions } from "../../balancer/proxy/template-functions.ts";
import { testCommand } from "./index.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "template-spec-"));
	writeFileSync(
		join(dir, "t.ctmpl"),
		'{{ env "WHO" }} {{ key "a" }}{{ range service "web" }} {{ .Address }}:{{ .Port }}{{ end }}\n',
	);
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

async function run(spec: string, ...args: readonly string[]) {
	const path = join(dir, "spec.yaml");
	writeFileSync(path, spec);
	let printed = "";
	const code = await testCommand(
		[...args, path],
		(text) => {
			printed += text;
		},
		templateFunctions,
	);
	return { code, printed: printed.replaceAll(`${path}: `, "").replaceAll(dir, ".") };
}

const head = `
template: t.ctmpl
environment: { WHO: me }
data:
  kv.block(a): "1"
  health.service(web|passing): [{ Address: 10.0.0.1, Port: 80 }]
cases:
`;

describe("tests of templates", () => {
	it.each([
		["the whole text", '- { name: n, text: "me 1 10.0.0.1:80\\n" }', "ok    n\n"],
		["parts", "- { name: n, contains: [me, 10.0.0.1] }", "ok    n\n"],
		["a case's own data", '- { name: n, data: { kv.block(a): "2" }, contains: me 2 }', "ok    n\n"],
		["an error", '- { name: n, template: { contents: "{{ parseInt `x` }}" }, error: "invalid syntax" }', "ok    n\n"],
		["a syntax error", '- { name: n, template: { contents: "{{ if }}" }, error: missing value for if }', "ok    n\n"],
		["what it waits for", '- { name: n, template: { contents: "{{ key `b` }}" }, waits: kv.block(b) }', "ok    n\n"],
		[
			"the time",
			'- { name: n, template: { contents: "{{ timestamp }}" }, time: "2026-01-02T03:04:05Z", text: "2026-01-02T03:04:05Z" }',
			"ok    n\n",
		],
		[
			"texts without quotes",
			`- { name: n, data: { kv.block(a): 010 }, text: "me 010 10.0.0.1:80\\n", contains: [010] }`,
			"ok    n\n",
		],
		[
			"a number as the text",
			"- { name: 1.10, template: { contents: '1.10' }, text: 1.10, contains: 1 }",
			"ok    1.10\n",
		],
		["limits", '- { name: n, template: { contents: "abc", check: "grep -q b {{.Src}}" }, check: true }', "ok    n\n"],
		[
			"several files",
			'- { name: n, template: { contents: "{{ .Port }}", destination: "/x/{{ .Address }}", for_each: "service `web`" }, files: { /x/10.0.0.1: "80" } }',
			"ok    n\n",
		],
	])("compares %s", async (_what, cases, printed) => {
		expect(await run(head + cases)).toEqual({ code: 0, printed: `${printed}1 passed, 0 failed\n` });
	});

	it.each([
		["another text", '- { name: n, text: "other\\n" }', "-other\n      +me 1 10.0.0.1:80"],
		["another number", "- { name: n, template: { contents: '8080' }, text: 9999 }", "-9999"],
		["a difference that cannot be seen", `- { name: n, template: { contents: "a\\u00a0b" }, text: a b }`, "+a\\u00a0b"],
		["an absent part", "- { name: n, contains: you }", 'does not contain "you"'],
		[
			"missing data",
			'- { name: n, template: { contents: "{{ key `b` }}" } }',
			"waits for kv.block(b), which the data does not contain; available data: health.service(web|passing), kv.block(a)",
		],
		["no error", "- { name: n, error: boom }", 'without the expected error "boom"'],
		[
			"a value with a byte-order mark",
			'- { name: n, data: { kv.block(a): "\\ufeff80" }, template: { contents: "{{ key `a` | parseInt }}" } }',
			'"\\ufeff80"',
		],
		[
			"another error",
			'- { name: n, template: { contents: "{{ if }}" }, error: boom }',
			'expected the error "boom", got',
		],
		[
			"a refused text",
			'- { name: n, template: { contents: "abc", check: "echo no; false {{.Src}}" }, check: true }',
			"status 1: no",
		],
		[
			"a surplus file",
			'- { name: n, template: { contents: "x", destination: "/x/{{ .Port }}", for_each: "service `web`" } }',
			"+++ /x/80",
		],
		["no expected file", "- { name: n, expect: none.txt }", "none.txt does not exist; run with -update to create it"],
	])("fails on %s", async (_what, cases, reason) => {
		const { code, printed } = await run(head + cases);
		expect(code).toBe(1);
		expect(printed).toContain("FAIL  n\n");
		expect(printed).toContain(reason);
	});

	it.each([
		["cases: 5", "list of cases"],
		["nope: 1\ncases: []", 'unknown key "nope"'],
		["cases: [{ nmae: x }]", 'unknown key "nmae"'],
		["cases: [{ name: x, template: { sorce: y } }]", 'unknown key "sorce"'],
		["cases: [{ name: x, template: t, data: none.json }]", "none.json"],
		["cases: [{ name: x, template: t, time: soon }]", 'time "soon" is not an RFC 3339 time'],
		["cases: [{ name: x, template: t, time: 2024-05-06T07:08:09 }]", "is not an RFC 3339 time with a time zone"],
		["cases: [{ name: x, template: t, time: 06.05.2024 }]", 'time "06.05.2024" is not an RFC 3339 time'],
		["cases: [{ name: x, template: t, time: 2024-02-30 }]", "is not an RFC 3339 time"],
		["cases: [{ name: x, template: t, text: }]", "text: expected a string, got an empty value"],
		["cases: [{ name: x, template: t, text: { a: b } }]", "text: expected a string, got a list or a map"],
		["cases: [{ name: x, template: t, check: maybe }]", "check: expected true or false"],
		["cases:\n- a: [", "spec.yaml, line 2: "],
		["a: 1\na: 2", 'line 2: mapping key "a" already defined'],
		[`${head}- { name: n, data: { services: { web: [] } } }`, 'n: data: unknown key "services"'],
		[`${head}- { name: n, data: { kv.blok(a): "2" } }`, 'unknown key "kv.blok(a)"'],
		[`${head}- { name: n, data: { health.service(web): [] } }`, "add the states"],
		[`${head.replace("Address", "Adress")}- { name: n }`, 'health.service(web|passing): unknown key "Adress"'],
	])("%j is refused", async (spec, reason) => {
		await expect(run(spec)).rejects.toThrow(reason);
	});

	it("-update writes the expected files, and -junit writes a report", async () => {
		const spec = `${head}- { name: "<n>", expect: out.txt }\n- { name: bad, text: x }`;
		const report = join(dir, "report.xml");
		expect((await run(spec, "-update", "-junit", report)).code).toBe(1);
		expect(readFileSync(join(dir, "out.txt"), "utf8")).toBe("me 1 10.0.0.1:80\n");
		const xml = readFileSync(report, "utf8");
		expect(xml).toContain('tests="2" failures="1"');
		expect(xml).toContain('name="&lt;n&gt;"/>');
		expect(existsSync(join(dir, "none"))).toBe(false);
	});
});

describe("forbidden texts and unread data", () => {
	it.each([
		["- { name: n, not_contains: [db, 10.0.0.2] }", 0, "ok    n"],
		["- { name: n, not_contains: 10.0.0.1 }", 1, 'the output contains "10.0.0.1", but must not'],
		["- { name: n, data: { kv.block(b): x } }", 1, "the template never reads kv.block(b)"],
		["- { name: n, data: { routes.default-protection: open } }", 0, "ok    n"],
		['- { name: n, template: { contents: "{{ key `c` }}" }, data: { kv.block(b): x }, waits: kv.block(c) }', 0, "ok"],
		[
			'- { name: n, template: { contents: "{{ .Port }}", destination: "/{{ .Port }}", for_each: service "web" }, not_contains: "80" }',
			1,
			'the output contains "80"',
		],
	])("%s exits with %i", async (line, code, text) => {
		expect(await run(`${head}  ${line}\n`)).toEqual({ code, printed: expect.stringContaining(text) });
	});

	it("needs one case that reads the shared data", async () => {
		const spec = `${head.replace("cases:", "  kv.block(b): x\ncases:")}  - { name: n }\n`;
		expect(await run(spec)).toEqual({ code: 1, printed: expect.stringContaining("never reads kv.block(b)") });
		expect((await run(`${spec}  - { name: b, template: { contents: "{{ key \`b\` }}" } }\n`)).code).toBe(0);
	});

	it("lets no update hide a forbidden text", async () => {
		const { code } = await run(`${head}  - { name: n, expect: out.txt, not_contains: me }\n`, "-update");
		expect(code).toBe(1);
	});
});
