import { DiscoError } from "../../lib/errors.ts";
import type { JsonBody } from "../../lib/json/index.ts";
import {
	anything,
	bodyValue,
	boolean,
	type Decoded,
	decodeBody,
	listOf,
	mapOf,
	objectOf,
	text,
} from "../../lib/json/index.ts";
import type { Deregistration, Registration, ServiceContent } from "../state/index.ts";
import { checkInput } from "../structs/index.ts";
import { completeDeregistration, completeRegistration } from "./catalog-entry.ts";
import { enforceChecksLimit } from "./checks-limit.ts";
import { localityField, parseLocality } from "./locality.ts";
import { buildServiceContent } from "./service-content.ts";
import { aliases, commonFields } from "./service-fields.ts";
import { validateServiceMeta } from "./service-registration.ts";

/** The fields of a service in the catalog API. Fields with the decoder `anything` are accepted and ignored. */
const serviceShape = {
	...commonFields,
	Service: text,
	CreateIndex: anything,
	ModifyIndex: anything,
	PeerName: anything,
} as const;

/**
 * Decodes a service in a transaction. Accepts every field that responses contain, so that clients can send a service
 * back unchanged.
 */
export const serviceObject = objectOf({ ...serviceShape, ContentHash: anything, Datacenter: anything }, { aliases });

/** Decodes the body of `PUT /v1/catalog/register`. */
export const registrationObject = objectOf({
	Datacenter: text,
	ID: text,
	Node: text,
	Address: text,
	TaggedAddresses: mapOf(text),
	NodeMeta: mapOf(text),
	Locality: localityField,
	Service: objectOf(serviceShape, { aliases }),
	Check: checkInput,
	Checks: listOf(checkInput),
	SkipNodeUpdate: boolean,
	Namespace: anything,
	Partition: anything,
	PeerName: anything,
});

/** Decodes the body of `PUT /v1/catalog/deregister`. */
export const deregistrationObject = objectOf({
	Datacenter: text,
	Node: text,
	Address: text,
	ServiceID: text,
	CheckID: text,
	Namespace: anything,
	Partition: anything,
	PeerName: anything,
});

type ServiceBody = Decoded<typeof serviceShape>;

/**
 * Parses the body of `PUT /v1/catalog/register`. Malformed JSON results in HTTP status 400. Missing fields fail with
 * `CATALOG_INVALID`, which results in status 500 for compatibility: Consul detects them only after its HTTP layer, and
 * so reports them as internal errors.
 */
export function parseRegistration(
	body: JsonBody,
	localDatacenter: string,
): { readonly registration: Registration; readonly datacenter: string } {
	const value = bodyValue(body);
	enforceChecksLimit(value);
	const fields = registrationObject(value, "");

	const registration = completeRegistration({
		node: fields.Node ?? "",
		id: fields.ID ?? "",
		address: fields.Address ?? "",
		datacenter: localDatacenter,
		taggedAddresses: fields.TaggedAddresses ?? null,
		meta: fields.NodeMeta ?? null,
		...parseLocality(fields.Locality, invalid),
		skipNodeUpdate: fields.SkipNodeUpdate ?? false,
		...(fields.Service === undefined ? {} : { service: buildCatalogService(fields.Service, invalid) }),
		// `Check` comes last, so that it replaces a check with the same ID in `Checks`.
		checks: [...(fields.Checks ?? []), ...(fields.Check === undefined ? [] : [fields.Check])],
	});

	// Validate the metadata here and not in `completeRegistration`, which also handles requests from other agents. Those
	// agents have already validated the metadata of their services.
	if (fields.Service?.Meta !== undefined) validateServiceMeta(fields.Service.Meta, invalid);
	return { datacenter: fields.Datacenter ?? "", registration };
}

/**
 * Builds a service record from the fields, all of which are optional here. Invalid fields throw the error that
 * `createError` returns.
 */
export function buildCatalogService(fields: ServiceBody, createError: (message: string) => DiscoError): ServiceContent {
	return buildServiceContent(fields.Service ?? "", fields, weightsOrDefault, createError);
}

const weightMax = 65_535;

/**
 * Returns the weights, or the default of 1 for both if they are absent or invalid. Consul's catalog API also replaces
 * invalid weights silently, whereas the agent API rejects them.
 */
function weightsOrDefault(weights: ServiceBody["Weights"]): ServiceContent["weights"] {
	const { Passing: passing = 0, Warning: warning = 0 } = weights ?? {};
	const isValid = passing >= 1 && passing <= weightMax && warning >= 0 && warning <= weightMax;
	return isValid ? { passing, warning } : { passing: 1, warning: 1 };
}

/** Parses the body of `PUT /v1/catalog/deregister`. Fails like `parseRegistration`. */
export function parseDeregistration(body: JsonBody): {
	readonly deregistration: Deregistration;
	readonly datacenter: string;
} {
	const fields = decodeBody(body, deregistrationObject);
	const { Datacenter: datacenter = "", Node: node = "", ServiceID: serviceId = "", CheckID: checkId = "" } = fields;
	return { datacenter, deregistration: completeDeregistration({ node, serviceId, checkId }) };
}

function invalid(message: string): DiscoError {
	return new DiscoError("CATALOG_INVALID", message);
}
