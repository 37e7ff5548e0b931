import { pausedOutput } from "../../protocol/catalog/container-instances.ts";
import type { Container } from "../docker/container.ts";
import { isOff, type Metadata, metadataValue } from "./metadata.ts";

/** The state of a container's HEALTHCHECK as a check result. */
export interface ServiceHealth {
	readonly status: "passing" | "critical";
	/** Docker's name for the state, and the output of the last probe. */
	readonly output: string;
	/** Set if no HEALTHCHECK is mirrored, so that the check exists only while the container is paused. */
	readonly isOnlyPause?: true;
}

/** Maximum length of a probe's output; Docker itself keeps 4,096 bytes. */
const outputCharactersMax = 4096;

/**
 * Derives the health of a service from its container's HEALTHCHECK. Returns undefined if there is no HEALTHCHECK, or if
 * `SERVICE_CHECK_DOCKER` is `off`.
 *
 * A container that is still `starting` is critical, because it is not ready for requests. A paused container is always
 * critical.
 */
export function serviceHealth(container: Container, metadata: Metadata): ServiceHealth | undefined {
	const { health, paused } = container;
	const isMirrored = health !== undefined && !isOff(metadataValue(metadata, "check_docker"));
	if (paused) return { status: "critical", output: pausedOutput, ...(!isMirrored && { isOnlyPause: true }) };
	if (!isMirrored) return undefined;

	return {
		status: health.state === "healthy" ? "passing" : "critical",
		output: `${health.state}: ${health.output}`.trim().replace(/:$/, "").slice(0, outputCharactersMax),
	};
}
