import { readEvents, type Watched } from "./event-stream.ts";

/** The event for a change that does not affect the response. */
const noChange = '{"Added":{},"Changed":{},"Removed":[]}';

/** Opens the stream of an endpoint. `next` waits for a change, and throws when the stream ends. */
export function openChanges(watched: Watched, signal: AbortSignal): { next(): Promise<void> } {
	let isChanged = false;
	let failure: unknown;
	let wake = () => {};

	readEvents(watched, signal, ({ data }) => {
		if (data === noChange) return;
		isChanged = true;
		wake();
	}).catch((error: unknown) => {
		failure = error;
		wake();
	});

	return {
		next: async () => {
			while (!isChanged && failure === undefined) {
				await new Promise<void>((resolve) => {
					wake = resolve;
				});
			}

			if (failure !== undefined) throw failure;
			isChanged = false;
		},
	};
}
