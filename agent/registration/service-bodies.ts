import type { Steps } from "../../lib/async/steps.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { JsonBody } from "../../lib/json/index.ts";
import { bodyValue, type Decoder, foldedName, isObject, type Json, listOf } from "../../lib/json/index.ts";
import { enforceChecksLimit } from "./checks-limit.ts";
import type { RegistrationRules } from "./rules.ts";
import { lenientServiceFields, serviceFields } from "./service-fields.ts";
import { buildServiceRegistration, type ServiceRegistration } from "./service-registration.ts";

/** The bodies that `parseServiceRegistration` and `parseServiceRegistrations` accept, for the OpenAPI document. */
export const serviceBody: Decoder<unknown> = serviceFields;
export const servicesBody: Decoder<unknown> = listOf(serviceFields);

/**
 * Parses the body of `PUT /v1/agent/service/register`. Fails with `JSON_INVALID`, `JSON_FIELD_INVALID`,
 * `SERVICE_INVALID` or `CHECK_INVALID`.
 */
export function parseServiceRegistration(body: JsonBody, rules: RegistrationRules): ServiceRegistration {
	return decodeRegistration(bodyValue(body), rules);
}

/**
 * Parses the body of `PUT /v1/agent/services/register`: a list of registrations as in `parseServiceRegistration`, each
 * with a different ID. Yields between registrations, so that the caller can pause during a long list. Fails with
 * `JSON_INVALID`, or with `SERVICE_INVALID` and the position of the invalid element.
 */
export function* parseServiceRegistrations(
	body: JsonBody,
	rules: RegistrationRules,
): Steps<readonly ServiceRegistration[]> {
	const value = bodyValue(body);
	if (!Array.isArray(value)) throw invalid("the body must be a list such as [{...}, {...}]");
	if (value.length > registrationsMax) {
		throw invalid(`too many services in one request (${value.length}); send at most ${registrationsMax}`);
	}

	const registrations = new Map<string, ServiceRegistration>();
	for (const element of value as readonly Json[]) {
		if (registrations.size > 0) yield;
		try {
			const registration = decodeRegistration(element, rules);
			const { id } = registration.service;
			if (registrations.has(id)) throw invalid(`id ${JSON.stringify(id)} is in the list twice`);
			registrations.set(id, registration);
		} catch (error) {
			throw new DiscoError("SERVICE_INVALID", `[${registrations.size}]: ${errorMessage(error)}`, { cause: error });
		}
	}

	return [...registrations.values()];
}

/** Maximum number of services in one request. */
const registrationsMax = 1_000;

function decodeRegistration(json: Json, rules: RegistrationRules): ServiceRegistration {
	const value = rules.lenient ? withoutEnvelope(json) : json;
	enforceChecksLimit(value);

	const decodeFields = rules.lenient ? lenientServiceFields : serviceFields;
	return buildServiceRegistration(decodeFields(value, ""), rules);
}

/**
 * Unwraps a registration from a `{"service": ...}` envelope, the form that configuration files use. Returns any other
 * value unchanged.
 */
function withoutEnvelope(value: Json): Json {
	if (!isObject(value) || value.size !== 1) return value;
	const [[name, inner] = ["", null]] = value;
	return foldedName(name) === "service" && isObject(inner) ? inner : value;
}

function invalid(message: string): DiscoError {
	return new DiscoError("SERVICE_INVALID", message);
}
