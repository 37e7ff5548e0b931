import { char } from "./characters.ts";
import type { Cursor } from "./cursor.ts";
import { type Key, MapEntries, mergeKey } from "./map-entries.ts";
import { isAtPlainScalar, readPlain } from "./plain-scalar.ts";
import { isAtProperties, readName, readProperties } from "./properties.ts";
import { readQuoted } from "./quoted-scalar.ts";
import type { Properties, Values, YamlMap, YamlValue } from "./values.ts";

/** Reads the flow collections (lists and maps in brackets) of one document. */
export class FlowReader {
	readonly #cursor: Cursor;
	readonly #values: Values;
	/** Maps the tag handles from `%TAG` directives, such as `!e!`, to their prefixes. */
	readonly #handles: ReadonlyMap<string, string>;
	/** Whether the last value was written as an alias. */
	#isAlias = false;

	constructor(cursor: Cursor, values: Values, handles: ReadonlyMap<string, string>) {
		this.#cursor = cursor;
		this.#values = values;
		this.#handles = handles;
	}

	/** Reads the list or map that begins at the cursor. `properties` are its anchor and tag. */
	readCollection(properties: Properties | undefined): YamlValue {
		const cursor = this.#cursor;
		const { at: start, isInFlow } = cursor;
		const opened = this.#values.open(properties, start);

		cursor.isInFlow = true;
		const value = cursor.code === char.openList ? this.#readList(start) : this.#readMap(start);
		cursor.isInFlow = isInFlow;
		this.#isAlias = false;

		return this.#values.close(value, properties, opened);
	}

	#readList(start: number): YamlValue[] {
		const cursor = this.#cursor;
		const items: YamlValue[] = [];
		while (this.#advanceToNextItem(start, char.closeList, items.length === 0)) {
			// An item is normally a single value. It can also be a map with one entry, written as `key: value` or `? key`.
			const { at, lineStart } = cursor;
			const hasExplicitKey = cursor.isAtIndicator(char.question);
			const item = hasExplicitKey ? undefined : this.#readValue();
			if (!hasExplicitKey) cursor.skip();
			if (!hasExplicitKey && cursor.code !== char.colon) {
				items.push(item as YamlValue);
				continue;
			}

			// Without `?`, a key must be on the same line as its colon.
			if (!hasExplicitKey && cursor.lineStart !== lineStart) cursor.fail(at, "did not find expected ',' or ']'");
			const entries = new MapEntries(this.#values.rules, cursor.fail);
			this.#readEntry(
				entries,
				hasExplicitKey ? this.#readKey() : { value: item as YamlValue, text: undefined, isMerge: false, at },
			);
			items.push(entries.finish());
		}

		return items;
	}

	#readMap(start: number): YamlMap {
		const entries = new MapEntries(this.#values.rules, this.#cursor.fail);
		let isFirst = true;
		while (this.#advanceToNextItem(start, char.closeMap, isFirst)) {
			this.#readEntry(entries, this.#readKey());
			isFirst = false;
		}
		return entries.finish();
	}

	/**
	 * Moves to the next item and returns true, or moves past the closing bracket and returns false. `start` is the
	 * position of the opening bracket, and `close` the character code of the closing one.
	 */
	#advanceToNextItem(start: number, close: number, isFirst: boolean): boolean {
		const cursor = this.#cursor;
		const bracket = String.fromCharCode(close);
		// Skip the opening bracket.
		if (isFirst) cursor.at++;
		cursor.skip();

		if (!isFirst && cursor.code === char.comma) {
			cursor.at++;
			cursor.skip();
		} else if (!isFirst && cursor.code !== close && !cursor.isDocumentEnd)
			cursor.fail(cursor.at, `did not find expected ',' or '${bracket}'`);

		if (cursor.isDocumentEnd) cursor.fail(start, `did not find the '${bracket}' that closes this bracket`);
		if (cursor.code !== close) return true;
		cursor.at++;
		return false;
	}

	/** Reads the value after a key, if there is one, and adds both to a map. */
	#readEntry(entries: MapEntries, key: Key): void {
		const cursor = this.#cursor;
		cursor.skip();
		this.#isAlias = false;
		const value = cursor.code === char.colon ? this.#readValueAfterColon() : null;
		entries.add(key, value, this.#isAlias);
	}

	#readValueAfterColon(): YamlValue {
		const cursor = this.#cursor;
		cursor.at++;
		cursor.skip();
		return this.#isItemEnd() ? null : this.#readValue();
	}

	#isItemEnd(): boolean {
		const { code } = this.#cursor;
		return code === char.comma || code === char.closeMap || code === char.closeList;
	}

	#readKey(): Key {
		const cursor = this.#cursor;
		const isExplicitKey = cursor.isAtIndicator(char.question);

		if (isExplicitKey) {
			cursor.at++;
			cursor.skip();
		}

		const { code, at } = cursor;
		if (isExplicitKey && this.#isItemEnd()) return { value: null, text: "", isMerge: false, at };
		const isPlain = isAtPlainScalar(cursor);
		if (!isPlain && code !== char.doubleQuote && code !== char.singleQuote)
			return { value: this.#readValue(), text: undefined, isMerge: false, at };

		const text = isPlain ? readPlain(cursor, -1) : readQuoted(cursor);
		const value = this.#values.scalar(text, isPlain, undefined, at);
		return { value, text, isMerge: isPlain && text === mergeKey, at };
	}

	/** Reads a value. The value is null if it consists only of an anchor or a tag, or if a colon comes first. */
	#readValue(): YamlValue {
		const cursor = this.#cursor;
		const properties = isAtProperties(cursor) ? readProperties(cursor, this.#handles) : undefined;
		if (properties !== undefined) cursor.skip();

		const { code, at } = cursor;
		this.#isAlias = code === char.asterisk;
		switch (code) {
			case char.openList:
			case char.openMap:
				return this.readCollection(properties);
			case char.asterisk:
				return this.#values.alias(readName(cursor), at);
			case char.doubleQuote:
			case char.singleQuote: {
				const isPlain = false;
				return this.#values.scalar(readQuoted(cursor), isPlain, properties, at);
			}
		}

		// What remains is a plain (unquoted) scalar, which may be empty. -1 means that no indentation is required.
		const isPlain = true;
		if (isAtPlainScalar(cursor)) return this.#values.scalar(readPlain(cursor, -1), isPlain, properties, at);
		if (properties === undefined && code !== char.colon && !cursor.isDocumentEnd)
			cursor.fail(at, "did not find expected node content");
		return this.#values.scalar("", isPlain, properties, at);
	}
}
