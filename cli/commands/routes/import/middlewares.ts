import { offeredMiddlewares, settingsText } from "../../../../registrator/mapping/labels/traefik-labels.ts";
import { setNameOf } from "../../../../registrator/mapping/labels/traefik-middlewares.ts";
import type { Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { SetUp } from "./set-up.ts";

export type Provider = "file" | "docker";

export interface Middleware {
	readonly name: string;
	readonly settings: Settings;
	readonly provider: Provider;
	/** Whether it is lost when Traefik stops. */
	readonly isTraefiks: boolean;
	/** Set if its name has several meanings. */
	readonly conflict?: string;
}

/** Returns the middlewares of files and labels by the names of their sets. */
export function middlewaresOf({ middlewares, containers, traefik }: SetUp): ReadonlyMap<string, Middleware> {
	const all = new Map<string, Middleware>();
	for (const [name, settings] of middlewares)
		all.set(setNameOf(name), { name, settings, provider: "file", isTraefiks: true });
	for (const container of containers) {
		for (const [name, settings] of offeredMiddlewares(container)) {
			const first = all.get(setNameOf(name)) ?? { name, settings, provider: "docker", isTraefiks: false };
			const conflict = `the container ${container.name} defines a second middleware of this name; rename one`;
			all.set(setNameOf(name), {
				...first,
				isTraefiks: first.isTraefiks || container === traefik,
				...(settingsText(first.settings) !== settingsText(settings) && { conflict }),
			});
		}
	}
	return all;
}
