import { readBlock } from "./block-scalar.ts";
import { char, isLineEnd } from "./characters.ts";
import { Cursor } from "./cursor.ts";
import type { Fail } from "./error.ts";
import { FlowReader } from "./flow.ts";
import { type Key, MapEntries, mergeKey } from "./map-entries.ts";
import { readLine, readPlain, startsPlain } from "./plain-scalar.ts";
import { readDirectives, readName, readProperties, startsProperties } from "./properties.ts";
import { readQuoted } from "./quoted-scalar.ts";
import { type Properties, type ValueOptions, Values, type YamlMap, type YamlValue } from "./values.ts";

/** As in Go's yaml, a key's colon must come within this many characters of the start of the key. */
const keyLengthMax = 1024;

const noHandles: ReadonlyMap<string, string> = new Map();

/** The values for the `allowsUnindentedList` parameter. Only a list inside a map may start in its parent's column. */
const listMayBeUnindented = true;
const listMustBeIndented = false;

/** Returns the values of the first `countMax` documents in a text. */
export function parseDocuments(text: string, options: ValueOptions, fail: Fail, countMax: number): YamlValue[] {
	const cursor = new Cursor(text, fail);
	const documents: YamlValue[] = [];

	while (documents.length < countMax) {
		cursor.skip();
		// Skip `...` markers, which end the previous document.
		while (cursor.column === 0 && cursor.isTripleMark(char.point)) {
			cursor.at += 3;
			cursor.isFresh = false;
			cursor.skip();
			if (!cursor.isFresh && cursor.code !== char.end) fail(cursor.at, "expected the end of the line after ...");
		}

		// Read the `%` directives and the `---` marker that may start a document.
		const handles = readDirectives(cursor);
		const hasStartMarker = cursor.column === 0 && cursor.isTripleMark(char.minus);
		if (!hasStartMarker && handles !== undefined) fail(cursor.at, "expected --- after the lines that begin with %");
		if (!hasStartMarker && cursor.code === char.end) break;
		if (hasStartMarker) {
			cursor.at += 3;
			cursor.isFresh = false;
		}

		documents.push(new BlockReader(cursor, new Values(options, cursor), handles ?? noHandles).document());
	}

	return documents;
}

/**
 * Reads one document in block style, where indentation defines lists and maps. In all methods, `indent` is the column
 * of the enclosing list or map, or -1 if there is none. A value's properties are its anchor (`&name`) and its tag
 * (`!type`).
 */
class BlockReader {
	readonly #cursor: Cursor;
	readonly #values: Values;
	readonly #handles: ReadonlyMap<string, string>;
	readonly #flow: FlowReader;
	/** Whether the last value was written as an alias. */
	#isAlias = false;

	constructor(cursor: Cursor, values: Values, handles: ReadonlyMap<string, string>) {
		this.#cursor = cursor;
		this.#values = values;
		this.#handles = handles;
		this.#flow = new FlowReader(cursor, values, handles);
	}

	document(): YamlValue {
		const value = this.#readValue(-1, listMustBeIndented, undefined);
		this.#cursor.skip();
		return this.#cursor.isDocumentEnd ? value : this.#failHere();
	}

	/**
	 * Reads a value. `allowsUnindentedList` allows a list to start in the same column as the enclosing map.
	 * `earlierProperties` holds the value's properties from earlier lines.
	 */
	#readValue(indent: number, mayBeLevel: boolean, before: Properties | undefined): YamlValue {
		const cursor = this.#cursor;
		cursor.skip();
		this.#isAlias = false;

		const { at, column, isFresh } = cursor;
		const isItem = cursor.isMark(char.minus);
		// If the next token is not indented enough, it belongs to an enclosing list or map, and this value is empty.
		const isOutside = column < indent || (column === indent && !(isItem && mayBeLevel));
		if (isOutside || cursor.isDocumentEnd) return this.#values.scalar("", true, before, at);

		if (isItem)
			return isFresh
				? this.#readList(before)
				: cursor.fail(at, "block sequence entries are not allowed in this context");
		if (isFresh && (cursor.isMark(char.question) || cursor.isMark(char.colon)))
			return this.#readMap(column, undefined, before);

		const own = startsProperties(cursor) ? readProperties(cursor, this.#handles) : undefined;
		const { code } = cursor;
		// If the properties are alone on their line, the value follows on a later line.
		if (own !== undefined && (isLineEnd(code) || code === char.hash || code === char.end))
			return this.#readValue(indent, mayBeLevel, this.#mergeProperties(before, own));
		if (code === char.pipe || code === char.greater)
			return this.#values.scalar(readBlock(cursor, indent), false, this.#mergeProperties(before, own), at);
		return this.#readInline({ indent, column, isFresh, at, before, own });
	}

	/**
	 * Reads a value that starts on the current line. If a colon follows on the same line, the value becomes the first key
	 * of a map.
	 */
	#readInline(start: ValueStart): YamlValue {
		const cursor = this.#cursor;
		const { at, before, own, isFresh } = start;
		const { lineStart, code } = cursor;
		cursor.isFresh = false;

		const isText = code !== char.openList && code !== char.openMap && code !== char.asterisk;
		const isPlain = isText && code !== char.doubleQuote && code !== char.singleQuote;
		let text: string | undefined;
		let value: YamlValue = null;
		if (isPlain) text = this.#readPlain(start.indent);
		else if (isText) text = readQuoted(cursor);
		else value = this.#readAliasOrFlow(own ?? before);

		cursor.skipBlanks();
		if (!cursor.isMark(char.colon))
			return text === undefined ? value : this.#values.scalar(text, isPlain, this.#mergeProperties(before, own), at);

