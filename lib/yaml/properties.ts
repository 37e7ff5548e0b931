import { char, isBlank, isFlowIndicator, isSeparator } from "./characters.ts";
import type { Cursor } from "./cursor.ts";
import { endsKey } from "./plain-scalar.ts";
import type { Properties } from "./values.ts";

/** The prefix of YAML's built-in types, which `!!` stands for. */
const builtInTagPrefix = "tag:yaml.org,2002:";

/** Returns whether node properties such as `&name` and `!!int` start at the cursor. */
export function isAtProperties({ code }: Cursor): boolean {
	return code === char.ampersand || code === char.exclamation;
}

/**
 * Reads the anchor and the tag (YAML's "node properties") that precede a value on the current line, and the blanks
 * after them. `handles` maps the tag abbreviations that `%TAG` directives have defined, such as `!e!`, to their
 * prefixes.
 */
export function readProperties(cursor: Cursor, handles: ReadonlyMap<string, string>): Properties {
	let anchor: string | undefined;
	let tag: string | undefined;

	while (isAtProperties(cursor)) {
		const { at } = cursor;
		if (cursor.code === char.ampersand) {
			if (anchor !== undefined) cursor.fail(at, "a value cannot have two anchors");
			anchor = readName(cursor);
		} else {
			if (tag !== undefined) cursor.fail(at, "a value cannot have two tags");
			tag = readTag(cursor, handles);
		}
		cursor.skipBlanks();
	}

	return { ...(anchor === undefined ? {} : { anchor }), ...(tag === undefined ? {} : { tag }) };
}

/** Reads the name of an anchor or alias, after its `&` or `*`. */
export function readName(cursor: Cursor): string {
	const { text, at: start } = cursor;
	cursor.at++;
	while (!isSeparator(cursor.code) && !isFlowIndicator(cursor.code) && !endsKey(cursor)) cursor.at++;
	const name = text.slice(start + 1, cursor.at);
	return name === "" ? cursor.fail(start, `expected a name after ${text.charAt(start)}`) : name;
}

/**
 * Reads a tag, which is either written in full (`!<tag:example.com,2000:app>`) or consists of a handle and a suffix
 * (`!local`, `!!int`, `!e!app`). The handle is replaced by the prefix that it stands for.
 */
function readTag(cursor: Cursor, handles: ReadonlyMap<string, string>): string {
	const { text, at: start } = cursor;
	const isVerbatim = text.charCodeAt(start + 1) === 60; // 60 is `<`, as in `!<tag:...>`.
	while (!isSeparator(cursor.code) && (isVerbatim || !isFlowIndicator(cursor.code))) cursor.at++;
	const written = text.slice(start, cursor.at);

	if (isVerbatim) {
		if (!written.endsWith(">")) cursor.fail(start, "the tag is missing its closing >");
		return stripBuiltInPrefix(written.slice(2, -1));
	}

	// The handle ends with the second `!`. Without one, the handle is just `!`.
	const handleEnd = written.indexOf("!", 1) + 1;
	const handle = written.slice(0, handleEnd || 1);
	const localPrefix = handle === "!" ? "!" : undefined;
	const defaultPrefix = handle === "!!" ? builtInTagPrefix : localPrefix;

	const prefix = handles.get(handle) ?? defaultPrefix;
	if (prefix === undefined) return cursor.fail(start, `unknown tag handle ${handle}; define it with %TAG`);
	return stripBuiltInPrefix(written === "!" ? "!" : prefix + written.slice(handle.length));
}

function stripBuiltInPrefix(tag: string): string {
	return tag.startsWith(builtInTagPrefix) ? tag.slice(builtInTagPrefix.length) : tag;
}

/**
 * Reads the directives (lines that begin with `%`) before a document. Returns the `%TAG` prefixes by handle, or
 * undefined if there are no directives. Other directives are ignored.
 */
export function readDirectives(cursor: Cursor): ReadonlyMap<string, string> | undefined {
	let handles: Map<string, string> | undefined;
	while (cursor.code === char.percent && cursor.column === 0) {
		const start = cursor.at;
		// Move to the end of the line, which is the first separator that is not a blank.
		while (!isSeparator(cursor.code) || isBlank(cursor.code)) cursor.at++;
		const [name, handle = "", prefix = ""] = cursor.text.slice(start, cursor.at).split(/[ \t]+/, 3);
		handles ??= new Map();
		if (name === "%TAG") handles.set(handle, prefix);
		cursor.skip();
	}
	return handles;
}
