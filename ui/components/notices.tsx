import { signal } from "@preact/signals";
import { describeFailedAction } from "../api/request.ts";
import { currentPage } from "../router.ts";
import { Icon } from "./icon.tsx";

interface Notice {
	readonly text: string;
	/** Undoes the action. If it is set, the notice gets an Undo button. */
	readonly undo?: (() => Promise<void>) | undefined;
	/** The datacenter in which the action took place. */
	readonly datacenter: string;
}

/** A notice without a button disappears after this time. */
const displayMs = 8_000;

const currentNotice = signal<Notice | undefined>(undefined);
let timer: ReturnType<typeof setTimeout> | undefined;

/**
 * Shows a notice with the result of an action, which screen readers announce. With `undo`, it gets an Undo button and
 * stays until the next notice.
 */
export function notify(text: string, undo?: () => Promise<void>): void {
	clearTimeout(timer);
	currentNotice.value = { text, undo, datacenter: currentPage.peek().datacenter };
	if (undo === undefined) timer = setTimeout(close, displayMs);
}

function close(): void {
	clearTimeout(timer);
	currentNotice.value = undefined;
}

/** Renders the current notice in an ARIA live region, so that screen readers announce it. */
export function Notices() {
	const notice = currentNotice.value;
	// Requests go to the datacenter that the page shows, where the same Undo would revert something else.
	const canUndo = notice?.undo !== undefined && notice.datacenter === currentPage.value.datacenter;
	const undo = async () => {
		close();
		try {
			await notice?.undo?.();
			notify("Undone.");
		} catch (error) {
			notify(`Undo failed: ${describeFailedAction(error)}`);
		}
	};

	return (
		<div class="notices" role="status">
			{notice !== undefined && (
				<p>
					<span>{notice.text}</span>
					{canUndo && (
						<button type="button" onClick={() => void undo()}>
							Undo
						</button>
					)}
					<button type="button" class="plain square" aria-label="Close this message" onClick={close}>
						<Icon name="close" />
					</button>
				</p>
			)}
		</div>
	);
}
