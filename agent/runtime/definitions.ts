import { createSlicePause } from "../../lib/async/in-slices.ts";
import { type Steps, withoutPause } from "../../lib/async/steps.ts";
import { DiscoError } from "../../lib/errors.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { type RuntimeConfig, toCheckFields, toServiceFields } from "../config/index.ts";
import type { Batch, RunningLocalAgent } from "../local/index.ts";
import {
	assertScriptsAllowed,
	buildServiceRegistration,
	buildStandaloneCheck,
	type CheckPlan,
	type RegistrationRules,
	type ServiceRegistration,
} from "../registration/index.ts";
import { type ConfiguredWatch, parseConfiguredWatch } from "../watch/index.ts";

/** The services, checks and watches that are defined in the configuration. */
export interface Definitions {
	readonly services: readonly ServiceRegistration[];
	readonly checks: readonly { readonly plan: CheckPlan; readonly token: string }[];
	readonly watches: readonly ConfiguredWatch[];
}

/**
 * Parses the services, checks and watches of the configuration, and fills in their defaults. `scriptChecks` says
 * whether checks may run commands. Fails with the same error codes as a registration, and the message identifies the
 * definition.
 */
export function* parseDefinitions(config: RuntimeConfig, scriptChecks: boolean): Steps<Definitions> {
	const rules: RegistrationRules = { source: "file", lenient: true, scriptChecks };

	const services: ServiceRegistration[] = [];
	for (const definition of config.services) {
		services.push(
			withNamedErrors(definition, "service", () => buildServiceRegistration(toServiceFields(definition), rules)),
		);
		yield;
	}

	const checks: Definitions["checks"][number][] = [];
	for (const definition of config.checks) {
		const plan = withNamedErrors(definition, "check", () => buildStandaloneCheck(toCheckFields(definition), rules));
		withNamedErrors(definition, "check", () => assertScriptsAllowed(plan, rules));
		checks.push({ plan, token: definition.token ?? "" });
		yield;
	}

	const watches = config.watches.map((watch, position) => parseConfiguredWatch(watch, `watches[${position}]`));
	return { services, checks, watches };
}

/**
 * Fails if a service, check or watch in the configuration is invalid. This is for `disco validate`, and accepts script
 * checks, because another file may enable them.
 */
export function checkDefinitions(config: RuntimeConfig): void {
	const allowScriptChecks = true;
	withoutPause(parseDefinitions(config, allowScriptChecks));
}

/**
 * Registers the services and checks of the configuration. With `reload`, it first removes those that came from an
 * earlier configuration and are no longer defined; with `dropApi`, it also removes those that were registered over
 * HTTP.
 *
 * A reload resolves after all changes have been written to the catalog. At startup it does not wait for that, because
 * the agent has not joined its servers yet.
 */
export async function applyDefinitions(
	local: RunningLocalAgent,
	definitions: Definitions,
	reload?: { readonly dropApi: boolean },
): Promise<void> {
	const isStartup = reload === undefined;
	const waitForCatalog = await local.inBatch((batch) => register(batch, definitions, reload), { isStartup });
	if (!isStartup) await waitForCatalog();
}

async function register(
	local: Batch,
	definitions: Definitions,
	reload: { readonly dropApi: boolean } | undefined,
): Promise<void> {
	// A reload yields to the event loop between registrations. Startup must not, because a catalog sync (anti-entropy)
	// could then run and delete the services that have not been registered again yet.
	const pause = reload === undefined ? () => undefined : createSlicePause(nodeClock);
	if (reload !== undefined) {
		const keep = {
			serviceIds: new Set(definitions.services.map(({ service }) => service.id || service.service)),
			checkIds: new Set(definitions.checks.map(({ plan }) => plan.content.checkId)),
		};
		await local.dropOthers(keep, reload.dropApi, pause);
	}

	for (const { service, checks, token } of definitions.services) {
		const options = { token, replaceExistingChecks: true, source: "file" } as const;
		await local.registerService(service, checks, options).catch(rethrowWithName("service", service.service));
		await pause();
	}

	for (const { plan, token } of definitions.checks) {
		await local.registerCheck(plan, { token, source: "file" }).catch(rethrowWithName("check", plan.content.name));
		await pause();
	}
}

const rethrowWithName = (kind: string, name: string) => (error: unknown) => {
	throw addDefinitionName(error, kind, name);
};

/** Runs `build`, and adds the definition's kind and name to any error that it throws. */
function withNamedErrors<Value>({ name, id }: { name?: string; id?: string }, kind: string, build: () => Value): Value {
	try {
		return build();
	} catch (error) {
		throw addDefinitionName(error, kind, name ?? id ?? "");
	}
}

function addDefinitionName(error: unknown, kind: string, name: string): unknown {
	if (!(error instanceof DiscoError)) return error;
	return new DiscoError(error.code, `${kind} "${name}" in the configuration: ${error.message}`, { cause: error });
}
