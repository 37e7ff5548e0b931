import { metadataSpelling } from "../mapping/metadata.ts";
import type { MappingOptions } from "../mapping/services-from-container.ts";

/** The default mapping options of a registrator on a host named `host`. */
export const plainMapping: MappingOptions = {
	owner: "host",
	hostAddress: "192.0.2.1",
	localOnly: false,
	ip: "",
	internal: false,
	explicit: false,
	addressLabel: "",
	network: "",
	drainMs: 10_000,
	spelling: metadataSpelling([], false),
	dialects: [],
	only: [],
	exclude: [],
	compat: false,
};
