import {
	middlewareSetName,
	readSharedMiddlewares,
	type Settings,
	serializeSettings,
} from "../../../../registrator/importers/index.ts";
import type { TraefikSetup } from "./setup.ts";

/** Where Traefik reads a definition from: a configuration `file`, or the labels of a `docker` container. */
export type Provider = "file" | "docker";

export interface Middleware {
	readonly name: string;
	readonly settings: Settings;
	readonly provider: Provider;
	/** True if the middleware is defined in Traefik's files or on its container, and so disappears when Traefik stops. */
	readonly isOwnedByTraefik: boolean;
	/** The error message, if several different middlewares share this name. */
	readonly conflict?: string;
}

/** Returns the middlewares from files and labels, keyed by the name of their option set. */
export function collectMiddlewares({
	middlewares,
	containers,
	traefik,
}: TraefikSetup): ReadonlyMap<string, Middleware> {
	const all = new Map<string, Middleware>();
	for (const [name, settings] of middlewares)
		all.set(middlewareSetName(name), { name, settings, provider: "file", isOwnedByTraefik: true });

	for (const container of containers) {
		for (const [name, settings] of readSharedMiddlewares(container)) {
			// The first definition of a name wins. A later one with different settings marks it as a conflict.
			const first = all.get(middlewareSetName(name)) ?? { name, settings, provider: "docker", isOwnedByTraefik: false };
			const conflict = `the container ${container.name} defines a second middleware with this name; rename one of them`;
			all.set(middlewareSetName(name), {
				...first,
				isOwnedByTraefik: first.isOwnedByTraefik || container === traefik,
				...(serializeSettings(first.settings) !== serializeSettings(settings) && { conflict }),
			});
		}
	}

	return all;
}
