import { formatScalar, type ScalarPosition } from "./write-scalar.ts";

/** A number or other token that is written verbatim. */
export class PlainWord {
	readonly text: string;

	constructor(text: string) {
		this.text = text;
	}
}

/** A value to write. Bytes become `!!binary`, and maps keep the order of their keys. */
export type YamlOutput = string | boolean | null | PlainWord | Uint8Array | readonly YamlOutput[] | YamlOutputMap;
export interface YamlOutputMap extends ReadonlyMap<YamlOutput, YamlOutput> {}

/**
 * Serializes a value as YAML, byte for byte as Go's yaml.v2 does. The only exceptions are strings that some YAML 1.1 or
 * 1.2 readers would interpret differently, which are written in double quotes.
 */
export function writeYaml(value: YamlOutput): string {
	const output = new Output();
	// The top-level node has no parent. A negative parent indentation makes its entries start at column 0.
	new Writer(output).writeNode(value, -indentStep, "inline");
	return output.endsWithBreak ? output.text : `${output.text}\n`;
}

/** Keys that are longer than this, or contain line breaks, must use the explicit form `? key`. */
const simpleKeyBytesMax = 128;
const indentStep = 2;

/** Where a node begins: `inline` after `- ` or at the start of a line, `value` after the colon of a key. */
type NodePosition = "inline" | "value";

class Writer {
	readonly #output: Output;

	constructor(output: Output) {
		this.#output = output;
	}

	/** Writes a node; `indent` is the indentation of the collection that contains it. */
	writeNode(value: YamlOutput, indent: number, position: NodePosition): void {
		if (Array.isArray(value)) this.#writeList(value, indent, position);
		else if (value instanceof Map) this.#writeMap(value, indent, position);
		else {
			if (position === "value") this.#output.append(" ");
			this.#writeScalar(value as YamlOutput, indent, { isKey: false });
		}
	}

	#writeList(items: readonly YamlOutput[], indent: number, position: NodePosition): void {
		if (items.length === 0) this.#output.append(position === "value" ? " []" : "[]");

		// Like Go's yaml, write the items of a list at the same indentation as the key that the list belongs to.
		const entryIndent = position === "value" ? indent : indent + indentStep;
		for (const [index, item] of items.entries()) {
			if (position === "value" || index > 0) this.#output.startLine(entryIndent);
			this.#output.append("- ");
			this.writeNode(item, entryIndent, "inline");
		}
	}

	#writeMap(map: YamlOutputMap, indent: number, position: NodePosition): void {
		if (map.size === 0) this.#output.append(position === "value" ? " {}" : "{}");

		const entryIndent = indent + indentStep;
		let staysOnCurrentLine = position === "inline";
		for (const [key, value] of map) {
			if (!staysOnCurrentLine) this.#output.startLine(entryIndent);
			staysOnCurrentLine = false;

			if (isSimpleKey(key)) {
				this.#writeScalar(key, entryIndent, { isKey: true });
				this.#output.append(":");
				this.writeNode(value, entryIndent, "value");
			} else {
				this.#output.append("? ");
				this.#writeScalar(key, entryIndent, { isKey: false });
				this.#output.startLine(entryIndent);
				this.#output.append(": ");
				this.writeNode(value, entryIndent, "inline");
			}
		}
	}

	#writeScalar(value: YamlOutput, indent: number, { isKey }: { readonly isKey: boolean }): void {
		const position: ScalarPosition = { indent: Math.max(indent, 0) + indentStep, column: this.#output.column, isKey };
		if (typeof value === "string") this.#output.append(formatScalar(value, position));
		else if (value instanceof Uint8Array) this.#writeBinary(value, position);
		else this.#output.append(value instanceof PlainWord ? value.text : String(value));
	}

	#writeBinary(bytes: Uint8Array, position: ScalarPosition): void {
		const tag = "!!binary ";
		this.#output.append(tag);
		this.#output.append(formatScalar(base64Lines(bytes), { ...position, column: position.column + tag.length }));
	}
}

function isSimpleKey(key: YamlOutput): boolean {
	if (key instanceof Uint8Array) return base64Lines(key).length + "!!binary".length <= simpleKeyBytesMax;
	return (
		typeof key !== "string" || (!/[\n\r\u0085\u2028\u2029]/.test(key) && Buffer.byteLength(key) <= simpleKeyBytesMax)
	);
}

/** Encodes bytes as base64. Like Go's yaml, it splits long output into lines of 70 characters. */
function base64Lines(bytes: Uint8Array): string {
	const text = Buffer.from(bytes).toString("base64");
	return text.length < 70 ? text : text.replace(/.{1,70}/g, "$&\n");
}

const surrogatePairs = /[\ud800-\udbff][\udc00-\udfff]/g;

/** The text written so far, and the length of its last line. */
class Output {
	text = "";
	column = 0;
	/** Kept separately, because reading from a text that was built with `+=` copies all of it. */
	endsWithBreak = false;

	append(text: string): void {
		if (text === "") return;
		this.text += text;
		const lineStart = text.lastIndexOf("\n") + 1;
		const length = text.slice(lineStart).replace(surrogatePairs, " ").length;
		this.endsWithBreak = lineStart === text.length;
		this.column = lineStart === 0 ? this.column + length : length;
	}

	/** Starts a new line, unless a block scalar has just ended the last one. */
	startLine(indent: number): void {
		if (!this.endsWithBreak) this.text += "\n";
		this.endsWithBreak = indent === 0;
		this.text += " ".repeat(indent);
		this.column = indent;
	}
}
