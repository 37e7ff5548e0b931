import { type Container, isRunning } from "./container.ts";
import { claimsRouteOf } from "./labels.ts";
import { findSharedData, type Versions } from "./mounts.ts";

/** Returns an image's name without its registry, tag and digest. */
export function imageBaseName(image: string): string | undefined {
	return /([a-z0-9][a-z0-9._-]*)(?::[^/]*)?$/.exec(image.replace(/@.*/, ""))?.[1];
}

/**
 * Finds for each orphan the new service that replaces it, so that the two never run together unless they may. A service
 * that claims its route always does. With `-remove-orphans`, so does one that needs its name, port or data, or has its image.
 */
export function assignOrphans(
	candidates: readonly Versions[],
	orphans: readonly Container[],
	removesOrphans: boolean,
): ReadonlyMap<Container, string> {
	const successors = new Map<Container, string>();

	for (const orphan of orphans) {
		const ranked = candidates.map((versions) => ({
			versions,
			likeness: rateLikeness(versions, orphan, removesOrphans),
		}));
		const [best] = ranked.sort((a, b) => b.likeness - a.likeness);
		if (best !== undefined && best.likeness > 0) successors.set(orphan, best.versions.service.name);
	}
	return successors;
}

/** Returns 0 if nothing connects the two. Each sign outweighs all later ones together. */
function rateLikeness(versions: Versions, orphan: Container, removesOrphans: boolean): number {
	const { image, definition } = versions.service;
	const bindings = Object.values(orphan.HostConfig.PortBindings ?? {}).flatMap((each) => each ?? []);
	const hasPort = bindings.some(({ HostPort }) =>
		definition.ports?.some(({ published }) => published && published === HostPort),
	);

	const signs = [
		claimsRouteOf(versions, orphan),
		removesOrphans && (orphan.Name === definition.container_name || hasPort),
		removesOrphans && findSharedData(versions, orphan) !== undefined,
		removesOrphans && imageBaseName(image) === imageBaseName(orphan.Config.Image) && hasSameCommand(versions, orphan),
	];
	return signs.reduce((sum, sign) => 2 * sum + Number(sign), 0);
}

function hasSameCommand({ service, image }: Versions, { Config }: Container): boolean {
	return JSON.stringify(service.definition.command ?? image?.Config?.Cmd ?? []) === JSON.stringify(Config.Cmd ?? []);
}

/** Describes the data that a new service would write to while an orphan that it does not replace still does. */
export function findRivalWriter(versions: Versions, orphans: readonly Container[]): string | undefined {
	if (versions.service.order === "start-first") return undefined;

	for (const orphan of orphans.filter(isRunning)) {
		const source = findSharedData(versions, orphan);
		if (source !== undefined) return `${source} while ${orphan.Name} does`;
	}
	return undefined;
}
