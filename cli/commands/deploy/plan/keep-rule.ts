/**
 * Decides which services keep their new image after a failure. A service with a writable mount may have converted its
 * data, and the previous image of a database may be unable to read that.
 */
import type { Update } from "./plan.ts";

/** Returns whether a rollback must not simply restart the previous image, because it may meet converted data. */
export function mayKeepNewImage({ service, dataPath, hasNewImage, servesVisitors }: Update): boolean {
	return dataPath !== undefined && hasNewImage && !servesVisitors && service.failureAction !== "rollback";
}

/**
 * Returns whether a service keeps its new image. It goes back if it has failed and does not listen, or if its image
 * has failed the requests that the project's proxy sends to it. `blamed` are all updates whose step has failed.
 * A container that is listening has opened the data.
 */
export function keepsNewImage(update: Update, blamed: readonly Update[], isListening: boolean): boolean {
	const failedToStart = blamed.includes(update) && !isListening;
	const failedRequests = blamed.some(
		({ service, isBehindProxy }) => isBehindProxy && service.image === update.service.image,
	);
	return mayKeepNewImage(update) && !failedToStart && !failedRequests;
}
