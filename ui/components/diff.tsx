import { type ChangedLine, changedLines } from "./changed-lines.ts";

const linePrefixes: Readonly<Record<ChangedLine["kind"], string>> = {
	same: "  ",
	added: "+ ",
	removed: "- ",
	gap: "…",
};

/** Shows the changed lines of a text. */
export function Diff({ before, after }: { readonly before: string; readonly after: string }) {
	const lines = changedLines(before, after);
	if (lines.length === 0) return <p class="quiet">The value is unchanged.</p>;

	return (
		<figure aria-label="Changed lines">
			<pre class="diff">
				{lines.map(({ kind, text }, index) => (
					<span key={index} class={kind}>
						{linePrefixes[kind]}
						{text}
						{"\n"}
					</span>
				))}
			</pre>
		</figure>
	);
}
