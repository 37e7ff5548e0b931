import type { ComponentChildren, TargetedKeyboardEvent, TargetedMouseEvent, TargetedToggleEvent } from "preact";
import { useId } from "preact/hooks";
import { Icon } from "./icon.tsx";

interface MenuProps {
	/** The text of the button that opens the menu. */
	readonly text: ComponentChildren;
	/** The name for screen readers, if the text alone is not clear: `Actions for web-3`. */
	readonly label?: string;
	/** The classes of the button. */
	readonly class?: string;
	/** Buttons and links. Each of them closes the menu. */
	readonly children: ComponentChildren;
}

/** A button that opens a list of actions. The browser closes the list on Escape or on a click elsewhere. */
export function Menu({ text, label, class: classes, children }: MenuProps) {
	const id = useId();

	return (
		<div>
			<button type="button" class={classes} popovertarget={id} aria-label={label} title={label}>
				{text}
				{typeof text === "string" && <Icon name="down" />}
			</button>
			<fieldset
				id={id}
				aria-label={label}
				class="choices"
				popover="auto"
				onBeforeToggle={positionMenu}
				onToggle={focusFirst}
				onKeyDown={moveFocus}
				onClick={closeAfterChoice}
			>
				{children}
			</fieldset>
		</div>
	);
}

const itemSelector = "a, button, input, select";

/**
 * Positions the menu next to its button, on the side with more space. The position is relative to the page, so that the
 * menu scrolls with it.
 */
function positionMenu({ currentTarget: menu }: TargetedToggleEvent<HTMLElement>): void {
	const button = menu.previousElementSibling?.getBoundingClientRect();
	if (button === undefined) return;

	const { clientWidth: width, clientHeight: height } = document.documentElement;
	const isInLeftHalf = button.left + button.right < width;
	const isInTopHalf = button.top + button.bottom < height;

	menu.style.left = isInLeftHalf ? `${button.left}px` : "auto";
	menu.style.right = isInLeftHalf ? "auto" : `${width - button.right}px`;
	menu.style.top = isInTopHalf ? `${button.bottom + scrollY + 4}px` : "auto";
	menu.style.bottom = isInTopHalf ? "auto" : `${height - button.top - scrollY + 4}px`;
}

function focusFirst({ currentTarget: menu, newState }: TargetedToggleEvent<HTMLElement>): void {
	if (newState === "open") menu.querySelector<HTMLElement>(itemSelector)?.focus();
}

/** Moves the focus between the menu's items with the arrow keys, wrapping around at both ends. */
function moveFocus(event: TargetedKeyboardEvent<HTMLElement>): void {
	const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
	// A drop-down list needs the arrow keys itself.
	if (step === undefined || event.target instanceof HTMLSelectElement) return;
	event.preventDefault();

	const items = [...event.currentTarget.querySelectorAll<HTMLElement>(itemSelector)];
	items.at((items.indexOf(document.activeElement as HTMLElement) + step) % items.length)?.focus();
}

function closeAfterChoice({ currentTarget: menu, target }: TargetedMouseEvent<HTMLElement>): void {
	if (target instanceof Element && target.closest("a, button") !== null) menu.hidePopover();
}
