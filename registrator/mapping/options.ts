import type { Container } from "../docker/container.ts";
import { type AddressOptions, hasUserModeNetwork } from "./addresses.ts";
import type { MetadataSpelling } from "./metadata.ts";
import type { RouteOptions } from "./routes.ts";
import type { ContainerPattern } from "./selection.ts";

export interface MappingOptions extends AddressOptions, RouteOptions {
	/** First part of every id: the host's name or `-owner`. */
	readonly owner: string;
	readonly spelling: MetadataSpelling;
	/** Register only services that have a name or a route in their metadata (`-explicit`). */
	readonly explicit: boolean;
	/** Balancers reach the ports that are not published, so these are registered, too. */
	readonly hasLink?: boolean;
	/** Draining time of services without `SERVICE_DRAIN` (`-drain`); 0: they do not drain. */
	readonly drainMs: number;
	/** Patterns of `-only` and `-exclude`; empty lists select all containers. */
	readonly only: readonly ContainerPattern[];
	readonly exclude: readonly ContainerPattern[];
}

/**
 * Returns the options that apply to one container. In a user-mode network only published ports can be reached, and an
 * inner port without an address would lead to whichever program has that port on the machine.
 */
export function optionsForContainer(container: Container, options: MappingOptions): MappingOptions {
	return hasUserModeNetwork(container) && !options.compat ? { ...options, internal: false, hasLink: false } : options;
}
