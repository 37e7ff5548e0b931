import { readEvents, type Watched } from "./event-stream.ts";

/** The data of a stream event that reports a new index, but no change to the response. */
const emptyDelta = '{"Added":{},"Changed":{},"Removed":[]}';

/**
 * Opens the event stream of an endpoint, only to learn when its data changes. `next` resolves once there has been a
 * change since the previous call, so several changes count as one. It throws when the stream ends.
 */
export function openChanges(watched: Watched, signal: AbortSignal): { next(): Promise<void> } {
	let hasChanged = false;
	let failure: unknown;
	let wake = () => {};

	readEvents(watched, signal, ({ data }) => {
		if (data === emptyDelta) return;
		hasChanged = true;
		wake();
	}).catch((error: unknown) => {
		failure = error;
		wake();
	});

	return {
		next: async () => {
			while (!hasChanged && failure === undefined) {
				await new Promise<void>((resolve) => {
					wake = resolve;
				});
			}

			if (failure !== undefined) throw failure;
			hasChanged = false;
		},
	};
}
