import type { ReadOptions, Result } from "../../../endpoints/index.ts";
import type { CheckRecord, InstanceRecord } from "../../../state/index.ts";
import type { Requester } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { mayReadCheck, mayReadInstance, shownList } from "./shown.ts";

export const healthRules: FamilyRules<"health"> = {
	node: { shows: checks },
	checks: { shows: checks },
	state: { shows: checks },
	service: { shows: instances },
	serviceNow: { shows: (by, result, name, options) => result && nowOnly(instances(by, result, name, options)) },
	byAddress: {
		shows: (by, result, _address, { filter: expression }) =>
			shownList(by, result, mayReadInstance(by), { expression, compile: by.deps.filters.catalogService }),
	},
};

function checks(by: Requester, result: Result<readonly CheckRecord[]>, _name: string, options: ReadOptions) {
	return shownList(by, result, mayReadCheck(by), { expression: options.filter, compile: by.deps.filters.check });
}

function instances(by: Requester, result: Result<readonly InstanceRecord[]>, _name: string, options: ReadOptions) {
	return shownList(by, result, mayReadInstance(by), { expression: options.filter, compile: by.deps.filters.instance });
}

/** Returns undefined if the result is not ready yet, so that the caller falls back to the asynchronous method. */
function nowOnly<Value>(value: Value | Promise<Value>): Value | undefined {
	return value instanceof Promise ? undefined : value;
}
