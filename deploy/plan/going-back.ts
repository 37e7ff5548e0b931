/** Recognizes an update that gives data to an older image. Does no I/O. */
import type { Update } from "./plan.ts";
import type { Release } from "./releases.ts";

/**
 * If the update's image was released before the one that it replaces, returns a time before the first write of any
 * newer image.
 */
export function findNewerSinceMs(update: Update, releases: readonly Release[]): number | undefined {
	const { key, imageId, obsolete, dataPath, hasNewImage } = update;
	const findPosition = (id: string | undefined) => releases.findIndex(({ Images }) => Images[key]?.Id === id);
	const position = imageId === undefined ? -1 : findPosition(imageId);
	const release = releases[position];

	// An image that no release has belongs to an unfinished deployment, so it is the newest.
	const newer = obsolete.filter(({ Image }) => findPosition(Image) < position);
	if (dataPath === undefined || !hasNewImage || release === undefined || newer.length === 0) return undefined;

	// A release is recorded after its containers have started. A container that is younger has had a predecessor, whose
	// start is unknown.
	const createdMs = Math.min(...newer.map(({ Created }) => Date.parse(Created ?? "") || 0));
	const next = releases[position - 1];
	return next === undefined || createdMs <= Date.parse(next.Time) ? createdMs : Date.parse(release.Time);
}
