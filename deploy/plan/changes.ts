import { parseContainerEnv } from "./container.ts";
import { changedMounts, type Versions } from "./mounts.ts";

/** The differences between two versions that the plan shows. It lists only names, because values may be secrets. */
export interface Changes {
	readonly variables: readonly string[];
	readonly mounts: readonly string[];
}

/** Compares the new version with the first of the outdated containers. */
export function findChanges(versions: Versions): Changes {
	const { service, image, containers } = versions;
	const [container] = containers;
	if (container === undefined) return { variables: [], mounts: [] };

	const before = parseContainerEnv(container.Config);
	const declared = Object.entries(service.definition.environment ?? {}).filter(([, value]) => value !== null);

	// A container's environment combines the image's variables with those in the Compose file. If the image has changed,
	// a variable that the user removed cannot be distinguished from one that the previous image set. In that case,
	// compare only the variables that the Compose file declares now.
	const isSameImage = container.Image === image?.Id;
	const imageVariables = isSameImage ? parseContainerEnv(image.Config) : {};
	const after = { ...imageVariables, ...Object.fromEntries(declared) };
	const names = Object.keys(isSameImage ? { ...before, ...after } : after);

	return { variables: names.filter((name) => before[name] !== after[name]).sort(), mounts: changedMounts(versions) };
}
