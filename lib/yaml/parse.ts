import { readBlock } from "./block-scalar.ts";
import { char, isLineEnd } from "./characters.ts";
import { Cursor } from "./cursor.ts";
import type { Fail } from "./error.ts";
import { FlowReader } from "./flow.ts";
import { type Key, MapEntries, mergeKey } from "./map-entries.ts";
import { isAtPlainScalar, readLine, readPlain } from "./plain-scalar.ts";
import { isAtProperties, readDirectives, readName, readProperties } from "./properties.ts";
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
		while (cursor.column === 0 && cursor.isAtDocumentMarker(char.point)) {
			cursor.at += 3;
			cursor.mayStartBlock = false;
			cursor.skip();
			if (!cursor.mayStartBlock && cursor.code !== char.end) fail(cursor.at, "expected the end of the line after ...");
		}

		// Read the `%` directives and the `---` marker that may start a document.
		const handles = readDirectives(cursor);
		const hasStartMarker = cursor.column === 0 && cursor.isAtDocumentMarker(char.minus);
		if (!hasStartMarker && handles !== undefined) fail(cursor.at, "expected --- after the lines that begin with %");
		if (!hasStartMarker && cursor.code === char.end) break;
		if (hasStartMarker) {
			cursor.at += 3;
			cursor.mayStartBlock = false;
		}

		documents.push(new BlockReader(cursor, new Values(options, cursor), handles ?? noHandles).readDocument());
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

	readDocument(): YamlValue {
		const value = this.#readValue(-1, listMustBeIndented, undefined);
		this.#cursor.skip();
		return this.#cursor.isDocumentEnd ? value : this.#failHere();
	}

	/**
	 * Reads a value. `allowsUnindentedList` allows a list to start in the same column as the enclosing map.
	 * `earlierProperties` holds the value's properties from earlier lines.
	 */
	#readValue(indent: number, allowsUnindentedList: boolean, earlierProperties: Properties | undefined): YamlValue {
		const cursor = this.#cursor;
		cursor.skip();
		this.#isAlias = false;

		const { at, column, mayStartBlock } = cursor;
		const isListItem = cursor.isAtIndicator(char.minus);
		// If the next token is not indented enough, it belongs to an enclosing list or map, and this value is empty.
		const belongsToParent = column < indent || (column === indent && !(isListItem && allowsUnindentedList));
		if (belongsToParent || cursor.isDocumentEnd) return this.#values.scalar("", true, earlierProperties, at);

		if (isListItem)
			return mayStartBlock
				? this.#readList(earlierProperties)
				: cursor.fail(at, "block sequence entries are not allowed in this context");
		if (mayStartBlock && (cursor.isAtIndicator(char.question) || cursor.isAtIndicator(char.colon)))
			return this.#readMap(column, undefined, earlierProperties);

		const lineProperties = isAtProperties(cursor) ? readProperties(cursor, this.#handles) : undefined;
		const { code } = cursor;
		// If the properties are alone on their line, the value follows on a later line.
		if (lineProperties !== undefined && (isLineEnd(code) || code === char.hash || code === char.end))
			return this.#readValue(indent, allowsUnindentedList, this.#mergeProperties(earlierProperties, lineProperties));
		if (code === char.pipe || code === char.greater)
			return this.#values.scalar(
				readBlock(cursor, indent),
				false,
				this.#mergeProperties(earlierProperties, lineProperties),
				at,
			);
		return this.#readInline({ indent, column, mayStartBlock, at, earlierProperties, lineProperties });
	}

	/**
	 * Reads a value that starts on the current line. If a colon follows on the same line, the value becomes the first key
	 * of a map.
	 */
	#readInline(start: ValueStart): YamlValue {
		const cursor = this.#cursor;
		const { at, earlierProperties, lineProperties, mayStartBlock } = start;
		const { lineStart, code } = cursor;
		cursor.mayStartBlock = false;

		const isScalar = code !== char.openList && code !== char.openMap && code !== char.asterisk;
		const isPlain = isScalar && code !== char.doubleQuote && code !== char.singleQuote;
		let text: string | undefined;
		let value: YamlValue = null;
		if (isPlain) text = this.#readPlain(start.indent);
		else if (isScalar) text = readQuoted(cursor);
		else value = this.#readAliasOrFlow(lineProperties ?? earlierProperties);

		cursor.skipBlanks();
		if (!cursor.isAtIndicator(char.colon))
			return text === undefined
				? value
				: this.#values.scalar(text, isPlain, this.#mergeProperties(earlierProperties, lineProperties), at);

		// A colon follows, so the value is a key. That requires a place where a map can start, and a short key on one line.
		if (!mayStartBlock || cursor.lineStart !== lineStart || cursor.at - at > keyLengthMax)
			cursor.fail(cursor.at, "mapping values are not allowed in this context");
		return this.#readMap(start.column, this.#createKey(text, isPlain, lineProperties, value, at), earlierProperties);
	}

	#readPlain(indent: number): string {
		const cursor = this.#cursor;
		if (cursor.isAtIndicator(char.colon)) return "";
		return isAtPlainScalar(cursor) ? readPlain(cursor, indent) : this.#failHere();
	}

	/** Reads an alias, or a list or map in brackets. */
	#readAliasOrFlow(properties: Properties | undefined): YamlValue {
		const cursor = this.#cursor;
		if (cursor.code !== char.asterisk) return this.#flow.readCollection(properties);
		const { at } = cursor;
		this.#isAlias = true;
		return this.#values.alias(readName(cursor), at);
	}

	#createKey(
		text: string | undefined,
		isPlain: boolean,
		lineProperties: Properties | undefined,
		value: YamlValue,
		at: number,
	): Key {
		if (text === undefined) return { value, text, isMerge: false, at };
		const isMerge = isPlain && text === mergeKey && lineProperties?.tag === undefined;
		return { value: this.#values.scalar(text, isPlain, lineProperties, at), text, isMerge, at };
	}

	#readList(properties: Properties | undefined): YamlValue[] {
		const cursor = this.#cursor;
		const { column, at } = cursor;
		const opened = this.#values.open(properties, at);

		const items: YamlValue[] = [];
		do {
			cursor.at++;
			cursor.mayStartBlock = true;
			items.push(this.#readValue(column, listMustBeIndented, undefined));
			cursor.skip();
		} while (cursor.column === column && cursor.isAtIndicator(char.minus));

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
		if (key === undefined && cursor.isAtIndicator(char.question)) {
			const { at } = cursor;
			cursor.at++;
			cursor.mayStartBlock = true;
			const value = this.#readValue(column, listMayBeUnindented, undefined);
			const isScalar = (typeof value !== "object" || value === null) && !this.#isAlias;
			key = { value, text: isScalar ? String(value ?? "") : undefined, isMerge: false, at };
			cursor.skip();
			hasValue = cursor.column === column && cursor.isAtIndicator(char.colon);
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
		if (cursor.isAtIndicator(char.colon)) return { value: null, text: "", isMerge: false, at };
		cursor.mayStartBlock = false;
		const lineProperties = isAtProperties(cursor) ? readProperties(cursor, this.#handles) : undefined;
		const { code } = cursor;

		let key: Key;
		if (code === char.doubleQuote || code === char.singleQuote)
			key = this.#createKey(readQuoted(cursor), false, lineProperties, null, at);
		else if (code === char.openList || code === char.openMap || code === char.asterisk)
			key = this.#createKey(undefined, false, lineProperties, this.#readAliasOrFlow(lineProperties), at);
		else if (cursor.isAtIndicator(char.colon) || isAtPlainScalar(cursor))
			key = this.#createKey(readLine(cursor), true, lineProperties, null, at);
		else return this.#failHere();

		cursor.skipBlanks();
		const isKey = cursor.isAtIndicator(char.colon) && cursor.lineStart === lineStart && cursor.at - at <= keyLengthMax;
		return isKey ? key : cursor.fail(at, "could not find expected ':'");
	}

	/** Combines properties that are spread over several lines. */
	#mergeProperties(
		earlierProperties: Properties | undefined,
		lineProperties: Properties | undefined,
	): Properties | undefined {
		if (earlierProperties === undefined || lineProperties === undefined) return lineProperties ?? earlierProperties;
		const hasDuplicate = Object.keys(lineProperties).some((kind) => Object.hasOwn(earlierProperties, kind));
		return hasDuplicate
			? this.#cursor.fail(this.#cursor.at, "a value cannot have two anchors or tags")
			: { ...earlierProperties, ...lineProperties };
	}

	/** Throws an error for a character that cannot continue the document. */
	#failHere(): never {
		const { text, at, fail, code } = this.#cursor;
		const startsScalar = isAtPlainScalar(this.#cursor) || code === char.doubleQuote || code === char.singleQuote;
		if (startsScalar || code === char.minus) return fail(at, "did not find expected key; check the indentation");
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
	readonly mayStartBlock: boolean;
	readonly at: number;
	readonly earlierProperties: Properties | undefined;
	readonly lineProperties: Properties | undefined;
}
