import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { goFunc, intType, newBudget, parse, sliceOf, stringType, structType } from "./index.ts";

const instance = structType("Instance", { Name: stringType, Port: intType, Tags: sliceOf(stringType) });
type Instance = { readonly Name: string; readonly Port: number; readonly Tags: readonly string[] };

/** A template over named lists; tests replace some of the lists between two executions. */
function world(text: string, keepsElements = false) {
	const lists = new Map<string, readonly Instance[]>();
	let asked = 0;
	let said = 0;

	/** The lists that the current iteration has read. */
	let noted: Map<string, readonly Instance[]> | undefined;

	const list = (name: string) => {
		const found = lists.get(name) ?? [];
		noted?.set(name, found);
		return found;
	};

	const functions = new Map([
		["list", goFunc("func(string) []Instance", list, { Instance: instance })],
		["many", goFunc("func() []any", () => Array.from({ length: 65 }, () => "word"))],
		["words", goFunc("func(string) []any", (word: string) => [word, "more"])],
		[
			"ask",
			goFunc("func(any) int", () => {
				asked++;
				return 7;
			}),
		],
		[
			"say",
			goFunc("func(string) string", (word: string) => {
				said++;
				return word.toUpperCase();
			}),
		],
	]);

	const template = parse({ name: "t", text, functions });
	const isPure = (name: string) => name !== "ask" && name !== "list";
	const memo = template.memo(isPure);
	const byTurns = template.memo(isPure, {
		isRead: (name) => name === "list",
		keepsElements: () => keepsElements,
		begin() {
			noted = new Map();
		},
		end() {
			const all = noted;
			noted = undefined;
			return all;
		},
		isUnchanged: (all) => [...(all as typeof lists)].every(([name, list]) => lists.get(name) === list),
	});

	return {
		lists,
		asked: () => asked,
		said: () => said,
		memo,
		fresh: () => template.execute({ functions }),
		cached: (budget = newBudget()) => template.execute({ functions, memo, budget }),
		cachedByTurns: (budget = newBudget()) => template.execute({ functions, memo: byTurns, budget }),
	};
}

const three = (port: number): readonly Instance[] =>
	["x", "y", "z"].map((Name, i) => ({ Name, Port: port + i, Tags: ["v1", `t${i}`] }));

