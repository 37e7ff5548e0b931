import type { ReadOptions, Result } from "../../../endpoints/index.ts";
import type { CheckRecord, InstanceRecord } from "../../../state/index.ts";
import { filterReadable, mayReadCheck, mayReadInstance } from "./filter-results.ts";
import type { Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/**
 * The authorization rules for the health endpoints. None of them denies a request; they remove the checks and instances
 * that the requester may not read.
 */
export const healthRules: FamilyRules<"health"> = {
	node: { redact: filterChecks },
	checks: { redact: filterChecks },
	state: { redact: filterChecks },
	service: { redact: filterInstances },
	byAddress: {
		redact: (requester, result, _address, { filter: expression }) =>
			filterReadable(requester, result, mayReadInstance(requester), {
				expression,
				compile: requester.deps.filters.catalogService,
			}),
	},
};

function filterChecks(
	requester: Requester,
	result: Result<readonly CheckRecord[]>,
	_name: string,
	options: ReadOptions,
) {
	return filterReadable(requester, result, mayReadCheck(requester), {
		expression: options.filter,
		compile: requester.deps.filters.check,
	});
}

function filterInstances(
	requester: Requester,
	result: Result<readonly InstanceRecord[]>,
	_name: string,
	options: ReadOptions,
) {
	return filterReadable(requester, result, mayReadInstance(requester), {
		expression: options.filter,
		compile: requester.deps.filters.instance,
	});
}
