import { readFile } from "node:fs/promises";
import { containerKey } from "../../../lib/catalog/container-instances.ts";
import { errorCode } from "../../../lib/errors.ts";
import { writeFileAtomic } from "../../../lib/node/index.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { RouteRecords } from "../routes/types.ts";
import type { ProjectGates } from "./gates.ts";

/** What a balancer keeps on disk, so that it starts without an agent, and its backends keep their numbers. */
export interface SavedRoutes {
	readonly instances: readonly RouteInstance[];
	readonly records: RouteRecords;
	readonly numbers: ReadonlyMap<string, number>;
	readonly backendCount: number;
	readonly gates?: ProjectGates | undefined;
}

const format = 1;

export async function saveRoutes(
	path: string,
	{ instances, records, numbers, backendCount, gates }: SavedRoutes,
): Promise<void> {
	const { users, sets, reserved, owners } = records;
	const lists = {
		users: [...users],
		sets: [...sets],
		reserved: [...reserved],
		owners: [...owners],
		numbers: [...numbers],
	};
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
	if (saved?.format !== format) throw new Error("its format is unknown");
	return {
		instances: saved.hasMarks === true ? saved.instances : saved.instances.map(withGuessedMark),
		records: {
			users: new Map(saved.users),
			sets: new Map(saved.sets),
			reserved: new Map(saved.reserved),
			owners: new Map(saved.owners),
		},
		numbers: new Map(saved.numbers),
		backendCount: saved.backendCount,
		gates: saved.gates,
	};
}

/** Files of 0.3.0 do not say which instances are containers, so this assumes it for all with a registrator's ID. */
function withGuessedMark(instance: RouteInstance): RouteInstance {
	const mark = /^(.+:[^:]+):\d+$/.exec(instance.ID)?.[1];
	return mark === undefined ? instance : { ...instance, Meta: { [containerKey]: mark, ...instance.Meta } };
}
