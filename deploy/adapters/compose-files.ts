import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

const fileNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
const overrideNames = [
	"compose.override.yml",
	"compose.override.yaml",
	"docker-compose.override.yml",
	"docker-compose.override.yaml",
];

/**
 * Returns the files that Compose reads without `-f`. They must be named once we add a file of our own. `variables`
 * include those of `.env`, and `directories` are the working directory and its parents.
 */
export function findDefaultFiles(
	variables: Readonly<Record<string, string | undefined>>,
	directories: readonly string[],
): readonly string[] {
	const { COMPOSE_FILE: list, COMPOSE_PATH_SEPARATOR: separator } = variables;
	if (list) return list.split(separator || delimiter);

	for (const directory of directories) {
		const findFirst = (names: readonly string[]) => names.map((name) => join(directory, name)).find(existsSync);
		const [file, override] = [findFirst(fileNames), findFirst(overrideNames)];
		if (file !== undefined) return override === undefined ? [file] : [file, override];
	}
	return [];
}
