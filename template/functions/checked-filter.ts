import { joinFilter, splitFilter } from "../../protocol/catalog/instance-filter.ts";
import { checkFilterText, servicesDependency } from "../dependencies/index.ts";
import type { FunctionContext } from "./context.ts";

const serviceList = servicesDependency("");

/**
 * Joins a service's text and its statuses, with any filter at the end. A name from the list of services stays as it is,
 * even if it looks like a filter. Error: `DEPENDENCY_FORMAT`.
 */
export function withCheckedFilter(context: FunctionContext, first = "", ...statuses: readonly string[]): string {
	const { selector, filter } = splitFilter(first);
	const isListed = () =>
		(context.dataInUse(serviceList) as readonly { readonly Name: string }[] | undefined)?.some(
			({ Name }) => Name === first,
		);
	if (filter === undefined || isListed()) return [first, ...statuses].join("|");

	const text = joinFilter([selector, ...statuses].join("|"), filter);
	checkFilterText(text);
	return text;
}
