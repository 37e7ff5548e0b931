import { type Document, isAlias, isMap, isScalar, isSeq, type Node, parseAllDocuments, visit } from "yaml";
import { readYaml, readYamlDocuments, type YamlValue } from "../../../lib/yaml/index.ts";
import { filesIn, filled } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const bytesMax = 512 * 1024;
/** Larger inputs are not compared, because the package is slow. */
const comparedMax = 2048;
/**
 * Matches anchors, tags, directives, and the cases in which the package differs from the YAML specification and from
 * Go's yaml:
 *
 * - Text after `|` or `>` has no final newline. The package adds one.
 * - A line in such text has only spaces and tabs. Go rejects it, and disco treats it as empty.
 * - A `...` ends no document. The package creates an empty one.
 */
const differs =
	/[&!%\uFEFF]|(?:^|\n\.\.\.)(?:\s|#[^\n]*\n)*\.\.\.|\\\r?\n\s*\n|\r(?!\n)|[|>][\s\S]*[^\n]$|[|>][\s\S]*\n *\t[ \t]*\r?\n/;

/**
 * Fuzzes users' YAML files. Every error must include a line number. The yaml package is the reference for inputs that
 * both accept.
 */
export const target: Target = {
	bytesMax,
	linear: { msPerKiB: 2 },
	samples: () => [
		...filesIn("examples", /\.ya?ml$/),
		...filesIn("test/docker/compose-files", /\.yaml$/),
		"a: &x {b: 1}\nc: {<<: *x, d: !!int '3'}\ne: |\n  text\nf: >-\n  folded\n---\n- 0x1f\n- .inf\n- \"\\u00e9\"\n",
		"? - a\n: b\n? c\n- 'd'\n- e\n  f\n- - g\n  - h: [i, j: k]\n    l: |2-\n       m\n\n",
		filled(bytesMax, "\u00e9", "\nt"),
		...["a: b", "a: 'b", "a: |\n b", "a: [b"].map((before) => filled(bytesMax, before, "\r", "c")),
		...["#\n", " ", "::", "1_", "...\n", "---\n"].map((part) => filled(bytesMax, "", part)),
		filled(bytesMax, "[", "1,", "]"),
		filled(bytesMax, "", (number) => `k${number}: 1\n`),
		filled(bytesMax, '"', "\\x41", '"'),
		filled(bytesMax, "!!binary ", "YWJj"),
	],
	run(input, nextPass) {
		const text = input.toString();
		const isExpected = (error: Error) => withCode("YAML_INVALID")(error) && /^f, line \d+: ./.test(error.message);

		if (text.length > comparedMax) {
			catchExpected(() => readYamlDocuments(text, { name: "f" }), isExpected);
			return;
		}

		catchExpected(() => readYaml(text, { name: "f", rules: "v2" }), isExpected);
		const values = catchExpected(() => readYamlDocuments(text, { name: "f", scalars: "source" }), isExpected);
		if (values === undefined || differs.test(text)) return;
		nextPass();

		const documents = parseAllDocuments(text, { schema: "failsafe", version: "1.1", uniqueKeys: false });
		nextPass();
		if (!Array.isArray(documents) || documents.some(({ errors }) => errors.length > 0)) return;
		if (documents.some(hasTwoNullKeys)) return;

		const expected = JSON.stringify(documents.map(({ contents }) => shapeOfNode(contents)));
		const found = JSON.stringify(values.map(shapeOf));
		if (found !== expected) throw new Error(`${found} instead of ${expected}`);
	},
};

/** Keys such as `~` and `null` are the same key in Go, but the package keeps both. */
function hasTwoNullKeys(document: Document): boolean {
	let found = false;
	visit(document, {
		Map(_, { items }) {
			found ||= items.filter(({ key }) => shapeOfNode(key as Node | null) === null).length > 1;
		},
	});
	return found;
}

/**
 * A list is an array that begins with `list`. A map is an array that begins with `map`, followed by alternating keys
 * and values.
 */
type Shape = string | null | readonly Shape[];

function shapeOf(value: YamlValue): Shape {
	if (Array.isArray(value)) return ["list", ...(value as readonly YamlValue[]).map(shapeOf)];
	if (value instanceof Map) {
		const entries = [...(value as ReadonlyMap<YamlValue, YamlValue>)];
		return ["map", ...entries.flatMap(([key, item]) => [shapeOf(key), shapeOf(item)])];
	}
	return value === null ? null : String(value as string);
}

function shapeOfNode(node: Node | null): Shape {
	if (isSeq<Node>(node)) return ["list", ...node.items.map(shapeOfNode)];
	if (isMap<Node, Node | null>(node))
		return ["map", ...node.items.flatMap(({ key, value }) => [shapeOfNode(key), shapeOfNode(value)])];
	if (isScalar(node)) {
		const text = node.source ?? "";
		return node.type === "PLAIN" && /^(?:|~|null|Null|NULL)$/.test(text) ? null : text;
	}
	if (isAlias(node)) throw new Error("the parser has accepted an alias without an anchor");
	return null;
}
