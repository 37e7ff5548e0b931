import {
	anything,
	boolean,
	type Decoded,
	type Decoder,
	integer,
	listOf,
	mapOf,
	objectOf,
	oneOrMany,
	text,
	toPlainData,
} from "../../lib/json/index.ts";
import type { MeshFields } from "../state/index.ts";
import { checkFields, singleCheckFields, toApiCheck } from "./check-fields.ts";
import { localityField } from "./locality.ts";
import { connectField, proxyField } from "./mesh-fields.ts";
import { portsField } from "./service-ports.ts";

export const addressFields = objectOf({ Address: text, Port: integer });
const weightFields = objectOf({ Passing: integer, Warning: integer });

/**
 * Decodes a sidecar registration that is nested in its service's registration. The result is in the API's format, with
 * its field names and with durations as strings.
 */
const sidecar: Decoder<MeshFields> = (value, field) => toApiService(serviceFields(value, field));

/** The fields that a service has in every kind of registration. */
export const commonFields = {
	Kind: text,
	ID: text,
	Tags: listOf(text),
	Address: text,
	TaggedAddresses: mapOf(addressFields),
	Meta: mapOf(text),
	Port: integer,
	Ports: portsField,
	SocketPath: text,
	Weights: weightFields,
	EnableTagOverride: boolean,
	Locality: localityField,
	Proxy: proxyField,
	Connect: connectField(sidecar),
	// Newer versions of Consul have this field. Any content is accepted.
	AI: toPlainData as Decoder<unknown>,
	Namespace: anything,
	Partition: anything,
} as const;

/** Accepted spellings with underscores, as in Consul. */
export const aliases = { enable_tag_override: "EnableTagOverride", tagged_addresses: "TaggedAddresses" } as const;

const serviceShape = {
	...commonFields,
	Name: text,
	Check: singleCheckFields,
	Checks: listOf(checkFields),
	Token: text,
} as const;

/** The fields specified for a service and its checks. Durations are in milliseconds. */
export type ServiceFields = Decoded<typeof serviceShape>;

/** Decodes a service with its checks, as Consul does. */
export const serviceFields: Decoder<ServiceFields> = objectOf(serviceShape, { aliases });

/** Like `serviceFields`, but also accepts a single check instead of a list. */
export const lenientServiceFields: Decoder<ServiceFields> = objectOf(
	{ ...serviceShape, Checks: oneOrMany(checkFields) },
	{ aliases },
);

/** Returns the fields in the API's format, with durations as strings and without tokens. */
export function toApiService({ Token: _, Check, Checks, ...fields }: ServiceFields): Readonly<Record<string, unknown>> {
	return {
		...fields,
		...(Check === undefined ? {} : { Check: toApiCheck(Check) }),
		...(Checks === undefined ? {} : { Checks: Checks.map(toApiCheck) }),
	};
}
