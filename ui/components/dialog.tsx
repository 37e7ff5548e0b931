import { computed, signal } from "@preact/signals";
import { type ComponentChildren, Fragment } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { loginGeneration } from "../api/token.ts";
import { currentPage } from "../router.ts";

const currentDialog = signal<ComponentChildren>(undefined);
let dialogCount = 0;
/** Whether the newest dialog has replaced an open one. */
let isFollowUp = false;

// A dialog can show data that the token may no longer read. After the Back button, it would act in another datacenter.
computed(() => `${loginGeneration.value} ${currentPage.value.datacenter}`).subscribe(() => {
	currentDialog.value = undefined;
});

/** Shows a `Dialog` above the page. It replaces the one that is open. */
export function showDialog(dialog: ComponentChildren): void {
	isFollowUp = document.querySelector("dialog[open]") !== null;
	// The key keeps Preact from reusing a dialog of the same kind that has just been closed.
	currentDialog.value = <Fragment key={++dialogCount}>{dialog}</Fragment>;
}

/** Renders the open dialog, if there is one. */
export function DialogHost() {
	return <>{currentDialog.value}</>;
}

interface DialogProps {
	readonly title: string;
	readonly children: ComponentChildren;
	readonly isWide?: boolean;
}

/**
 * A dialog for `showDialog`. The browser traps the focus inside it, closes it on Escape, and then restores the focus.
 */
export function Dialog({ title, children, isWide = false }: DialogProps) {
	const id = useId();
	const dialog = useRef<HTMLDialogElement>(null);
	// Open it before the next frame, so that it receives keys that are typed right away.
	useLayoutEffect(() => {
		dialog.current?.showModal();
		// An Enter that was meant for the previous dialog must not confirm this one.
		if (isFollowUp) dialog.current?.querySelector("h2")?.focus();
	}, []);
	const handleClose = () => {
		// Clear the current dialog only if it is still this one, because another dialog may already have replaced it.
		if (dialog.current?.isConnected) currentDialog.value = undefined;
	};

	return (
		<dialog ref={dialog} class={isWide ? "large" : undefined} aria-labelledby={id} onClose={handleClose}>
			<h2 id={id} tabIndex={isFollowUp ? -1 : undefined}>
				{title}
			</h2>
			{children}
		</dialog>
	);
}

/** A button that closes the surrounding dialog. */
export function CloseButton({ children = "Cancel" }: { readonly children?: string }) {
	return (
		<button type="button" onClick={({ currentTarget }) => currentTarget.closest("dialog")?.close()}>
			{children}
		</button>
	);
}
