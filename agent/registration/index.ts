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
	catalogService,
	deregistrationObject,
	parseDeregistration,
	parseRegistration,
	registrationObject,
	serviceObject,
} from "./catalog-registration.ts";
export { type CheckFields, checkFields, headerField, writtenCheck } from "./check-fields.ts";
export { checkKinds } from "./check-kinds.ts";
export { type CheckPlan, copiedFromService, parseStatus } from "./check-plan.ts";
export { localityField, localityOf } from "./locality.ts";
export { maintenanceContent, maintenanceId } from "./maintenance.ts";
export { connectOf, proxyField } from "./mesh-fields.ts";
export { type RegistrationRules, refuseScripts, runsCommand, type Source } from "./rules.ts";
export { parseServiceRegistration, parseServiceRegistrations, serviceBody, servicesBody } from "./service-bodies.ts";
export { addressFields, type ServiceFields, serviceFields, writtenService } from "./service-fields.ts";
export {
	registrationOf,
	type ServiceRegistration,
	standaloneCheck,
} from "./service-registration.ts";
