import { effect, signal } from "@preact/signals";
import { linkTo } from "../router.ts";
import { interruption, isVisible } from "./live.ts";

/** Whether the agent was upgraded and now serves a newer UI than this tab runs. */
export const isOutdated = signal(false);

/** The URL of the main script. Its file name contains a hash of its content, so it identifies the version of the UI. */
const scriptUrl = document.querySelector("script[src]")?.getAttribute("src") ?? "";

/**
 * Checks for a newer UI whenever the connection to the agent is restored, because the agent may have been upgraded in
 * the meantime. Reloads an outdated tab once it is hidden, unless that would lose the user's input.
 */
export function followVersion(): void {
	let wasInterrupted = false;
	effect(() => {
		const isInterrupted = interruption.value !== undefined;
		if (wasInterrupted && !isInterrupted) void checkVersion();
		wasInterrupted = isInterrupted;
	});

	effect(() => {
		if (isOutdated.value && !isVisible.value && !hasUnsavedText()) location.reload();
	});
}

/** Fetches the start page, and marks this tab as outdated if that page no longer loads the same script. */
async function checkVersion(): Promise<void> {
	try {
		const response = await fetch(linkTo(""), { signal: AbortSignal.timeout(10_000) });
		if (response.ok) isOutdated.value = !(await response.text()).includes(scriptUrl);
	} catch {
		// The check runs again after the next interruption.
	}
}

/**
 * Returns whether a reload would lose input in a dialog, a form, or an editor. Editors signal this by cancelling
 * `beforeunload`.
 */
function hasUnsavedText(): boolean {
	const fields = document.querySelectorAll<HTMLInputElement>("main form :is(input, textarea)");
	return (
		document.querySelector("dialog[open]") !== null ||
		[...fields].some((field) => field.value !== field.defaultValue || field.checked !== field.defaultChecked) ||
		!dispatchEvent(new Event("beforeunload", { cancelable: true }))
	);
}
