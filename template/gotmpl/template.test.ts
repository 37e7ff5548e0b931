import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { engineFunctions } from "./engine-functions.ts";
import { goFunc, newBudget, parse, type TemplateError, type TemplateFunctions } from "./index.ts";

function errorOf(run: () => unknown): Partial<TemplateError> {
	try {
		run();
	} catch (error) {
		return error as TemplateError;
	}
	throw new Error("no error");
}

describe("definitions that several templates share", () => {
	const shared = [
		{ name: "one.tpl", text: '{{define "head"}}one {{.}}{{end}}{{define "foot"}}f{{end}}whole' },
		{ name: "two.tpl", text: '{{define "head"}}two {{.}}{{end}}' },
	];

	it("can be called by their names and by the names of their files; later ones have priority, and the template itself has the highest", () => {
		expect(parse({ name: "", text: '{{template "head" 1}} {{template "one.tpl"}}', shared }).execute()).toBe(
			"two 1 whole",
		);
		const own = '{{define "head"}}own{{end}}{{define "foot"}} {{end}}{{template "head" 1}} {{template "foot"}}';
		expect(parse({ name: "", text: own, shared }).execute()).toBe("own f");
	});

	it("appear in errors with their own names and lines", () => {
		const broken = [{ name: "b.tpl", text: 'x\n{{define "bad"}}\n{{index . 1}}{{end}}' }];
		const called = errorOf(() => parse({ name: "", text: '{{template "bad" 7}}', shared: broken }).execute());
		expect(called.message).toMatch(/^template: b\.tpl:3:2: executing "bad" at <index \. 1>: /);
		const text = [{ name: "b.tpl", text: "\n{{nofunc}}" }];
		expect(errorOf(() => parse({ name: "", text: "x", shared: text })).message).toBe(
			'template: b.tpl:2: function "nofunc" not defined',
		);
	});
});

describe("parse", () => {
	it("errors name the template, the line and the reason", () => {
		const error = errorOf(() => parse({ name: "haproxy.ctmpl", text: "a\n{{nofunc}}" }));
		expect(error).toMatchObject({
			code: "TEMPLATE_PARSE",
			kind: "parse",
			line: 2,
			message: 'template: haproxy.ctmpl:2: function "nofunc" not defined',
		});
	});

	it("lists the definitions of a text", () => {
		const { templates } = parse({ name: "main", text: '{{define "b"}}{{end}}{{block "a" .}}{{end}}' });
		expect(templates).toEqual(["a", "b", "main"]);
	});

	it.each([
		["parentheses", "{{print ".concat("(".repeat(100_000), "1", ")".repeat(100_000), "}}")],
		["branches", "{{if 1}}".repeat(100_000).concat("{{end}}".repeat(100_000))],
		["else ifs", "{{if 0}}".concat("{{else if 0}}".repeat(100_000), "{{end}}")],
	])("refuses unlimited nesting of %s", (_what, text) => {
		expect(errorOf(() => parse({ name: "t", text })).message).toBe("template: t:1: max expression depth exceeded");
	});

	it("throws only TemplateErrors for any text", () => {
		const piece = fc.constantFrom(
			...["{{", "}}", "{{- ", " -}}", ".", "$x", ":=", "|", "(", ")", '"a"', "'b'", "`c`", "1.5", "nil", "true"],
			...["if", "else", "end", "range", "with", "define", "template", "block", "break", " ", "\n", "print", "/*", "*/"],
		);
		const text = fc.array(fc.oneof(piece, fc.string({ maxLength: 3 })), { maxLength: 25 });
		fc.assert(
			fc.property(text, (pieces) => {
				try {
					const template = parse({ name: "t", text: pieces.join(""), functions: engineFunctions });
					expect(String(parse({ name: "t", text: String(template), functions: engineFunctions }))).toBe(
						String(template),
					);
					template.execute({ functions: engineFunctions, budget: newBudget({ steps: 10_000 }) });
				} catch (error) {
					expect((error as Error).name).toBe("TemplateError");
				}
			}),
			{ numRuns: 500 },
		);
	});
});

