import { offeredMiddlewares, settingsText } from "../../../../registrator/mapping/labels/traefik-labels.ts";
import { setNameOf } from "../../../../registrator/mapping/labels/traefik-middlewares.ts";
import type { Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { SetUp } from "./set-up.ts";

export type Provider = "file" | "docker";

export interface Middleware {
	readonly name: string;
	readonly settings: Settings;
	readonly provider: Provider;
	/** True if the middleware is defined in Traefik's files or on its container, and so disappears when Traefik stops. */
	readonly isTraefiks: boolean;
	/** The error message, if several different middlewares share this name. */
	readonly conflict?: string;
}

/** Returns the middlewares from files and labels, keyed by the name of their option set. */
export function middlewaresOf({ middlewares, containers, traefik }: SetUp): ReadonlyMap<string, Middleware> {
	const all = new Map<string, Middleware>();
	for (const [name, settings] of middlewares)
		all.set(setNameOf(name), { name, settings, provider: "file", isTraefiks: true });

	for (const container of containers) {
		for (const [name, settings] of offeredMiddlewares(container)) {
			const first = all.get(setNameOf(name)) ?? { name, settings, provider: "docker", isTraefiks: false };
			const conflict = `the container ${container.name} defines a second middleware with this name; rename one of them`;
			all.set(setNameOf(name), {
				...first,
				isTraefiks: first.isTraefiks || container === traefik,
				...(settingsText(first.settings) !== settingsText(settings) && { conflict }),
			});
		}
	}

	return all;
}