describe("remembered texts of loops", () => {
	const body = fc.constantFrom(
		"{{.Name}}:{{.Port}} ",
		"{{range .Tags}}{{.}},{{end}}",
		"{{range $i, $t := .Tags}}{{$i}}{{$t}}{{$a}}{{end}}",
		"{{$p := .Port}}{{if gt $p 2}}{{$p}}{{else}}{{break}}{{end}}",
		"{{if eq .Name $a}}{{continue}}{{end}}{{say .Name}}",
		"{{$n = .Port}}",
		"{{$n}}",
		"{{$}}",
		"{{ask .}}",
		'{{template "part" .Name}}',
		'{{template "outer" .}}',
		"{{with .Tags}}{{index . 0}}{{end}}",
		'{{range list "b"}}{{.Name}}{{end}}',
		'{{range $i, $b := list "b"}}{{say .Name}}{{$i}}{{range list "a"}}{{$b.Port}}{{.Port}}{{end}}{{end}}',
		'{{with list "b"}}{{len .}}{{break}}{{end}}',
		'{{if list "b"}}{{continue}}{{end}}-',
		'{{$has := 0}}{{range .Tags}}{{if eq . "t1"}}{{$has = len (list "b")}}{{end}}{{end}}{{$has}}',
		'{{$last := ""}}{{range .Tags}}{{$last = .}}{{end}}{{$last}}{{len (list "b")}}',
		"{{range .Tags}}{{$n = len .}}{{end}}",
		"{{$words}}",
	);
	const loop = fc
		.tuple(fc.constantFrom("range", "range $e :=", "range $i, $e :="), fc.constantFrom("a", "b"), fc.array(body))
		.map(([head, name, bodies]) => `{{${head} list "${name}"}}${bodies.join("")}{{else}}none{{end}}`);
	const text = fc
		.array(loop, { minLength: 1, maxLength: 4 })
		.map(
			(loops) =>
				`{{define "part"}}[{{.}}]{{end}}{{define "outer"}}{{range .Tags}}{{.}}{{end}}{{end}}` +
				`{{$a := "x"}}{{$n := 0}}{{$words := words (print (len (list "b")))}}${loops.join("|")}{{$a = "y"}}${loops.join("|")}`,
		);
	const change = fc.record({ name: fc.constantFrom("a", "b"), port: fc.nat(4), empty: fc.boolean() });

	it("are equal to what the loop would write", () => {
		fc.assert(
			fc.property(text, fc.array(change, { maxLength: 5 }), fc.boolean(), (written, changes, keepsElements) => {
				const { lists, fresh, cached, cachedByTurns } = world(written, keepsElements);
				for (const { name, port, empty } of [{ name: "a", port: 1, empty: false }, ...changes]) {
					const kept = keepsElements ? (lists.get(name) ?? []).slice(1) : [];
					lists.set(name, empty ? [] : [...kept, ...three(port).slice(kept.length)]);
					const wanted = fresh();
					expect(cached()).toBe(wanted);
					expect(cachedByTurns()).toBe(wanted);
				}
			}),
		);
	});

	it("are not used if the loop needs data, or if its outer variables have changed", () => {
		const { lists, cached, asked } = world('{{$n := 1}}{{range list "a"}}{{ask .}}{{end}}');
		lists.set("a", three(1));
		cached();
		cached();
		expect(asked()).toBe(6);
	});

	it("are used for each element whose data has not changed", () => {
		const { lists, cachedByTurns, fresh, said } = world(
			'{{range $i, $a := list "a"}}{{range list .Name}}{{say .Name}}{{end}}{{$i}} {{end}}',
		);
		lists.set("a", three(1));
		for (const name of ["x", "y", "z"]) lists.set(name, three(1));
		cachedByTurns();
		const before = said();
		lists.set("y", three(1).slice(1));
		expect(cachedByTurns()).toBe("XYZ0 YZ1 XYZ2 ");
		expect(said() - before).toBe(2);
		expect(fresh()).toBe("XYZ0 YZ1 XYZ2 ");
	});

	it("are used for the elements that a changed list has kept", () => {
		const { lists, cachedByTurns, said } = world('{{range list "a"}}{{say .Name}}{{end}}', true);
		const all = three(1);
		lists.set("a", all.slice(1));
		expect(cachedByTurns()).toBe("YZ");
		lists.set("a", all);
		expect([cachedByTurns(), cachedByTurns()]).toEqual(["XYZ", "XYZ"]);
		expect(said()).toBe(3);
	});

	it.each([
		['{{$w := words "x"}}{{range list "a"}}{{say .Name}}{{$w}}{{len (list "b")}}{{end}}', "an equal list from outside"],
		[
			'{{range list "a"}}{{$t := ""}}{{range .Tags}}{{$t = .}}{{end}}{{say $t}}{{len (list "b")}}{{end}}',
			"an inner loop that assigns to a variable of the iteration",
		],
	])("are used for %s, which has %s", (text) => {
		const { lists, cachedByTurns, said } = world(text);
		lists.set("a", three(1));
		lists.set("b", three(1));
		expect(cachedByTurns()).toBe(cachedByTurns());
		expect(said()).toBe(3);
	});

	it("are not used if the loop reads a long list from outside, which each of them would have to copy", () => {
		const { lists, cachedByTurns, said } = world('{{$w := many}}{{range list "a"}}{{say .Name}}{{len $w}}{{end}}');
		lists.set("a", three(1));
		expect([cachedByTurns(), cachedByTurns()]).toEqual(["X65Y65Z65", "X65Y65Z65"]);
		expect(said()).toBe(6);
	});

	it.each(['{{range list "a"}}{{.Name}}{{end}}', '{{range list "a"}}{{.Name}}{{with list "b"}}{{end}}{{end}}'])(
		"count for the limits like written text: %s",
		(text) => {
			const { lists, cachedByTurns } = world(text);
			lists.set("a", three(1));
			const left = [newBudget({ steps: 20 }), newBudget({ steps: 20 })].map((budget) => {
				cachedByTurns(budget);
				return budget.stepsLeft;
			});
			expect(left[0]).toBe(left[1]);
			expect(() => cachedByTurns(newBudget({ steps: 5 }))).toThrow('more than 5 steps (limit "steps")');
			expect(() => cachedByTurns(newBudget({ outputLength: 2 }))).toThrow('(limit "outputLength")');
		},
	);
});
