import { copy } from "./copy.tsx";
import { CloseButton, Dialog, showDialog } from "./dialog.tsx";

/** Shows a text that can be copied, such as a definition. */
export function showText(title: string, text: string): void {
	showDialog(
		<Dialog title={title} isWide>
			<pre>{text}</pre>
			<p class="actions">
				<button type="button" onClick={() => void copy(text)}>
					Copy
				</button>
				<CloseButton>Close</CloseButton>
			</p>
		</Dialog>,
	);
}

/** A button that shows an object's definition as JSON in a dialog. */
export function JsonButton({
	name,
	value,
	isSmall,
}: {
	readonly name: string;
	readonly value: object;
	readonly isSmall?: boolean;
}) {
	return (
		<button
			type="button"
			class={isSmall ? "plain small" : "plain"}
			onClick={() => showText(`Definition of ${name}`, JSON.stringify(value, undefined, 2))}
		>
			JSON
		</button>
	);
}
