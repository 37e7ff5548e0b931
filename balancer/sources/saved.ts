import { readFile } from "node:fs/promises";
import { errorCode } from "../../lib/errors.ts";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { containerKey } from "../../protocol/catalog/container-instances.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { RouteRecords } from "../routes/types.ts";
import type { ProjectGates } from "./gates.ts";

/**
 * The state that a balancer keeps on disk, so that it can start without an agent and its backends keep their numbers.
 */
export interface SavedRoutes {
	readonly instances: readonly RouteInstance[];
	readonly records: RouteRecords;
	/** The backend number of each route. */
	readonly numbers: ReadonlyMap<string, number>;
	readonly backendCount: number;
	readonly gates?: ProjectGates | undefined;
}

/** The version of the file format. */
const format = 1;

export async function saveRoutes(
	path: string,
	{ instances, records, numbers, backendCount, gates }: SavedRoutes,
): Promise<void> {
	const { users, sets, reserved, owners, domains } = records;
	const lists = {
		users: [...users],
		sets: [...sets],
		reserved: [...reserved],
		owners: [...owners],
		domains,
		numbers: [...numbers],
	};

	// `hasMarks` says that the instances of containers have the container marker in their Meta.
	await writeFileAtomic(path, JSON.stringify({ format, hasMarks: true, backendCount, instances, gates, ...lists }), {
		mode: 0o600,
	});
}

/** Returns undefined if the file does not exist. Throws if it cannot be read or is damaged. */
export async function readSavedRoutes(path: string): Promise<SavedRoutes | undefined> {
	const text = await readFile(path, "utf8").catch((error: unknown) => {
		if (errorCode(error) === "ENOENT") return undefined;
		throw error;
	});
	if (text === undefined) return undefined;

	const saved = JSON.parse(text);
	if (saved?.format !== format) throw new Error("unknown file format");

	return {
		instances: saved.hasMarks === true ? saved.instances : saved.instances.map(withInferredContainerMarker),
		records: {
			users: new Map(saved.users),
			sets: new Map(saved.sets),
			reserved: new Map(saved.reserved),
			owners: new Map(saved.owners),
			domains: saved.domains,
		},
		numbers: new Map(saved.numbers),
		backendCount: saved.backendCount,
		gates: saved.gates,
	};
}

/**
 * Adds the container marker to an instance that has a registrator-style ID (`HOST:CONTAINER:PORT`). This is needed for
 * files written by disco 0.3.0, which do not record which instances are containers.
 */
function withInferredContainerMarker(instance: RouteInstance): RouteInstance {
	const marker = /^(.+:[^:]+):\d+$/.exec(instance.ID)?.[1];
	return marker === undefined ? instance : { ...instance, Meta: { [containerKey]: marker, ...instance.Meta } };
}
