import { signal } from "@preact/signals";
import { CloseButton, Dialog, showDialog } from "../components/dialog.tsx";
import { linkTo, navigate } from "../router.ts";
import { sections } from "../sections.ts";
import { type PageAction, pageActions } from "./page-actions.ts";
import { openSearch } from "./search.tsx";

/** The time within which the second key of a shortcut such as `g s` must be pressed. */
const secondKeyMs = 1_500;

const storageKey = "disco-shortcuts";

/**
 * Whether single-character shortcuts are enabled. People who control the browser by voice can turn them off (WCAG
 * 2.1.4).
 */
const singleKeysEnabled = signal(localStorage.getItem(storageKey) !== "off");

/** Installs the keyboard shortcuts. They have no effect while a field or a dialog has the focus. */
export function installShortcuts(): void {
	let sequenceDeadlineMs = 0;
	document.addEventListener("keydown", (event) => {
		if ((event.ctrlKey || event.metaKey) && event.key === "k") {
			event.preventDefault();
			openSearch();
		}

		if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || isTyping(event)) return;
		if (event.key.length === 1 && !singleKeysEnabled.value) return;

		// Pressing `g` starts a two-key shortcut, whose second key selects a section.
		const isAfterG = event.timeStamp < sequenceDeadlineMs;
		sequenceDeadlineMs = event.key === "g" ? event.timeStamp + secondKeyMs : 0;
		if (runShortcut(event.key, isAfterG)) event.preventDefault();
	});
}

/** Runs the shortcut for a key. Returns whether the key was handled. */
function runShortcut(key: string, isAfterG: boolean): boolean {
	const section = isAfterG ? sections.find((each) => each.key === key) : undefined;
	if (section !== undefined) navigate(linkTo(section.path));
	else if (key === "/") document.querySelector<HTMLInputElement>("main input[type=search]")?.focus();
	else if (key === "?") openShortcuts();
	else if (key === "j" || key === "ArrowDown") return moveFocus(1);
	else if (key === "k" || key === "ArrowUp") return moveFocus(-1);
	else if (key === "x") return selectRow();
	else return clickShortcut(key);
	return true;
}

/**
 * Clicks the control whose `aria-keyshortcuts` is `key`. If several rows have such a control, picks the focused one, or
 * else the first one after the focus.
 */
function clickShortcut(key: string): boolean {
	const controls = [...document.querySelectorAll<HTMLElement>(`[aria-keyshortcuts=${CSS.escape(key)}]:not(:disabled)`)];
	const { activeElement: current } = document;
	const isAtOrAfterFocus = (control: HTMLElement) =>
		control === current ||
		(current !== null && (current.compareDocumentPosition(control) & Node.DOCUMENT_POSITION_FOLLOWING) !== 0);

	const control = controls.find(isAtOrAfterFocus) ?? controls[0];
	control?.click();
	return control !== undefined;
}

/** Toggles the selection of the focused row. Returns false if there is no such row, or it cannot be selected. */
function selectRow(): boolean {
	const checkbox = document.activeElement?.closest("tr")?.querySelector<HTMLElement>("input[type=checkbox]");
	checkbox?.click();
	return checkbox !== null && checkbox !== undefined;
}

/**
 * Moves the focus to the link or button of the next row (`step` is 1) or the previous one (-1). Returns false if there
 * is no such row, so that the key scrolls the page instead.
 */
function moveFocus(step: number): boolean {
	const rows = [...document.querySelectorAll<HTMLElement>("[data-row]")];
	const current = rows.indexOf(document.activeElement as HTMLElement);
	if (current < 0 && step < 0) return false;
	const next = rows[current + step];
	next?.focus();
	return next !== undefined;
}

/**
 * Returns whether a field or a dialog has the focus. Uses the composed path, because the value editor's shadow root
 * hides the real target.
 */
function isTyping(event: KeyboardEvent): boolean {
	const [target] = event.composedPath();
	if (!(target instanceof HTMLElement)) return false;
	// The down arrow moves from the filter to the first row.
	if (event.key === "ArrowDown" && target.matches("main input[type=search]")) return false;
	return (
		target.isContentEditable || target.closest("input:not([type=checkbox]), select, textarea, dialog, pre") !== null
	);
}

export function openShortcuts(): void {
	showDialog(<ShortcutsDialog actions={pageActions()} />);
}

function ShortcutsDialog({ actions }: { readonly actions: readonly PageAction[] }) {
	const toggleSingleKeys = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }) => {
		singleKeysEnabled.value = currentTarget.checked;
		localStorage.setItem(storageKey, currentTarget.checked ? "on" : "off");
	};

	const shortcuts: readonly (readonly [string, string])[] = [
		...actions.map(({ keys, label }) => [keys, label] as const),
		["Ctrl K", "Search, or choose an action"],
		["/", "Filter the list"],
		["j or ↓, k or ↑", "Next row, previous row"],
		["Enter", "Open the row"],
		["x", "Select the row"],
		...sections.map(({ key, label }) => [`g ${key}`, label] as const),
		["?", "Show these shortcuts"],
	];

	return (
		<Dialog title="Keyboard shortcuts" isWide>
			<dl class="shortcuts">
				{shortcuts.map(([keys, effect]) => (
					<div key={keys}>
						<dt>
							<kbd>{keys}</kbd>
						</dt>
						<dd>{effect}</dd>
					</div>
				))}
			</dl>
			<label class="choice">
				<input type="checkbox" checked={singleKeysEnabled.value} onChange={toggleSingleKeys} />
				Enable single-key shortcuts
			</label>
			<p class="actions">
				<CloseButton>Close</CloseButton>
			</p>
		</Dialog>
	);
}
