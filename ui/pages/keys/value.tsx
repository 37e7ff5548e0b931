import type { ComponentChildren } from "preact";
import { detectLanguage, type Language, tokenize } from "./editor/tokens.ts";
import { decodeUtf8, hexDump } from "./text.ts";

/** Longer texts get neither syntax highlighting nor line numbers. */
const highlightLengthMax = 100_000;

/** Shows a value, read-only. */
export function Value({ name, bytes }: { readonly name: string; readonly bytes: Uint8Array }) {
	const text = decodeUtf8(bytes);
	if (bytes.length === 0) return <p class="empty">The value is empty.</p>;

	if (text === undefined) {
		return (
			<>
				<p class="notice">This value is not text (UTF-8). It has {bytes.length.toLocaleString()} bytes.</p>
				<pre class="value">{hexDump(bytes)}</pre>
			</>
		);
	}

	if (text.length > highlightLengthMax) return <pre class="value">{text}</pre>;

	const language = detectLanguage(name, text);
	return (
		<pre class="value lines">
			{text.split(/(?<=\n)/).map((line, index) => (
				<code key={index}>{highlight(line, language)}</code>
			))}
		</pre>
	);
}

/** Splits a line into plain text and `<span>` elements whose classes colour the tokens. */
function highlight(line: string, language: Language): ComponentChildren {
	const parts: ComponentChildren[] = [];
	let position = 0;
	for (const { from, to, kind } of tokenize(line, language)) {
		parts.push(line.slice(position, from), <span class={kind}>{line.slice(from, to)}</span>);
		position = to;
	}
	return [...parts, line.slice(position)];
}
