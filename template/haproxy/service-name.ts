import { pause } from "../../lib/env/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { joinFilter, splitFilter } from "../../protocol/catalog/instance-filter.ts";
import {
	type Dependency,
	findNameProblem,
	isServiceText,
	listedServiceDependency,
	namedServiceDependency,
	type ServiceInstanceRecord,
	type ServiceNameRecord,
	serviceDependency,
	servicesDependency,
} from "../dependencies/index.ts";

/**
 * How often to resolve a name again while it has no instances, because the service it refers to may be registered
 * later.
 */
const emptyWaitMs = 5_000;

/**
 * Returns a dependency on the instances of `[TAG.]NAME[@DATACENTER][~NEAR]`. It includes instances in every state,
 * because draining instances must be distinguished from removed ones.
 *
 * A name with dots or other unusual characters is looked up in the list of services: `shop.api` means the service with
 * that name if it exists, and otherwise the service `api` with the tag `shop`. Error: `DEPENDENCY_FORMAT`.
 */
export function instancesDependency(service: string): Dependency {
	const { selector, filter } = splitFilter(service);
	// The status `any` selects instances in every health state.
	const text = joinFilter(`${selector}|any`, filter);
	const [, name = "", datacenter] = /^([^@~]*)(?:@([\w.-]+))?/.exec(selector) ?? [];
	const hasStandardSyntax = isServiceText(text);
	const isUnambiguous = hasStandardSyntax && !name.includes(".");
	const needsLookup = !isUnambiguous && name !== "" && !selector.includes("|");
	if (!needsLookup) return serviceDependency(text);

	const fallback = hasStandardSyntax ? serviceDependency(text) : namedServiceDependency(`any|${service}`);
	const serviceList = servicesDependency(datacenter === undefined ? "" : `@${datacenter}`);
	let previous: Dependency | undefined;
	let wasEmpty = false;

	return {
		...fallback,
		async fetch(context, query) {
			const { value } = await serviceList.fetch(context, { ...query, index: 0, waitMs: 0 });
			const resolved = listedServiceDependency(text, () => value as readonly ServiceNameRecord[]) ?? fallback;

			// An index is valid only for the query that returned it, so start from 0 if the name now resolves to a different
			// query.
			const isSameQuery = previous?.id === resolved.id;
			previous = resolved;

			const result = await resolved.fetch(context, {
				...query,
				index: isSameQuery ? query.index : 0,
				waitMs: wasEmpty ? Math.min(query.waitMs, emptyWaitMs) : query.waitMs,
			});
			wasEmpty = Array.isArray(result.value) && result.value.length === 0;
			return result;
		},
	};
}

/**
 * Like `instancesDependency`, for a text that a template may take from the catalog. Once a service has had exactly
 * this name, the text never selects another one. A name that cannot be used in a request has no instances, so that it
 * does not prevent the file from being written.
 */
export function calledInstancesDependency(text: string): Dependency {
	const named = namedServiceDependency(`any|${text}`);
	if (findNameProblem(text) !== undefined) {
		return {
			...named,
			async fetch({ clock }, { index, waitMs, signal }) {
				if (index > 0) await pause(waitMs, clock, signal);
				return { value: [], index: 1, lastContactMs: 0 };
			},
		};
	}

	const { selector: head, filter: expression } = splitFilter(text);
	const [, selector, filter = "any"] = /^([^@~|][^|]*)(?:\|([a-z,]+))?$/.exec(head) ?? [];
	if (selector === undefined || (expression === undefined && !/[.@~|]/.test(text))) return named;

	// A filter can only leave out more: critical instances never get requests, and those in maintenance always drain.
	const statuses = [...filter.split(","), "maintenance"];
	const isSelected = ({ Status }: ServiceInstanceRecord) => statuses.includes("any") || statuses.includes(Status);
	const selected = instancesDependency(joinFilter(selector, expression));
	let isName = false;
	return {
		kind: "health.service",
		get use() {
			return (isName ? named : selected).use;
		},
		get id() {
			return (isName ? named : selected).id;
		},
		async fetch(context, query) {
			if (isName) return named.fetch(context, query);

			const result = await named.fetch(context, { ...query, index: 0, waitMs: 0 }).catch((error: unknown) => {
				// A token that may read only the selected service cannot have found this text in the catalog.
				if (expression === undefined || errorCode(error) !== "READ_DENIED") throw error;
			});
			isName = Array.isArray(result?.value) && result.value.length > 0;
			if (result && isName) return result;

			const all = await selected.fetch(context, query);
			if (all.value instanceof Error) return all;
			return { ...all, value: (all.value as readonly ServiceInstanceRecord[]).filter(isSelected) };
		},
	};
}
