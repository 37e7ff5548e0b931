import type { DiscoError } from "../../lib/errors.ts";
import type { Decoded } from "../../lib/json/index.ts";
import type { ServiceContent } from "../state/index.ts";
import { parseLocality } from "./locality.ts";
import { pickMeshFields } from "./mesh-fields.ts";
import type { commonFields } from "./service-fields.ts";
import { parseServicePorts } from "./service-ports.ts";

type CommonFields = Decoded<typeof commonFields>;

/**
 * Builds the record of the service named `service` from the fields. Missing fields get their defaults, and the ID may
 * be empty. Invalid fields throw the error that `createError` returns.
 */
export function buildServiceContent(
	service: string,
	fields: CommonFields,
	parseWeights: (weights: CommonFields["Weights"]) => ServiceContent["weights"],
	createError: (message: string) => DiscoError,
): ServiceContent {
	const addresses = Object.entries(fields.TaggedAddresses ?? {}).map(
		([name, { Address: address = "", Port: port = 0 }]) => [name, { address, port }] as const,
	);

	return {
		id: fields.ID ?? "",
		service,
		kind: fields.Kind ?? "",
		tags: fields.Tags ?? null,
		address: fields.Address ?? "",
		taggedAddresses: addresses.length === 0 ? null : Object.fromEntries(addresses),
		meta: fields.Meta ?? null,
		...parseServicePorts(fields, createError),
		...(fields.SocketPath ? { socketPath: fields.SocketPath } : {}),
		weights: parseWeights(fields.Weights),
		enableTagOverride: fields.EnableTagOverride ?? false,
		...parseLocality(fields.Locality, createError),
		...pickMeshFields(fields),
	};
}
