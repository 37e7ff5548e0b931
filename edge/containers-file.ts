import { errorMessage } from "../lib/errors.ts";
import type { LocalContainers } from "../protocol/catalog/container-instances.ts";
import type { Files } from "./files.ts";

/**
 * Returns a function that saves the list of containers to a file, which `disco routes` reads. Routing does not depend
 * on this file, so it is written without fsync. Of several consecutive failures, only the first is logged.
 */
export function containersFileWriter(
	files: Files,
	path: string,
	log: (line: string) => void,
): (containers: LocalContainers) => void {
	let isFailing = false;

	return (containers) => {
		try {
			files.write(`${path}.tmp`, JSON.stringify(containers));
			files.rename(`${path}.tmp`, path);
			isFailing = false;
		} catch (error) {
			if (!isFailing) log(`failed to write ${path}: ${errorMessage(error)}`);
			isFailing = true;
		}
	};
}