describe("execute", () => {
	it("errors name the template, the place, the node and the reason", () => {
		const template = parse({ name: "t", text: '{{define "x"}}\n é{{.a.b}}{{end}}{{template "x" .}}' });
		expect(errorOf(() => template.execute({ data: new Map([["a", 1]]) }))).toMatchObject({
			code: "TEMPLATE_EXECUTE",
			kind: "exec",
			line: 2,
			column: 7,
			executing: "x",
			at: ".a.b",
			message: 'template: t:2:7: executing "x" at <.a.b>: can\'t evaluate field b in type interface {}',
		});
	});

	it("errors contain the error of a function as their cause", () => {
		const thrown = new Error("no leader");
		const functions = new Map([
			[
				"key",
				goFunc("func(string) string", () => {
					throw thrown;
				}),
			],
		]);
		const template = parse({ name: "", text: '{{key "a"}}', functions });
		const error = errorOf(() => template.execute({ functions }));
		expect(error.message).toBe('template: :1:2: executing "" at <key "a">: error calling key: no leader');
		expect(error.cause).toBe(thrown);
	});

	it("a function can replace one of Go's own", () => {
		const functions = new Map([["len", goFunc("func(string) string", (text: string) => `length of ${text}`)]]);
		expect(parse({ name: "t", text: '{{len "a"}}', functions }).execute({ functions })).toBe("length of a");
	});

	it("ignores inherited properties of functions and keys", () => {
		expect(errorOf(() => parse({ name: "t", text: "{{constructor}}" })).message).toContain("not defined");
		expect(parse({ name: "t", text: "{{.constructor}}" }).execute({ data: new Map() })).toBe("<no value>");
	});

	it("can execute a definition by its name, also from a function", () => {
		const budget = newBudget();
		const functions: TemplateFunctions = new Map([
			["run", goFunc("func(string, any) string", (name: string, data: never) => run(name, data))],
		]);
		const template = parse({ name: "t", text: '{{define "x"}}<{{.}}>{{end}}{{run "x" 5 | len}}', functions });
		const run = (name: string, data: never): string => template.execute({ template: name, data, functions, budget });
		expect(template.execute({ template: "x", data: 1 })).toBe("<1>");
		expect(template.execute({ functions, budget })).toBe("3");
		expect(errorOf(() => template.execute({ template: "y" })).message).toBe(
			'template: t: no template "y" associated with template "t"',
		);
	});
});

describe("an execution in slices", () => {
	it("writes the same, wherever it is paused", () => {
		const text = `{{define "x"}}{{range $i, $e := .}}{{if eq $i 900}}{{break}}{{else}}{{$e}} {{end}}{{end}}{{end}}{{template "x" .}}{{range 700}}{{.}}{{else}}{{end}}`;
		const template = parse({ name: "t", text });
		const data = Array.from({ length: 1000 }, (_, i) => `e${i}`);
		const execution = template.start({ data });
		let slices = 1;
		while (!execution.advance(() => true)) slices++;
		expect(execution.output()).toBe(template.execute({ data }));
		expect(slices).toBeGreaterThan(10);
	});
});

it("visits the keys of a map of any size in the order of their bytes", () => {
	const template = parse({ name: "t", text: "{{range $key, $_ := .}}{{$key}},{{end}}" });
	const key = (letters: string) => fc.string({ unit: fc.constantFrom(...letters), maxLength: 3 });

	fc.assert(
		fc.property(
			fc.oneof(...["aB1é", "a\uffee😀"].map((letters) => fc.uniqueArray(key(letters), { maxLength: 20, size: "max" }))),
			(keys) => {
				const expected = keys.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
				const data = new Map(keys.map((each) => [each, 0]));
				expect(template.execute({ data })).toBe(expected.map((each) => `${each},`).join(""));
			},
		),
	);
});

describe("limits", () => {
	it.each([
		["{{range 1000000}}{{end}}", { steps: 1000 }, 'execution takes more than 1000 steps (limit "steps")'],
		[
			"{{range 100}}0123456789{{end}}",
			{ outputLength: 99 },
			'output is longer than 99 characters (limit "outputLength")',
		],
		['{{template "t"}}', { depth: 20 }, "exceeded maximum template depth (20)"],
		['{{template "t"}}', {}, "exceeded maximum template depth (100000)"],
	])("%s", (text, limits, reason) => {
		expect(errorOf(() => parse({ name: "t", text }).execute({ budget: newBudget(limits) })).reason).toBe(reason);
	});

	it("apply to nested executions with the same budget", () => {
		const functions: TemplateFunctions = new Map([["again", goFunc("func() string", () => again())]]);
		const template = parse({ name: "t", text: "{{again}}", functions });
		const budget = newBudget({ steps: 50 });
		const again = (): string => template.execute({ functions, budget });
		expect(errorOf(again).message).toContain('execution takes more than 50 steps (limit "steps")');
	});

	it("end templates that call each other without an end", () => {
		const functions: TemplateFunctions = new Map([["again", goFunc("func() string", () => again())]]);
		const template = parse({ name: "t", text: "{{again}}", functions });
		const again = (): string => template.execute({ functions });
		expect(errorOf(again).code).toBe("TEMPLATE_EXECUTE");
	});
});
