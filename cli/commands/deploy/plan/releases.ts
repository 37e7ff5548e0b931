/** The record of the images that a project has run. It has no variables. Pure. */
import { fieldsOf, parseObject } from "../../../../lib/catalog/deployments.ts";
import { imageBaseName } from "./renames.ts";

const releasesMax = 3;
export const keptRepository = "disco-release";

export interface ReleasedImage {
	/** The name in the Compose file, which may belong to another image by now. */
	readonly Name: string;
	readonly Id: string;
}

/** By `SERVICE@NODE`. */
export type ReleasedImages = Readonly<Record<string, ReleasedImage>>;

export interface Release {
	readonly Time: string;
	/** Empty if disco found these images running. */
	readonly Author: string;
	readonly Images: ReleasedImages;
	/** Set if a later deployment has changed only settings. */
	readonly HasNewSettings?: true;
}

/** Returns the releases, newest first. It skips whatever another program has written. */
export function parseReleases(text: string): readonly Release[] {
	const { Releases } = parseObject(text);

	return (Array.isArray(Releases) ? Releases : []).flatMap((release) => {
		const { Time, Author, Images, HasNewSettings } = fieldsOf(release);
		if (typeof Time !== "string" || typeof Author !== "string") return [];

		const images = Object.entries(fieldsOf(Images)).flatMap(([key, image]) => {
			const { Name, Id } = fieldsOf(image);
			return typeof Name === "string" && /^sha256:[0-9a-f]+$/.test(String(Id)) ? [[key, { Name, Id }]] : [];
		});
		return { Time, Author, Images: Object.fromEntries(images), ...(HasNewSettings === true && { HasNewSettings }) };
	});
}

export function formatReleases(releases: readonly Release[]): string {
	return JSON.stringify({ Releases: releases });
}

/**
 * Returns our own name for an image, which keeps Docker from dropping it. It ends like the original one, because the
 * registrator names services after their images.
 */
export function keptName(project: string, { Name, Id }: ReleasedImage): string {
	const baseName = imageBaseName(Name) ?? "image";
	return `${keptRepository}/${baseName}:${`${Id.replace(/^sha256:/, "").slice(0, 12)}.${project}`.slice(0, 128)}`;
}

export function isKeptName(project: string, name: string): boolean {
	const [, owner] = new RegExp(`^${keptRepository}/[^:]+:[0-9a-f]{12}\\.(.+)$`).exec(name) ?? [];
	return owner === project;
}

/** Returns whether one of the services has another image in the release. Services that only one side has do not count. */
export function differs(images: ReleasedImages, { Images }: Release): boolean {
	return Object.entries(images).some(([key, { Id }]) => (Images[key]?.Id ?? Id) !== Id);
}

/** Records the images that run now. Services and hosts that this deployment has left alone keep their last ones. */
export function addRelease(
	releases: readonly Release[],
	next: Release,
	removed: readonly string[] = [],
): readonly Release[] {
	const [last, ...older] = releases;
	const kept = Object.entries(last?.Images ?? {}).filter(([key]) => !removed.includes(key));
	const Images = { ...Object.fromEntries(kept), ...next.Images };

	if (last !== undefined && !differs(next.Images, last))
		return [{ ...last, Images, ...(next.HasNewSettings && { HasNewSettings: true }) }, ...older];
	return [{ Time: next.Time, Author: next.Author, Images }, ...releases].slice(0, releasesMax);
}

/** Takes the images that were rolled back out of the newer releases, so that another rollback goes further back. */
export function undoReleases(
	releases: readonly Release[],
	target: Release,
	images: ReleasedImages,
): readonly Release[] {
	const at = releases.findIndex(({ Time, Images }) => Time === target.Time && !differs(Images, target));
	const rewritten = releases.map((release, index) =>
		index < at ? { Time: release.Time, Author: release.Author, Images: { ...release.Images, ...images } } : release,
	);

	const repeatsNext = (release: Release, index: number) =>
		index < at && !differs(release.Images, rewritten[index + 1] ?? target);
	return rewritten.filter((release, index) => !repeatsNext(release, index));
}

/** Gives a renamed service the history of its previous name, so that a rollback finds its images. */
export function withNewNames(releases: readonly Release[], renamed: ReadonlyMap<string, string>): readonly Release[] {
	return releases.map((release) => {
		const images = Object.entries(release.Images).map(([key, image]) => [renamed.get(key) ?? key, image]);
		return { ...release, Images: Object.fromEntries(images) };
	});
}
