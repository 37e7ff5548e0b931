import type { Container } from "../docker/container.ts";
import { isTrue, type Settings } from "./translation.ts";

/** Returns the value of `traefik.enable`. */
export function enableLabel({ labels }: Container): string | undefined {
	return Object.entries(labels)
		.find(([name]) => name.trim().toLowerCase() === "traefik.enable")?.[1]
		.trim();
}

/** Returns the middlewares that a container's labels define for all routers to use, keyed by their names as written. */
export function readSharedMiddlewares(container: Container): ReadonlyMap<string, Settings> {
	if (!isTrue(enableLabel(container) ?? "true")) return new Map();

	const found = new Map<string, [name: string, settings: Map<string, string>]>();
	for (const [label, value] of Object.entries(container.labels)) {
		const [, name, key = ""] = /^traefik\.http\.middlewares\.([^.]+)\.(.+)$/is.exec(label.trim()) ?? [];
		if (name === undefined) continue;

		// Middleware names are case-insensitive, and the first spelling is kept.
		const entry = found.get(name.toLowerCase()) ?? [name, new Map<string, string>()];
		found.set(name.toLowerCase(), entry);
		entry[1].set(key.toLowerCase(), value.trim());
	}
	return new Map(found.values());
}

/** Serializes settings in a canonical form, so that they can be compared. */
export function serializeSettings(settings: Settings): string {
	return JSON.stringify([...settings].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns whether the container runs Traefik itself. */
export function isTraefik({ image, labels }: Container): boolean {
	return /(?:^|\/)traefik(?:[:@]|$)/.test(image) || labels["org.opencontainers.image.title"] === "Traefik";
}
