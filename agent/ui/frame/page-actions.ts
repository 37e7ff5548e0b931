/** A control of the page with its own shortcut. */
export interface PageAction {
	/** As people write it: `e`, `Ctrl S`. */
	readonly keys: string;
	readonly label: string;
	readonly control: HTMLElement;
}

/** Returns the controls of the page that have a shortcut, which are its main actions. */
export function pageActions(): readonly PageAction[] {
	const controls = document.querySelectorAll<HTMLElement>("main [aria-keyshortcuts]:not(:disabled)");
	const actions = [...controls].map((control) => ({
		keys: (control.getAttribute("aria-keyshortcuts") ?? "").replace("Control+", "Ctrl "),
		label: control.getAttribute("aria-label") ?? control.textContent.trim(),
		control,
	}));
	// Rows may have the same shortcut.
	return actions.filter(({ keys }, at) => actions.findIndex((other) => other.keys === keys) === at);
}
