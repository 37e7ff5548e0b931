/** Exports the mapping from containers to services, so that `disco routes import` can predict its result. */

export { type Container, parseContainer } from "./docker/container.ts";
export { fitRoutesIntoMeta, pairsMax } from "./mapping/meta.ts";
export { metadataSpelling } from "./mapping/metadata.ts";
export { type MappingOptions, servicesFromContainer } from "./mapping/services-from-container.ts";
