import { type Container, isRunning } from "./container.ts";
import { claimsSameRoute } from "./labels.ts";
import { findSharedData, type Versions } from "./mounts.ts";

/** Returns an image's name without its registry, tag and digest. */
export function imageBaseName(image: string): string | undefined {
	return /([a-z0-9][a-z0-9._-]*)(?::[^/]*)?$/.exec(image.replace(/@.*/, ""))?.[1];
}

/**
 * Detects renamed services. An orphan is a container whose service is no longer in the Compose file. This maps each
 * orphan to the new service that replaces it, if any, so that the two are updated like two versions of one service.
 *
 * A service that claims the orphan's route always replaces it. With `-remove-orphans`, so does a service that needs the
 * orphan's name, port or data, or that has the same image and command.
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
			score: scoreSuccessor(versions, orphan, removesOrphans),
		}));
		const [best] = ranked.sort((a, b) => b.score - a.score);
		if (best !== undefined && best.score > 0) successors.set(orphan, best.versions.service.name);
	}
	return successors;
}

/**
 * Scores how likely the service is to be the orphan's successor; 0 means unrelated. Each piece of evidence is one bit
 * of the score, so it outweighs all later ones combined.
 */
function scoreSuccessor(versions: Versions, orphan: Container, removesOrphans: boolean): number {
	const { image, definition } = versions.service;
	const bindings = Object.values(orphan.HostConfig.PortBindings ?? {}).flatMap((each) => each ?? []);
	const hasSamePort = bindings.some(({ HostPort }) =>
		definition.ports?.some(({ published }) => published && published === HostPort),
	);

	const evidence = [
		claimsSameRoute(versions, orphan),
		removesOrphans && (orphan.Name === definition.container_name || hasSamePort),
		removesOrphans && findSharedData(versions, orphan) !== undefined,
		removesOrphans && imageBaseName(image) === imageBaseName(orphan.Config.Image) && hasSameCommand(versions, orphan),
	];
	return evidence.reduce((sum, isPresent) => 2 * sum + Number(isPresent), 0);
}

function hasSameCommand({ service, image }: Versions, { Config }: Container): boolean {
	return JSON.stringify(service.definition.command ?? image?.Config?.Cmd ?? []) === JSON.stringify(Config.Cmd ?? []);
}

/**
 * Checks whether a new service would write to the same data as a running orphan. Returns the end of the sentence
 * "SERVICE would write to ...", or undefined if there is no conflict. `order: start-first` declares that sharing is
 * safe.
 */
export function findWriteConflict(versions: Versions, orphans: readonly Container[]): string | undefined {
	if (versions.service.order === "start-first") return undefined;

	for (const orphan of orphans.filter(isRunning)) {
		const source = findSharedData(versions, orphan);
		if (source !== undefined) return `${source} while ${orphan.Name} is writing to it`;
	}
	return undefined;
}
