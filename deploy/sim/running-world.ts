import type { Shape } from "./shapes.ts";
import { World } from "./world.ts";

export const good = (number: number) => ({ number, behaviour: "good" }) as const;

export const plainShape: Shape = {
	...{ hosts: 1, replicas: 1, hasUploads: false, hasWorker: false, hasMigration: false, hasDatabase: false },
	...{ hasNginx: false, hasHealthCheck: false, startsFirst: false, movesTag: false },
};

/** Returns a world with one host, on which the first version is deployed. */
export async function runningWorld(shape: Partial<Shape> = {}): Promise<World> {
	const world = new World({ ...plainShape, ...shape });
	await world.deploy(good(1));
	return world;
}
