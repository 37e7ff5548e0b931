/** A control on the page that has its own shortcut. */
export interface PageAction {
	/** The shortcut as it is displayed: `e`, `Ctrl S`. */
	readonly keys: string;
	readonly label: string;
	readonly control: HTMLElement;
}

/** Returns the page's main actions, which are the controls that have a shortcut. */
export function pageActions(): readonly PageAction[] {
	const controls = document.querySelectorAll<HTMLElement>("main [aria-keyshortcuts]:not(:disabled)");
	const actions = [...controls].map((control) => ({
		keys: (control.getAttribute("aria-keyshortcuts") ?? "").replace("Control+", "Ctrl "),
		label: control.getAttribute("aria-label") ?? control.textContent.trim(),
		control,
	}));

	// Several rows may have the same shortcut, so keep only the first of each.
	return actions.filter(({ keys }, at) => actions.findIndex((other) => other.keys === keys) === at);
}
