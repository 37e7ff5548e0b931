/**
 * Validates registrations of services, checks and catalog entries, and fills in their defaults. The same rules and
 * defaults apply to requests, configuration files and other agents.
 */
export {
	completeCheck,
	completeDeregistration,
	completeRegistration,
	completeService,
	type ReceivedRegistration,
} from "./catalog-entry.ts";
export {
	buildCatalogService,
	deregistrationObject,
	parseDeregistration,
	parseRegistration,
	registrationObject,
	serviceObject,
} from "./catalog-registration.ts";
export { type CheckFields, checkFields, headerField, toApiCheck } from "./check-fields.ts";
export { checkKinds } from "./check-kinds.ts";
export { type CheckPlan, inheritedServiceFields, parseStatus } from "./check-plan.ts";
export { localityField, parseLocality } from "./locality.ts";
export { maintenanceContent, maintenanceId } from "./maintenance.ts";
export { normalizeConnect, proxyField } from "./mesh-fields.ts";
export { assertScriptsAllowed, type RegistrationRules, runsCommand, type Source } from "./rules.ts";
export { parseServiceRegistration, parseServiceRegistrations, serviceBody, servicesBody } from "./service-bodies.ts";
export { addressFields, type ServiceFields, serviceFields, toApiService } from "./service-fields.ts";
export {
	buildServiceRegistration,
	buildStandaloneCheck,
	type ServiceRegistration,
} from "./service-registration.ts";
