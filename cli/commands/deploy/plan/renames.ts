import { type Container, isRunning } from "./container.ts";
import { claimsSameRoute } from "./labels.ts";
import { findSharedData, type Versions } from "./mounts.ts";

/** Returns an image's name without its registry, tag and digest. */
export function imageBaseName(image: string): string | undefined {
	return /([a-z0-9][a-z0-9._-]*)(?::[^/]*)?$/.exec(image.replace(/@.*/, ""))?.[1];
}

/**
 * Maps each orphan to the new service that replaces it, so that the two run together only if that is safe. A service
 * that claims the orphan's route always replaces it. With `-remove-orphans`, so does a service that needs the orphan's
 * name, port or data, or uses the same image.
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

/**
 * Scores how likely the service is to be the orphan's successor; 0 means unrelated. Each sign outweighs all later signs
 * combined.
 */
function rateLikeness(versions: Versions, orphan: Container, removesOrphans: boolean): number {
	const { image, definition } = versions.service;
	const bindings = Object.values(orphan.HostConfig.PortBindings ?? {}).flatMap((each) => each ?? []);
	const hasPort = bindings.some(({ HostPort }) =>
		definition.ports?.some(({ published }) => published && published === HostPort),
	);

	const signs = [
		claimsSameRoute(versions, orphan),
		removesOrphans && (orphan.Name === definition.container_name || hasPort),
		removesOrphans && findSharedData(versions, orphan) !== undefined,
		removesOrphans && imageBaseName(image) === imageBaseName(orphan.Config.Image) && hasSameCommand(versions, orphan),
	];
	return signs.reduce((sum, sign) => 2 * sum + Number(sign), 0);
}

function hasSameCommand({ service, image }: Versions, { Config }: Container): boolean {
	return JSON.stringify(service.definition.command ?? image?.Config?.Cmd ?? []) === JSON.stringify(Config.Cmd ?? []);
}

/** Describes data that a new service would write to while an orphan that it does not replace is still writing to it. */
export function findRivalWriter(versions: Versions, orphans: readonly Container[]): string | undefined {
	if (versions.service.order === "start-first") return undefined;

	for (const orphan of orphans.filter(isRunning)) {
		const source = findSharedData(versions, orphan);
		if (source !== undefined) return `${source} while ${orphan.Name} is writing to it`;
	}
	return undefined;
}
