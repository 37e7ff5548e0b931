import { expect, it } from "vitest";
import { parse } from "../gotmpl/index.ts";
import type { FunctionContext } from "./context.ts";
import { createFunctions, preloadFunctions } from "./index.ts";

async function render(text: string, data = ""): Promise<string> {
	await preloadFunctions(text);
	const functions = createFunctions({ environment: {}, compat: false } as FunctionContext, []);
	return parse({ name: "", text, functions }).execute({ functions, data });
}

/** Returns the start of a template in which `$v` is a dict that has been wrapped this many times. */
const wrapped = (count: number, entries: string) =>
	`{{ $v := sprig_dict }}{{ range sprig_until ${count} }}{{ $v = sprig_dict ${entries} }}{{ end }}`;

const walks = [
	...["$v", "print $v", 'printf "%#v" $v', "toJSON $v", "toJSONPretty $v", "toYAML $v", "toTOML $v"],
	...["sprig_toJson $v", "sprig_toString $v", "spew_sdump $v", "sprig_deepCopy $v | len", "mergeMap $v $v | len"],
	...["sprig_merge $v $v | len", "sprig_has $v (sprig_list $v)", "sprig_uniq (sprig_list $v $v) | len"],
];

it.each(walks)("%s refuses a value that has doubled 40 times, is too deep or contains itself", async (walk) => {
	await expect(render(`${wrapped(40, '"a" $v "b" $v')}{{ ${walk} }}`)).rejects.toThrow('(limit "values")');
	await expect(render(`${wrapped(20_000, '"a" $v')}{{ ${walk} }}`)).rejects.toThrow('(limit "valueDepth")');

	const cycle = '{{ $v := sprig_dict }}{{ $_ := sprig_set $v "a" $v }}';
	await expect(render(`${cycle}{{ ${walk} }}`)).rejects.toThrow('(limit "valueDepth")');
});

it.each(walks)("%s accepts a shared value, and one of the greatest depth", async (walk) => {
	expect(await render(`${wrapped(5, '"a" $v "b" $v')}{{ ${walk} }}`)).not.toBe("");
	expect(await render(`${wrapped(999, '"a" $v')}{{ ${walk} }}`)).not.toBe("");
});

it.each(["parseJSON", "sprig_fromJson"])("%s refuses a document that is too long or too deep", async (name) => {
	const nested = (depth: number) => "[".repeat(depth) + "]".repeat(depth);

	await expect(render(`{{ ${name} . }}`, `[${"1,".repeat(2 ** 23)}1]`)).rejects.toThrow('(limit "jsonLength")');
	await expect(render(`{{ ${name} . }}`, nested(100_000))).rejects.toThrow('(limit "valueDepth")');
	expect(await render(`{{ ${name} . | toJSON }}`, nested(1_000))).toBe(nested(1_000));
});

it("stops a list that keeps doubling", async () => {
	const text = "{{ $v := sprig_until 6000000 }}{{ range sprig_until 40 }}{{ $v = sprig_concat $v $v }}{{ end }}";
	await expect(render(text)).rejects.toThrow('(limit "listLength")');
});