		// A colon follows, so the value is a key. That requires a place where a map can start, and a short key on one line.
		if (!isFresh || cursor.lineStart !== lineStart || cursor.at - at > keyLengthMax)
			cursor.fail(cursor.at, "mapping values are not allowed in this context");
		return this.#readMap(start.column, this.#createKey(text, isPlain, own, value, at), before);
	}

	#readPlain(indent: number): string {
		const cursor = this.#cursor;
		if (cursor.isMark(char.colon)) return "";
		return startsPlain(cursor) ? readPlain(cursor, indent) : this.#failHere();
	}

	/** Reads an alias, or a list or map in brackets. */
	#readAliasOrFlow(properties: Properties | undefined): YamlValue {
		const cursor = this.#cursor;
		if (cursor.code !== char.asterisk) return this.#flow.collection(properties);
		const { at } = cursor;
		this.#isAlias = true;
		return this.#values.alias(readName(cursor), at);
	}

	#createKey(
		text: string | undefined,
		isPlain: boolean,
		own: Properties | undefined,
		value: YamlValue,
		at: number,
	): Key {
		if (text === undefined) return { value, text, isMerge: false, at };
		const isMerge = isPlain && text === mergeKey && own?.tag === undefined;
		return { value: this.#values.scalar(text, isPlain, own, at), text, isMerge, at };
	}

	#readList(properties: Properties | undefined): YamlValue[] {
		const cursor = this.#cursor;
		const { column, at } = cursor;
		const opened = this.#values.open(properties, at);

		const items: YamlValue[] = [];
		do {
			cursor.at++;
			cursor.isFresh = true;
			items.push(this.#readValue(column, listMustBeIndented, undefined));
			cursor.skip();
		} while (cursor.column === column && cursor.isMark(char.minus));

		this.#isAlias = false;
		return this.#values.close(items, properties, opened);
	}

	/** Reads the map in this column. If its first key has already been read, the cursor is at that key's colon. */
	#readMap(column: number, first: Key | undefined, properties: Properties | undefined): YamlMap {
		const cursor = this.#cursor;
		const opened = this.#values.open(properties, cursor.at);
		const entries = new MapEntries(this.#values.rules, cursor.fail);

		let key = first;
		do {
			this.#readEntry(entries, column, key);
			key = undefined;
			cursor.skip();
		} while (cursor.column === column && !cursor.isDocumentEnd);

		this.#isAlias = false;
		return this.#values.close(entries.finish(), properties, opened);
	}

	#readEntry(entries: MapEntries, column: number, first: Key | undefined): void {
		const cursor = this.#cursor;
		let key = first;
		let hasValue = true;

		// An explicit key starts with `?`. Its value, if it has one, follows after a colon on a later line.
		if (key === undefined && cursor.isMark(char.question)) {
			const { at } = cursor;
			cursor.at++;
			cursor.isFresh = true;
			const value = this.#readValue(column, listMayBeUnindented, undefined);
			const isScalar = (typeof value !== "object" || value === null) && !this.#isAlias;
			key = { value, text: isScalar ? String(value ?? "") : undefined, isMerge: false, at };
			cursor.skip();
			hasValue = cursor.column === column && cursor.isMark(char.colon);
		}
		key ??= this.#readImplicitKey();

		this.#isAlias = false;
		if (hasValue) cursor.at++;
		entries.add(key, hasValue ? this.#readValue(column, listMayBeUnindented, undefined) : null, this.#isAlias);
	}

	/** Reads a key that is on the same line as its colon, and moves to the colon. */
	#readImplicitKey(): Key {
		const cursor = this.#cursor;
		const { at, lineStart } = cursor;
		if (cursor.isMark(char.colon)) return { value: null, text: "", isMerge: false, at };
		cursor.isFresh = false;
		const own = startsProperties(cursor) ? readProperties(cursor, this.#handles) : undefined;
		const { code } = cursor;

		let key: Key;
		if (code === char.doubleQuote || code === char.singleQuote)
			key = this.#createKey(readQuoted(cursor), false, own, null, at);
		else if (code === char.openList || code === char.openMap || code === char.asterisk)
			key = this.#createKey(undefined, false, own, this.#readAliasOrFlow(own), at);
		else if (cursor.isMark(char.colon) || startsPlain(cursor))
			key = this.#createKey(readLine(cursor), true, own, null, at);
		else return this.#failHere();

		cursor.skipBlanks();
		const isKey = cursor.isMark(char.colon) && cursor.lineStart === lineStart && cursor.at - at <= keyLengthMax;
		return isKey ? key : cursor.fail(at, "could not find expected ':'");
	}

	/** Combines properties that are spread over several lines. */
	#mergeProperties(before: Properties | undefined, own: Properties | undefined): Properties | undefined {
		if (before === undefined || own === undefined) return own ?? before;
		const hasDuplicate = Object.keys(own).some((kind) => Object.hasOwn(before, kind));
		return hasDuplicate
			? this.#cursor.fail(this.#cursor.at, "a value cannot have two anchors or tags")
			: { ...before, ...own };
	}

	/** Throws an error for a character that cannot continue the document. */
	#failHere(): never {
		const { text, at, fail, code } = this.#cursor;
		const isStart = startsPlain(this.#cursor) || code === char.doubleQuote || code === char.singleQuote;
		if (isStart || code === char.minus) return fail(at, "did not find expected key; check the indentation");
		return fail(at, `found character that cannot start any token: ${text.charAt(at)}`);
	}
}

/**
 * The start of a value. `lineProperties` are its properties on the same line, and `earlierProperties` those on earlier
 * lines.
 */
interface ValueStart {
	readonly indent: number;
	readonly column: number;
	readonly isFresh: boolean;
	readonly at: number;
	readonly before: Properties | undefined;
	readonly own: Properties | undefined;
}
