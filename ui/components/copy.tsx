import { Icon } from "./icon.tsx";
import { notify } from "./notices.tsx";

interface CopyProps {
	readonly text: string;
	/** The name for screen readers: `Copy the address`. */
	readonly label: string;
}

export function CopyButton({ text, label }: CopyProps) {
	return (
		<button type="button" class="plain small square" aria-label={label} title={label} onClick={() => void copy(text)}>
			<Icon name="copy" />
		</button>
	);
}

/** Shows a shell command with a copy button. */
export function Command({ text }: { readonly text: string }) {
	return (
		<span class="command">
			<code>{text}</code>
			<CopyButton text={text} label="Copy the command" />
		</span>
	);
}

/** A button that copies data as JSON, such as the selected rows of a list. `value` is called when the user clicks. */
export function CopyJson({ value }: { readonly value: () => unknown }) {
	return (
		<button type="button" onClick={() => void copy(JSON.stringify(value(), undefined, 2))}>
			Copy as JSON
		</button>
	);
}

/** Copies a text to the clipboard and shows a notice. */
export async function copy(text: string): Promise<void> {
	try {
		await navigator.clipboard.writeText(text);
	} catch {
		// The Clipboard API is available only over HTTPS and on localhost. Elsewhere, fall back to copying a selection.
		if (!copyViaSelection(text)) return notify("The browser does not allow copying. Select the text and press Ctrl C.");
	}
	notify("Copied.");
}

function copyViaSelection(text: string): boolean {
	const { activeElement } = document;
	const field = document.createElement("textarea");
	field.value = text;
	field.className = "hidden";

	// While a modal dialog is open, elements outside it cannot have the focus, so the field must go inside the dialog.
	(activeElement?.closest("dialog") ?? document.body).append(field);
	field.select();
	const isCopied = document.execCommand("copy");

	field.remove();
	if (activeElement instanceof HTMLElement) activeElement.focus();
	return isCopied;
}
