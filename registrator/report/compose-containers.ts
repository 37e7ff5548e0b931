import type { ComposeContainer } from "../../protocol/api/index.ts";
import { shortImageId, shortSettingsHash } from "../../protocol/catalog/coverage.ts";
import { type Container, origin } from "../docker/container.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { Overview } from "../reconcile/types.ts";
import { findSharedIdentities, listNamedInstances, type NamedInstance } from "./shared-names.ts";

/** The list must fit into an announcement, next to the history of changes. */
const containersMax = 500;
const sharedNamesMax = 5;

/**
 * Lists the running containers of Compose projects, so that the status can find those that missed a deployment, and
 * those that share a service with another project.
 */
export class ComposeContainers {
	readonly #byId = new Map<string, ComposeContainer>();
	readonly #instancesById = new Map<string, readonly NamedInstance[]>();

	/** Wraps the function that maps containers to services. The wrapper records containers without services too. */
	wrapServiceSource(mapServices: ServiceSource): ServiceSource {
		return async (container, ...others) => {
			this.#record(container);
			const mapped = await mapServices(container, ...others);
			if (this.#byId.has(container.id)) this.#instancesById.set(container.id, listNamedInstances(mapped));
			return mapped;
		};
	}

	/** Forgets the containers that are gone, and returns those that are running. */
	list(containers: Overview["containers"]): readonly ComposeContainer[] {
		const known = new Set(containers.map(({ id }) => id));
		for (const id of this.#byId.keys()) {
			if (known.has(id)) continue;
			this.#byId.delete(id);
			this.#instancesById.delete(id);
		}

		const running = containers.flatMap(({ id, phase }) => {
			const facts = this.#byId.get(id);
			if (phase === "kept" || facts === undefined) return [];
			return { facts, project: facts.Project, instances: this.#instancesById.get(id) ?? [] };
		});

		const shared = findSharedIdentities(running);
		const listed = running.map(({ facts, instances }) => {
			const names = instances.flatMap(({ name, identity }) => (shared.has(identity) ? name : []));
			return names.length === 0 ? facts : { ...facts, SharedNames: [...new Set(names)].slice(0, sharedNamesMax) };
		});
		return listed.sort((a, b) => a.CreatedMs - b.CreatedMs).slice(0, containersMax);
	}

	#record(container: Container): void {
		const [Project, Service, oneOff] = ["project", "service", "oneoff"].map(
			(name) => container.labels[`com.docker.compose.${name}`],
		);
		// A container inherits the first two labels from an image that Compose has built.
		if (!Project || !Service || oneOff !== "False") return;

		const { imageId, createdAtMs } = origin(container);
		const facts = {
			Image: shortImageId(imageId),
			Settings: shortSettingsHash(container.labels),
			CreatedMs: Math.floor(createdAtMs),
		};
		this.#byId.set(container.id, { Name: container.name, Project, Service, ...facts });
	}
}
