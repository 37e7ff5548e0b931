import { DiscoError } from "../../lib/errors.ts";
import { parseIpAddress } from "../../lib/net/ip-address.ts";
import { findMetaProblem } from "../../protocol/catalog/service-meta.ts";
import type { ServiceContent } from "../state/index.ts";
import { type CheckFields, isEmptyCheck } from "./check-fields.ts";
import { buildCheckPlan, type CheckPlan } from "./check-plan.ts";
import { assertScriptsAllowed, type RegistrationRules } from "./rules.ts";
import { buildServiceContent } from "./service-content.ts";
import type { ServiceFields } from "./service-fields.ts";

/** A service with its checks, ready for the local agent. */
export interface ServiceRegistration {
	readonly service: ServiceContent;
	readonly checks: readonly CheckPlan[];
	/** The token that the service was registered with; empty if there was none. */
	readonly token: string;
}

/**
 * Builds a service's complete registration by filling in its ID, its tagged addresses, and the IDs and names of its
 * checks. Fails with `SERVICE_INVALID`, `CHECK_INVALID` or `SCRIPT_CHECKS_OFF`.
 */
export function buildServiceRegistration(fields: ServiceFields, rules: RegistrationRules): ServiceRegistration {
	const service = buildService(fields);
	return { service, checks: buildServiceChecks(fields, service, rules), token: fields.Token ?? "" };
}

function buildService(fields: ServiceFields): ServiceContent {
	const name = fields.Name ?? "";
	if (name === "") throw invalidServiceError('Missing service name; specify "Name"');
	if (isWildcardAddress(fields.Address ?? "")) throw invalidServiceError("Invalid service address");

	const service = buildServiceContent(name, fields, parseWeights, invalidServiceError);
	if (service.meta !== null) validateServiceMeta(service.meta, invalidServiceError);
	return Object.freeze({ ...service, id: service.id || name, taggedAddresses: withAddressTags(service) });
}

/** Returns whether an address is a wildcard, which a service can listen on but no client can connect to. */
export function isWildcardAddress(address: string): boolean {
	return address === "0.0.0.0" || address === "::" || address === "[::]";
}

/** Adds LAN and WAN tagged addresses to a service that has an IP address, unless the registration already sets them. */
function withAddressTags({ address, port, taggedAddresses }: ServiceContent): ServiceContent["taggedAddresses"] {
	const { version } = parseIpAddress(address) ?? {};
	if (version === undefined) return taggedAddresses;
	const serviceAddress = { address, port };
	return { [`lan_ipv${version}`]: serviceAddress, [`wan_ipv${version}`]: serviceAddress, ...taggedAddresses };
}

/**
 * Validates the weights, which default to 1 and 1. Passing must be at least 1 and Warning at least 0. Both must be at
 * most 65535, because they become DNS weights.
 */
function parseWeights(weights: ServiceFields["Weights"]): ServiceContent["weights"] {
	if (weights === undefined) return { passing: 1, warning: 1 };
	const passing = weights.Passing ?? 0;
	const warning = weights.Warning ?? 0;
	if (passing < 1) throw invalidServiceError(`Invalid Weights: Passing must be greater than 0; it is ${passing}`);
	if (warning < 0)
		throw invalidServiceError(`Invalid Weights: Warning must be greater or equal than 0; it is ${warning}`);
	if (passing > 65_535 || warning > 65_535)
		throw invalidServiceError("Invalid Weights: Passing and Warning must be at most 65535");
	return { passing, warning };
}

/** Validates a service's metadata. If it is invalid, throws the error that `createError` builds from the message. */
export function validateServiceMeta(
	meta: Readonly<Record<string, string>>,
	createError: (message: string) => DiscoError,
): void {
	const problem = findMetaProblem(meta);
	if (problem !== undefined) throw createError(`Invalid Service Meta: ${problem}`);
}

/**
 * Builds the plans for a service's checks. A check without an explicit ID gets `service:ID` if it is the only one, and
 * `service:ID:N` otherwise. N is the check's position among all checks in `Check` and `Checks`, starting at 1.
 */
function buildServiceChecks(
	fields: ServiceFields,
	service: ServiceContent,
	rules: RegistrationRules,
): readonly CheckPlan[] {
	const all: CheckFields[] = [];
	if (fields.Check !== undefined && !isEmptyCheck(fields.Check)) all.push(fields.Check);
	all.push(...(fields.Checks ?? []));

	return all.map((check, position) => {
		const defaultId = all.length > 1 ? `service:${service.id}:${position + 1}` : `service:${service.id}`;
		const plan = buildCheckPlan(check, {
			checkId: check.CheckID || check.ID || defaultId,
			name: check.Name || `Service '${service.service}' check`,
			serviceId: service.id,
			zeroDuration: "",
			allowScriptText: rules.lenient,
		});
		assertScriptsAllowed(plan, rules);
		return plan;
	});
}

/**
 * Builds the plan for a check that is registered on its own. Its ID defaults to its name, and `ServiceID` says which
 * service it belongs to. The caller must call `assertScriptsAllowed` afterwards. That is not done here, because the
 * HTTP API must report the request's other errors first.
 */
export function buildStandaloneCheck(check: CheckFields, { source, lenient }: RegistrationRules): CheckPlan {
	const name = check.Name ?? "";
	const checkId = check.ID || check.CheckID || name;
	if (checkId === "") throw new DiscoError("CHECK_INVALID", "the check has no name; set name");

	return buildCheckPlan(check, {
		checkId,
		name,
		serviceId: check.ServiceID ?? "",
		// The API shows unset durations as `0s` only for checks that were registered on their own over HTTP.
		zeroDuration: source === "api" ? "0s" : "",
		allowScriptText: lenient,
	});
}

function invalidServiceError(message: string): DiscoError {
	return new DiscoError("SERVICE_INVALID", message);
}
