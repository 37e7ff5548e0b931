/**
 * The history of the images that a project has run. It stores no environment variables, and this module has no side
 * effects.
 */
import { parseObject, toFields } from "../../../../lib/catalog/deployments.ts";
import { imageBaseName } from "./renames.ts";

const releasesMax = 3;
export const keptRepository = "disco-release";

export interface ReleasedImage {
	/** The name in the Compose file, which may point to a different image by now. */
	readonly Name: string;
	readonly Id: string;
}

/** Keyed by `SERVICE@NODE`. */
export type ReleasedImages = Readonly<Record<string, ReleasedImage>>;

export interface Release {
	readonly Time: string;
	/** Empty if these images were already running when disco found them. */
	readonly Author: string;
	readonly Images: ReleasedImages;
	/** Set if a later deployment changed only settings. */
	readonly HasNewSettings?: true;
}

/** Returns the releases, newest first. Skips invalid entries, which another program may have written. */
export function parseReleases(text: string): readonly Release[] {
	const { Releases } = parseObject(text);

	return (Array.isArray(Releases) ? Releases : []).flatMap((release) => {
		const { Time, Author, Images, HasNewSettings } = toFields(release);
		if (typeof Time !== "string" || typeof Author !== "string") return [];

		const images = Object.entries(toFields(Images)).flatMap(([key, image]) => {
			const { Name, Id } = toFields(image);
			return typeof Name === "string" && /^sha256:[0-9a-f]+$/.test(String(Id)) ? [[key, { Name, Id }]] : [];
		});
		return { Time, Author, Images: Object.fromEntries(images), ...(HasNewSettings === true && { HasNewSettings }) };
	});
}

export function formatReleases(releases: readonly Release[]): string {
	return JSON.stringify({ Releases: releases });
}

/**
 * Returns the name that we tag an image with, so that Docker does not delete it. The base name stays the same, because
 * the registrator names services after their images.
 */
export function keptName(project: string, { Name, Id }: ReleasedImage): string {
	const baseName = imageBaseName(Name) ?? "image";
	const tag = `${Id.replace(/^sha256:/, "").slice(0, 12)}.${project}`.slice(0, 128);
	return `${keptRepository}/${baseName}:${tag}`;
}

export function isKeptName(project: string, name: string): boolean {
	const [, owner] = new RegExp(`^${keptRepository}/[^:]+:[0-9a-f]{12}\\.(.+)$`).exec(name) ?? [];
	return owner === project;
}

/**
 * Returns whether any service has a different image in the release. Services that appear on only one side are ignored.
 */
export function differsFromRelease(images: ReleasedImages, { Images }: Release): boolean {
	return Object.entries(images).some(([key, { Id }]) => (Images[key]?.Id ?? Id) !== Id);
}

/**
 * Records the images that are running now. Services and hosts that this deployment did not touch keep their last
 * images.
 */
export function addRelease(
	releases: readonly Release[],
	next: Release,
	removed: readonly string[] = [],
): readonly Release[] {
	const [last, ...older] = releases;
	const kept = Object.entries(last?.Images ?? {}).filter(([key]) => !removed.includes(key));
	const Images = { ...Object.fromEntries(kept), ...next.Images };

	if (last !== undefined && !differsFromRelease(next.Images, last))
		return [{ ...last, Images, ...(next.HasNewSettings && { HasNewSettings: true }) }, ...older];
	return [{ Time: next.Time, Author: next.Author, Images }, ...releases].slice(0, releasesMax);
}

/** Removes the images that were rolled back from the newer releases, so that the next rollback goes further back. */
export function undoReleases(
	releases: readonly Release[],
	target: Release,
	images: ReleasedImages,
): readonly Release[] {
	const targetIndex = releases.findIndex(
		({ Time, Images }) => Time === target.Time && !differsFromRelease(Images, target),
	);
	const rewritten = releases.map((release, index) =>
		index < targetIndex
			? { Time: release.Time, Author: release.Author, Images: { ...release.Images, ...images } }
			: release,
	);

	const repeatsNext = (release: Release, index: number) =>
		index < targetIndex && !differsFromRelease(release.Images, rewritten[index + 1] ?? target);
	return rewritten.filter((release, index) => !repeatsNext(release, index));
}

/** Gives a renamed service the history of its previous name, so that a rollback finds its images. */
export function withNewNames(releases: readonly Release[], renamed: ReadonlyMap<string, string>): readonly Release[] {
	return releases.map((release) => {
		const images = Object.entries(release.Images).map(([key, image]) => [renamed.get(key) ?? key, image]);
		return { ...release, Images: Object.fromEntries(images) };
	});
}
