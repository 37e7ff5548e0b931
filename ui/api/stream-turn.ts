import { signal } from "@preact/signals";

/**
 * Whether this window may keep streams open. Over HTTP/1.1, all windows of a browser share six connections. So only the
 * window that was used last has streams, and the others read their data again every few seconds.
 */
export const mayStream = signal(true);

export function takeTurnsWithOtherWindows(): void {
	const windows = new BroadcastChannel("disco-streams");
	windows.onmessage = () => {
		mayStream.value = false;
	};

	const takeTurn = () => {
		if (document.hidden) return;
		windows.postMessage(undefined);
		mayStream.value = true;
	};

	for (const event of ["focus", "pageshow", "visibilitychange"]) addEventListener(event, takeTurn);
	takeTurn();
}
