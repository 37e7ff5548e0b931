import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Container } from "../docker/container.ts";
import type { Neighbourhood, Neighbours } from "../importers/index.ts";
import { type Balancer, flagUnconnectedServices } from "./balancers.ts";
import { isSelected } from "./selection.ts";
import { type MappingOptions, type MappingResult, servicesFromContainer } from "./services-from-container.ts";

/**
 * Returns the services of a container. `peer` is the container whose network it shares, if any. `balancers` are the
 * load balancers that must be able to reach it. `neighbourhood` lets its Traefik labels refer to other containers on
 * the same host.
 */
export type ServiceSource = (
	container: Container,
	peer: Container | undefined,
	balancers?: readonly Balancer[],
	neighbourhood?: Neighbourhood,
) => Promise<MappingResult>;

/** Renders the value of `-tags` for one container. */
export interface ForcedTags {
	render(inspect: unknown): Promise<string>;
}

/** The maximum number of containers whose last rendered tags are remembered. */
const containersMax = 10_000;

/**
 * Creates the function that maps containers to services and adds the tags from `-tags`.
 *
 * If the `-tags` template fails for a container, a warning is added, and the container keeps the tags that were last
 * rendered for it, if any. If the cause is a document that could not be fetched, the result is marked `incomplete`.
 * With `compat`, the function throws `TAGS_FAILED` instead, because the original registrator exits.
 */
export function createServiceSource(tags: ForcedTags, options: MappingOptions): ServiceSource {
	const rendered = new BoundedMap<string, string>({ entriesMax: containersMax });

	return async (container, peer, balancers = [], neighbourhood = undefined) => {
		const warnings: string[] = [];
		let incomplete = false;
		try {
			const text = await tags.render(container.inspect);
			// An entry outlives its container, so containers without such tags get none.
			if (text === "") rendered.delete(container.id);
			else rendered.set(container.id, text);
		} catch (error) {
			const message = `container ${container.name}: -tags: ${errorMessage(error)}`;
			if (options.compat) throw new DiscoError("TAGS_FAILED", message, { cause: error });
			const outcome = rendered.has(container.id)
				? "keeps its previous tags"
				: "is registered without the tags from -tags";
			warnings.push(`${message}; the container ${outcome}`);
			incomplete = isDocumentFailure(error);
		}

		const mapContainer = (neighbours?: Neighbours) =>
			servicesFromContainer(container, peer, rendered.get(container.id) ?? "", { ...options, neighbours });
		// Traefik labels can refer to other containers, so those references are tracked.
		const usesTraefikLabels =
			options.dialects.includes("traefik") && isSelected(container, options.only, options.exclude);
		const found =
			usesTraefikLabels && neighbourhood !== undefined ? neighbourhood.visit(container, mapContainer) : mapContainer();

		const mapped = options.compat ? found : flagUnconnectedServices(found, peer ?? container, balancers);
		return { ...mapped, warnings: [...warnings, ...mapped.warnings], ...(incomplete ? { incomplete } : {}) };
	};
}

/** Returns whether a document could not be fetched or was not JSON, so that another attempt can succeed. */
function isDocumentFailure(error: unknown): boolean {
	const codes = [errorCode(error), errorCode((error as { readonly cause?: unknown }).cause)];
	return codes.includes("TAGS_DOCUMENT_FAILED");
}
